# IBM's functional tests on the five brokers that they expect, each in a rack of its own: three of Samsa, two of Kafka.
# The one change to its sources: the ports of the proxies.

need_cluster || return 0
proxies=$((port + 50))
build_sarama "s/29090+i/$proxies+i/" || return 0
add_settings auto.create.topics.enable=false default.replication.factor=2 min.insync.replicas=1 \
  replica.selector.class=org.apache.kafka.common.replica.RackAwareReplicaSelector
lay_out 1 samsa kafka samsa kafka samsa 2>>"$dir/setup" || return 0
for i in 1 2 3 4 5; do
  sed -i -e "/^advertised/s|CLIENT://[^,]*|CLIENT://localhost:$((proxies + i))|" -e "\$a broker.rack=$i" "$cluster/$i/server.properties"
done
toxiproxy "$proxies" "$proxies" $((port - 1)) && start_nodes $(node_ids) 2>>"$dir/setup" || return 0
run_sarama "$proxies" 40m <<SCRIPT
for service; do :; done
export CLUSTER_DIR='$cluster' SAMSA='$samsa'
case \$2 in
logs) exec tail -n 200 "$cluster/\${service#kafka-}/log" ;;
stop) exec '$here/cluster.sh' stop "\${service#kafka-}" ;;
start) exec '$here/cluster.sh' up ;;
esac
exit 1
SCRIPT
