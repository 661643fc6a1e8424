# IBM's functional tests. They expect five brokers behind toxiproxy; Samsa is one node that every proxy leads to,
# under the five addresses that the suite knows. The one change to its sources: topics get one replica, not three.

build_sarama 's/ReplicationFactor: 3,/ReplicationFactor: 1,/' || return 0

listeners= advertised= protocols=
for i in 1 2 3 4 5; do
  listeners+=,B$i://127.0.0.1:$((29190 + i)) advertised+=,B$i://localhost:$((29090 + i)) protocols+=,B$i:PLAINTEXT
done
broker --set auto.create.topics.enable=false --set listeners="${listeners#,}" --set advertised.listeners="${advertised#,}" --set listener.security.protocol.map="${protocols#,}" --set inter.broker.listener.name=B1 || return 0
toxiproxy 8474 29090 29190 || return 0
# The logs are to be had; the only node is not stopped.
run_sarama 8474 15m <<SCRIPT
case "\$*" in "compose logs"*) exec cat "$dir/broker.log" ;; esac
echo "there is one node only: \$*" >&2
exit 1
SCRIPT
