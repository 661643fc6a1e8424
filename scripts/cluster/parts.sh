# The parts of cluster-checks.sh. Each finds an empty $cluster, and fails only if it cannot go on.

load=(-rate "${RATE:-200}" ${CRASH:-})

# faults LAYOUT [FLAG…]
faults() { relayed=1; lay_out $1 && judged "random faults" -rounds "${ROUNDS:-50}" "${@:2}" "${load[@]}"; }

part_samsa() { faults "1 samsa samsa samsa"; }
part_quorum() { faults "3 samsa samsa samsa" -next; }
part_mixed() { faults "1 kafka kafka samsa" -next; }
part_samsa_leads() { faults "1 kafka kafka samsa" -leader 3; }
part_kafka_leads() { faults "1 kafka kafka samsa" -leader 1; }

part_judge() {
  relayed=1
  lay_out 1 samsa samsa samsa || return 1
  echo "cut 1 25s" >"$cluster/plan"
  expect "acks=1 loses records" '^crash: .* [1-9][0-9]* lost' crash -plan plan -leader 1 -leader-acks -rate 50 -patience 2m

  fresh_cluster "$cluster" && lay_out 1 samsa samsa samsa || return 1
  # The leader epoch of a follower's first batch, which no checksum covers.
  echo 'run 2 printf x | dd of="$(ls 2/data/crash-*-seq-0/*0000.log)" bs=1 seek=15 conv=notrunc' >"$cluster/plan"
  expect "a byte differs" 'DIVERGED: .*seq-0 on disk: .* at offset 0$' crash -plan plan -leader 1 -rate 50
}

part_roll() {
  lay_out 1 kafka kafka kafka || return 1
  { roll_to samsa 1 2 3; roll_to kafka 1 2 3; } >"$cluster/plan"
  judged "to Samsa and back" -plan plan "${load[@]}"
}

part_split() { . "$here/cluster/split.sh"; split_and_roll dynamic; }
part_split_static() { . "$here/cluster/split.sh"; split_and_roll static; }
part_tools() { . "$here/cluster/tools.sh"; compare_tools; }

# delegate SCRIPT PART: a part of another script, which prints its own counts.
delegate() { if SAMSA=$samsa "$here/$1" "$2"; then ok "$*"; else bad "$*"; fi; }

# on_mixed PART: a part of interop.sh.
on_mixed() {
  lay_out 1 kafka samsa samsa && start_nodes $(node_ids) || return 1
  INTEROP_LANE=$INTEROP_LANE/clients BROKER=$(bootstrap) delegate interop.sh "$1"
  check "no broker had a panic" no_panics
}

part_share() { on_mixed share; }

part_streams() {
  add_settings group.streams.min.session.timeout.ms=6000 group.streams.session.timeout.ms=6000
  export CLUSTER_DIR=$cluster STREAMS_KILL="'$here/cluster.sh' kill 2 && '$here/cluster.sh' start 2"
  on_mixed streams
}

part_kgo() { delegate conformance.sh kgo-cluster; }
part_sarama() { delegate conformance.sh sarama-cluster; }
