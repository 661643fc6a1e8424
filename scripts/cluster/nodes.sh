# Finds, starts and stops the nodes that layout.sh has made in $cluster. They outlive the script that starts them.

patience=300 # seconds for a start or a stop

node_ids() { ls "$cluster" 2>/dev/null | grep -xE '[0-9]+' | sort -n; }
broker_ids() { node_ids | awk '$1 < 100'; }
engine() { readlink "$cluster/$1/run"; }

# setting N KEY: its value in the node's file.
setting() { sed -n "s/^$2=//p" "$cluster/$1/server.properties" | tail -n 1; }

# addresses N: where a node listens, a line each. The first is for clients.
addresses() { setting "$1" listeners | tr , '\n' | sed 's|.*//||'; }
address() { addresses "$1" | sed -n 1p; }
bootstrap() { local n; for n in $(broker_ids); do address "$n"; done | paste -sd, -; }

listening() { (exec 3<>"/dev/tcp/${1%:*}/${1##*:}") 2>/dev/null; }

# running N looks at the command too, since a process id may have gone to another process.
running() {
  local data
  data=$(setting "$1" log.dirs)
  [ -f "$cluster/$1/pid" ] && [[ $(ps -ww -o args= -p "$(cat "$cluster/$1/pid")") == *"${data%/data*}/"* ]]
}

# serving N: a broker answers only when the controller has let it in.
serving() {
  listening "$(address "$1")" || return 1
  [ "$1" -gt 100 ] || SAMSA_COMMAND_CONFIG= "$samsa" topics list --bootstrap "$(address "$1")" --timeout 5s >/dev/null 2>&1
}

# ports_free N… fails if somebody listens where these nodes want to.
ports_free() {
  local n at
  for n; do
    for at in $(addresses "$n"); do
      ! listening "$at" || { echo "node $n needs $at, which is in use; CLUSTER_PORT moves a new cluster" >&2; return 1; }
    done
  done
}

# start_nodes N… starts those that do not run, and waits until all serve.
start_nodes() {
  local n limit=$((SECONDS + patience))
  for n; do
    running "$n" && continue
    ports_free "$n" || return 1
    # In a process group of its own, which a Ctrl-C in this terminal does not reach.
    (set -m; nohup "$cluster/$n/run" >>"$cluster/$n/log" 2>&1 </dev/null & echo $! >"$cluster/$n/pid")
  done
  for n in $(printf '%s\n' "$@" | sort -rn); do # controllers first: brokers wait for them
    until serving "$n"; do
      sleep 0.5
      running "$n" && [ $SECONDS -lt $limit ] && continue
      echo "node $n does not serve; the end of $cluster/$n/log:" >&2; tail -n 5 "$cluster/$n/log" >&2
      return 1
    done
  done
}

# stop_nodes SIGNAL N… signals them and waits until they have gone.
stop_nodes() {
  local n limit=$((SECONDS + patience))
  for n in "${@:2}"; do ! running "$n" || kill "-$1" "$(cat "$cluster/$n/pid")"; done
  for n in "${@:2}"; do
    # A process that is ending loses its command before its sockets.
    while running "$n" || { [ -f "$cluster/$n/pid" ] && ending "$n"; }; do
      [ $SECONDS -lt $limit ] || { echo "node $n has not stopped within $patience s" >&2; return 1; }
      sleep 0.1
    done
    rm -f "$cluster/$n/pid"
  done
}

ending() { kill -0 "$(cat "$cluster/$1/pid")" 2>/dev/null && listening "$(address "$1")"; }

# stop_cluster: brokers first, since they need a controller to hand over their partitions.
stop_cluster() { stop_nodes TERM $(broker_ids) && stop_nodes TERM $(node_ids); }
