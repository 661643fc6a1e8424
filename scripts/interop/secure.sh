# A secured Apache Kafka and Samsa take turns over one directory and one server.properties. Each adds a user with an ACL, a quota
# and tokens; all of them must act under the next, for Java clients that live on (interop/kafka/java/SecureTurns.java).

if [ -n "$given_broker" ]; then skip "BROKER is not ours: its directory cannot be handed over"; return 0; fi
build_samsa || { bad "samsa does not build"; return 0; }
java_classes || { bad "the Java clients do not build"; return 0; }

secure_turns() {
  local dir=$out/secure keys=$root/test/secure/testdata port secured listeners kafka_settings turn=0 step pid said ask hear
  port=$(free_port) secured=127.0.0.1:$(free_port)
  listeners=PLAINTEXT://127.0.0.1:$port,SASL_SSL://$secured
  kafka_settings=$(printf '%s\n' "listeners=$listeners,CONTROLLER://127.0.0.1:$((port + 1))" "advertised.listeners=$listeners" \
    listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SASL_SSL:SASL_SSL,CONTROLLER:PLAINTEXT \
    ssl.keystore.type=PEM "ssl.keystore.location=$keys/test-broker.pem" sasl.enabled.mechanisms=SCRAM-SHA-256 connections.max.reauth.ms=5000 \
    'listener.name.sasl_ssl.scram-sha-256.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;' \
    authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer super.users=User:ANONYMOUS delegation.token.secret.key=test-only \
    metadata.log.max.record.bytes.between.snapshots=2048 broker.session.timeout.ms=6000 broker.heartbeat.interval.ms=500)
  rm -rf "$dir" "$dir".{turns,said}; mkfifo "$dir".{turns,said}
  step_timeout=600 java_class SecureTurns "127.0.0.1:$port" "$secured" "$keys/test-ca.pem" <"$dir.turns" >"$dir.said" 2>>"$log" &
  pids+=("$!")
  exec {ask}>"$dir.turns" {hear}<"$dir.said"
  for step in kafka:KILL samsa:KILL kafka:TERM samsa:TERM; do
    if [ "${step%:*}" = kafka ]; then start_kafka "$dir" "$port" && pid=$kafka_pid
    else start_samsa "$dir" "" --config "$out/kafka-$port/server.properties" && pid=$broker_pid
    fi || { bad "${step%:*} starts"; break; }
    echo turn >&"$ask"
    said=$(grep -m 1 -E '^(kept|failed)' <&"$hear")
    stop_process "$pid" "${step#*:}"
    if [ "$said" = "kept $((++turn))" ]; then ok "turn $turn, ${step%:*}: users, ACLs, quotas and tokens act"; else bad "turn $turn, ${step%:*}: $said"; break; fi
  done
  exec {ask}>&- {hear}<&-
}
secure_turns
