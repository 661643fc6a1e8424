# What the checks of clusters share. Needs $root, $jars and $samsa.

. "$root/scripts/cluster/layout.sh"
. "$root/scripts/cluster/nodes.sh"

# claim_ports sets port to the first of 100 that no other check has. They lie below those of interop.sh's lanes and those that
# the system gives to clients, and the lock lasts as long as this script, so nobody takes one while its node is down.
claim_ports() {
  local first=${CLUSTER_PORTS:-16000} p
  for port in $(seq "$first" 100 $((first + 1900))); do
    exec 9>"$jars/../ports-$port.lock"
    flock -n 9 || continue
    for p in $(seq "$port" $((port + 99))); do ! listening "127.0.0.1:$p" || continue 2; done
    return 0
  done
  echo "no 100 ports are free from $first on" >&2
  return 1
}

# fresh_cluster DIR chooses the folder and the ports of the next cluster, and resets its settings.
fresh_cluster() {
  kill_cluster
  cluster=$1 relayed=
  # On a busy machine a node must not give up, nor the quorum elect all the time.
  settings=$'initial.broker.registration.timeout.ms=600000\ncontroller.quorum.fetch.timeout.ms=5000\ncontroller.quorum.request.timeout.ms=5000\n'
  kill_cluster # what a run that was killed has left
  rm -rf "$cluster" && claim_ports
}

# add_settings KEY=VALUE… for the nodes that are laid out from now on.
add_settings() { local s; for s; do settings+=$s$'\n'; done; }

kill_cluster() { [ -z "${cluster:-}" ] || stop_nodes KILL $(node_ids); }

# no_panics: Samsa outlives the panic of a request, and a client that tries again hides it.
no_panics() { ! grep -E '^(panic|fatal error): |level=ERROR.*panic' "$cluster"/*/log; }
