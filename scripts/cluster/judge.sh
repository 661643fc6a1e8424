# Has interop/testdata/crash judge a cluster. Needs interop/lib.sh and cluster/lib.sh.

# node_json N: a node as the judge wants it.
node_json() {
  local listener relays= client= home=$cluster/$1
  [ "$1" -gt 100 ] || client=$(address "$1")
  for listener in ${relayed:+NODES CONTROLLER}; do
    [[ $(setting "$1" listeners) != *$listener* ]] || relays+=",\"$(told "$1" $listener)\":\"$(listens "$1" $listener)\""
  done
  echo "{\"id\":$1,\"client\":\"$client\",\"data\":\"$home/data\",\"log\":\"$home/log\",\"relays\":{${relays#,}},\"start\":\"exec $1/run\"}"
}

# crash FLAG… runs the judge in the folder of a cluster that is laid out and does not run. The nodes end with it.
crash() {
  local n
  go -C "$root/interop/testdata/crash" build -o "$out/crash" . || return 2
  echo "{\"nodes\":[$(for n in $(node_ids); do node_json "$n"; done | paste -sd, -)]}" >"$cluster/nodes.json"
  (cd "$cluster" && exec "$out/crash" -nodes nodes.json "$@") &
  pids+=($!)
  wait $!
}

# judged NAME FLAG… passes when the judge finds no violation. Only a failure keeps the data.
judged() {
  local before=$failed
  check "$1" crash "${@:2}"
  grep -E '^(longest wait|round [0-9]+: [A-Z]|crash:)' "$log" | sed 's/^/  /'
  check "no broker had a panic" no_panics
  [ $failed -gt "$before" ] || rm -rf "$cluster"/*/data
}

# roll_to ENGINE N…: the lines of a plan that restart these brokers as samsa or kafka.
roll_to() { local n; for n in "${@:2}"; do echo "restart $n ln -sf $1 $n/run"; done; }
