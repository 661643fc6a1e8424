# An operator's day with Kafka's tools, on three clusters. What they print for Kafka's brokers is wanted of mixed ones, through
# each broker, and of Samsa's. The third cluster is there because a tool sends most requests to any broker that it hears of.

topics() { java_tool TopicCommand --bootstrap-server "$via" "$@"; }
configs() { java_tool ConfigCommand --bootstrap-server "$via" "$@"; }
features() { java_tool FeatureCommand --bootstrap-server "$via" "$@"; }
elect() { java_tool LeaderElectionCommand --bootstrap-server "$via" "$@"; }
quorum() { java_tool MetadataQuorumCommand --bootstrap-server "$via" describe "$@"; }
log_dirs() { java_tool LogDirsCommand --bootstrap-server "$via" --describe "$@"; }
offsets() { java_tool GetOffsetShell --bootstrap-server "$via" "$@"; }
members() { java_tool ClusterTool "$@" --bootstrap-server "$via"; }
reassign() { java_tool reassign.ReassignPartitionsCommand --bootstrap-server "$via" "$@"; }
move() { reassign --reassignment-json-file "$out/moves.json" "$@"; }
delete_records() { java_tool DeleteRecordsCommand --bootstrap-server "$via" --offset-json-file "$out/delete.json"; }
quorum_members() { quorum --replication | awk '{ print $1, $NF }'; }
contents() { timeout 60 "$samsa" consume "$1" --bootstrap "$via" --to end --format '%p %o %v\n' | sort | awk '{ n[$1]++; size += length } END { print n[0], n[1], n[2], size }'; }

# moves TOPIC:PARTITION:REPLICAS… writes the plan for move.
moves() {
  echo "{\"version\":1,\"partitions\":[$(printf '%s\n' "$@" | sed -E 's/(.*):(.*):(.*)/{"topic":"\1","partition":\2,"replicas":[\3]}/' | paste -sd,)]}" >"$out/moves.json"
}

# prints SECONDS NAME REGEX COMMAND… passes when the output matches and is that of the first cluster. Brokers hear of a change
# one after the other, so it tries for that long.
prints() {
  local limit=$((SECONDS + $1)) name="$brokers, via $via: $2" want="$out/printed/kafka/$2" got="$out/printed/$brokers/$2"
  while :; do
    "${@:4}" 2>&1 </dev/null | python3 -B "$here/cluster/comparable.py" "$port" >"$got"
    grep -qzP -- "$3" "$got" && cmp -s "$want" "$got" && { ok "$name"; return; }
    [ $SECONDS -lt $limit ] || break
  done
  { echo "=== $name: wanted $3"; diff "$want" "$got" && cat "$got"; } >>"$log"
  bad "$name"
}

next_broker() { turn=$((turn + 1)) via=$(address "${up[turn % ${#up[@]}]}"); }

# change NAME REGEX COMMAND… runs once, through the broker whose turn it is.
change() { next_broker; prints 0 "$@"; }

# look NAME REGEX COMMAND… changes nothing.
look() {
  local _ before=$failed
  for _ in "${up[@]}"; do
    next_broker; prints 60 "$@"
    [ "$brokers" = mixed ] && [ $failed = "$before" ] || break
  done
}

# fill TOPIC PARTITION COUNT: records so large that each is a batch, which makes the sizes of logs the same every time.
fill() {
  local _
  for _ in $(seq "$3"); do head -c 600000 /dev/zero | tr '\0' x; echo; done | "$samsa" produce "$1" --partition "$2" --bootstrap "$via" --timeout 60s
}

try_topics() {
  local p
  change "create" 'Created topic a' topics --create --topic a --replica-assignment 1:2,2:3,3:1 --config min.insync.replicas=1
  change "create another" 'Created topic b' topics --create --topic b --replica-assignment 3:2:1
  change "create with four replicas" 'only 3 broker' topics --create --topic c --replication-factor 4
  change "add a partition" '^\n$' topics --alter --topic b --partitions 2 --replica-assignment 3:2:1,2:1:3
  look "topics" 'b Partition: 1 Leader: 2 Replicas: 2,1,3 Isr: 1,2,3' topics --describe
  for p in 0 1 2; do check "$brokers: records for a-$p" fill a $p 20; done
  look "log dirs" '3 .* a-2 120' log_dirs --topic-list a,b
  echo '{"version":1,"partitions":[{"topic":"a","partition":1,"offset":2}]}' >"$out/delete.json"
  change "delete records" 'low_watermark: 2' delete_records
}

