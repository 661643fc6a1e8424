# Lays out a cluster in the folder $cluster, on the 50 ports from $port on. Needs $root, $jars and $samsa.
#
# Node N has a folder N with server.properties, data, log, the start scripts kafka and samsa, and the link run to one of them.
# $settings, a line each, go to every node. With $relayed, nodes tell each other the addresses of the judge's relays.

# listens N CLIENT|NODES|CONTROLLER [SHIFT]: the address of a node's listener.
listens() {
  local at=$(($1 - 1))
  case $2 in
  NODES) at=$((at + 10)) ;;
  CONTROLLER) at=$(($1 > 100 ? at - 80 : at + 23)) ;;
  esac
  echo "127.0.0.1:$((port + at + ${3:-0}))"
}

# told N NODES|CONTROLLER: where the other nodes look for it.
told() { listens "$1" "$2" ${relayed:+20}; }

# quorum_of N…: the addresses of these controllers.
quorum_of() { local n; for n; do told "$n" CONTROLLER; done | paste -sd, -; }

# directory_id N: that of one of the first voters.
directory_id() { printf 'controllerdir%08dg' "$1"; }

# voters_of N…: these controllers as --initial-controllers wants them.
voters_of() { local n; for n; do echo "$n@$(told "$n" CONTROLLER):$(directory_id "$n")"; done | paste -sd, -; }

# properties N ROLES QUORUM BROKERS prints a server.properties for a cluster of so many brokers.
properties() {
  local n=$1 listeners= advertised= copies=$(($4 < 3 ? $4 : 3)) in_sync=$(($4 < 3 ? 1 : 2))
  if [[ $2 == broker* ]]; then
    listeners=,CLIENT://$(listens "$n" CLIENT),NODES://$(listens "$n" NODES)
    advertised=,CLIENT://$(listens "$n" CLIENT),NODES://$(told "$n" NODES)
  fi
  if [[ $2 == *controller ]]; then
    listeners+=,CONTROLLER://$(listens "$n" CONTROLLER) advertised+=,CONTROLLER://$(told "$n" CONTROLLER)
  fi
  cat <<END
process.roles=$2
node.id=$n
log.dirs=$cluster/$n/data
listeners=${listeners#,}
advertised.listeners=${advertised#,}
listener.security.protocol.map=CLIENT:PLAINTEXT,NODES:PLAINTEXT,CONTROLLER:PLAINTEXT
inter.broker.listener.name=NODES
controller.listener.names=CONTROLLER
controller.quorum.bootstrap.servers=$3
default.replication.factor=$copies
min.insync.replicas=$in_sync
offsets.topic.replication.factor=$copies
transaction.state.log.replication.factor=$copies
transaction.state.log.min.isr=$in_sync
share.coordinator.state.topic.replication.factor=$copies
share.coordinator.state.topic.min.isr=$in_sync
# Small and quick, for one machine.
offsets.topic.num.partitions=6
transaction.state.log.num.partitions=6
share.coordinator.state.topic.num.partitions=6
log.cleaner.dedupe.buffer.size=16777216
group.initial.rebalance.delay.ms=0
${settings:-}
END
}

jvm=(java "-Xmx${HEAP:-320m}" -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData -cp "$jars/*")

# write_script FILE COMMAND…: a script that becomes the command, with its own arguments added.
write_script() { { printf '#!/usr/bin/env bash\nexec'; printf ' %q' "${@:2}"; echo ' "$@"'; } >"$1" && chmod +x "$1"; }

set_engine() { ln -sf "$2" "$cluster/$1/run"; }

# new_cluster makes the folder and the id, which must not begin with a dash.
new_cluster() { mkdir -p "$cluster" && { printf s; head -c 15 /dev/urandom; } | base64 | tr '+/' '-_' | tr -d = >"$cluster/cluster.id"; }

# new_node N ENGINE [FLAG…] makes a node of the properties on standard input. Its own program formats it, Kafka with the flags.
new_node() {
  local home=$cluster/$1 format=("${jvm[@]}" kafka.tools.StorageTool format "${@:3}")
  local config=$home/server.properties
  mkdir -p "$home" && cat >"$config" || return 1
  write_script "$home/kafka" "${jvm[@]}" "-Dlog4j2.configurationFile=$root/interop/kafka/log4j2.properties" kafka.Kafka "$config"
  write_script "$home/samsa" "$samsa" serve --config "$config"
  if [ -n "${ONLY_KAFKA:-}" ]; then cp "$home/kafka" "$home/samsa"; elif [ "$2" = samsa ]; then format=("$samsa" format); fi
  set_engine "$1" "$2"
  "${format[@]}" --config "$config" --cluster-id "$(cat "$cluster/cluster.id")" >>"$home/log" 2>&1 && return 0
  echo "node $1 cannot be formatted:" >&2; head -n 5 "$home/log" >&2
  return 1
}

# lay_out CONTROLLERS ENGINE…: so many controllers from 101 on, and from 1 on a broker for each engine, samsa or kafka.
lay_out() {
  local n ids quorum
  ids=$(seq 101 $((100 + $1))) quorum=$(quorum_of $ids); shift
  new_cluster || return 1
  for n in $ids; do properties "$n" controller "$quorum" $# | new_node "$n" kafka --initial-controllers "$(voters_of $ids)" || return 1; done
  for n in $(seq $#); do properties "$n" broker "$quorum" $# | new_node "$n" "${!n}" || return 1; done
}
