# Three combined nodes of Kafka hand the quorum to three new controllers, become Samsa brokers, and go all the way back, under load.
# Replicas are assigned by node id, so a node's id and directory stay with its broker, and the controllers get new ones.

# lay_out_combined dynamic|static: nodes 1 to 3 with a file of properties for each stage, and 101 to 103, which only observe.
lay_out_combined() {
  local n old new voters
  old=$(quorum_of 1 2 3) new=$(quorum_of 101 102 103) voters=$(voters_of 1 2 3)
  new_cluster || return 1
  for n in 1 2 3; do
    if [ "$1" = static ]; then
      properties $n broker,controller "$(sed 's/:controllerdir[^,]*//g' <<<"$voters")" 3 | sed 's/quorum.bootstrap.servers/quorum.voters/' | new_node $n kafka
    else
      properties $n broker,controller "$old" 3 | new_node $n kafka --initial-controllers "$voters"
    fi || return 1
    properties $n broker,controller "$old,$new" 3 >"$cluster/$n/combined.properties"
    properties $n broker "$old,$new" 3 >"$cluster/$n/broker.properties"
    properties 10$n controller "$old,$new" 3 | new_node 10$n kafka --no-initial-controllers || return 1
  done
  write_script "$cluster/kafka-metadata-quorum" "${jvm[@]}" org.apache.kafka.tools.MetadataQuorumCommand --bootstrap-server "$(bootstrap)"
  write_script "$cluster/kafka-cluster" "${jvm[@]}" org.apache.kafka.tools.ClusterTool
  write_script "$cluster/kafka-features" "${jvm[@]}" org.apache.kafka.tools.FeatureCommand --bootstrap-server "$(bootstrap)"
}

# The rest prints lines of the judge's plan.

restart_as() { local n; for n in 1 2 3; do echo "restart $n cp $n/$1.properties $n/server.properties"; done; }

# insist N COMMAND: after a change of the active controller, Kafka may answer NOT_LEADER_OR_FOLLOWER, and its tool gives up.
insist() { echo "run $1 for try in 1 2 3 4 5 6 7 8; do $2 && exit; sleep 2; done; exit 1"; }

# hand_over FROM TO: one voter more, then one less, so that there are never fewer than three.
hand_over() {
  insist "$2" "./kafka-metadata-quorum --command-config $2/server.properties add-controller"
  insist "$1" "./kafka-metadata-quorum remove-controller --controller-id $1 --controller-directory-id=$(sed -n 's/^directory.id=//p' "$cluster/$1/data/meta.properties")"
}

split_plan() {
  local n
  [ "$1" != static ] || echo "run 1 ./kafka-features upgrade --feature kraft.version=1"
  restart_as combined
  for n in 1 2 3; do hand_over $n 10$n; done
  restart_as broker
  echo 'run 1 for n in 1 2 3; do ./kafka-cluster unregister-controller --id $n --bootstrap-server' "$(bootstrap); done"
  roll_to samsa 1 2 3
  roll_to kafka 1 2 3
  restart_as combined
  for n in 1 2 3; do hand_over 10$n $n; done
}

split_and_roll() {
  lay_out_combined "$1" && split_plan "$1" >"$cluster/plan" || return 1
  judged "split, to Samsa, and all the way back" -plan plan -seconds 2 "${load[@]}"
}