try_cluster() {
  look "quorum" 'LeaderId: 101' quorum --status
  look "members of the quorum" '(?s)(Observer.*){3}' quorum_members
  change "downgrade a feature" 'was downgraded to 1' features downgrade --feature transaction.version=1
  look "features" 'transaction.version.*FinalizedVersionLevel: 1' features describe
  change "upgrade a feature" 'was upgraded to 2' features upgrade --feature transaction.version=2
  change "set for a topic" 'Completed' configs --alter --topic a --add-config segment.ms=86400000
  change "set for all brokers" 'Completed' configs --alter --broker-defaults --add-config log.retention.ms=864000000
  change "set for one broker" 'Completed' configs --alter --broker 2 --add-config log.cleaner.backoff.ms=20000
  change "set nonsense" 'Invalid value' configs --alter --topic a --add-config segment.ms=soon
  look "settings of a topic" '(?s)retention.ms=864000000 .*segment.ms=86400000 ' configs --describe --topic a --all
}

try_elections() {
  check "$brokers: broker 3 stops" stop_nodes TERM 3
  up=(1 2)
  look "under-replicated" 'a Partition: 2 Leader: 1 Replicas: 3,1 Isr: 1 ' topics --describe --under-replicated-partitions
  look "fenced" '\n3 .* fenced' members list-endpoints --include-fenced-brokers
  change "elect who is away" 'PreferredLeaderNotAvailable' elect --election-type preferred --topic a --partition 2
  check "$brokers: broker 3 starts" start_nodes 3
  up=(1 2 3)
  look "in sync again" '(?s)Isr: 2,3 .*Isr: 1,3 (.*Isr: 1,2,3){2}' topics --describe
  change "elect" 'Successfully completed' elect --election-type preferred --topic a --partition 2
  look "elected" 'a Partition: 2 Leader: 3' topics --describe --topic a
}

# Everything leaves broker 3: in the mixed cluster Kafka copies a-1 from Samsa, and Samsa copies a-2.
try_draining() {
  moves a:1:2,1 a:2:1,2 b:0:2,1 b:1:2,1
  change "move slowly" 'Successfully started' move --execute --throttle 1000
  look "throttles of brokers" '(?s)(\nleader.replication.throttled.rate=1000 .*){3}' configs --describe --entity-type brokers
  look "throttles of a topic" 'follower.replication.throttled.replicas=1:1,2:2' configs --describe --topic a
  sleep 5 # without the throttle the move takes less than one
  look "the throttle holds" 'a-1: .*adding: 1. removing: 3.\na-2: .*adding: 2' reassign --list
  change "move fast" 'Successfully started' move --execute --additional --throttle 100000000
  look "moved" 'No partition reassignments' reassign --list
  change "verify" '(?s)(is completed.*){4}' move --verify
  look "topics without broker 3" 'a Partition: 2 Leader: 1 Replicas: 1,2 Isr: 1,2' topics --describe
  look "broker 3 is empty" '^3 .* 0 partitions' log_dirs --topic-list a,b --broker-list 3
  check "$brokers: broker 3 stops for good" stop_nodes TERM 3
  up=(1 2)
  change "unregister" 'no longer registered' members unregister --id 3
  look "first offsets" 'a:1:2\n' offsets --topic a --time earliest
  look "records" '^20 18 20 ' contents a
  change "delete" '^\n$' topics --delete --topic a
  look "deleted" '^b\n$' topics --list
}

# tools_on NAME ENGINE…
tools_on() {
  local brokers=$1 up=(1 2 3) turn=0 via
  mkdir -p "$out/printed/$brokers"
  fresh_cluster "$cluster" && add_settings auto.leader.rebalance.enable=false broker.session.timeout.ms=30000 &&
    lay_out 1 "${@:2}" && start_nodes $(node_ids) || return 1
  try_topics; try_cluster; try_elections; try_draining
  check "$brokers: no broker had a panic" no_panics
  kill_cluster
  rm -rf "$cluster"/*/data && mv "$cluster" "$out/printed/$brokers/nodes"
}

compare_tools() {
  rm -rf "$out/printed"
  tools_on kafka kafka kafka kafka && tools_on mixed kafka samsa samsa && tools_on samsa samsa samsa samsa
}
