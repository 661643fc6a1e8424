# Mistakes made on an Apache Kafka, which is then killed, or stopped in order: after samsa repair --undelete it serves every record
# again, with retention at work, and so does Samsa.

if [ -n "$given_broker" ]; then skip "BROKER is not ours: its directory cannot be repaired"; return 0; fi
build_samsa || { bad "samsa does not build"; return 0; }
mistaken="deleted remade lowered trimmed"

# kept ADDR FILE: records, ids and settings of the topics.
kept() {
  local topic
  for topic in $mistaken; do
    timeout "$step_timeout" "$samsa" consume "$topic" --bootstrap "$1" --to end --json
    "$samsa" topics describe "$topic" --bootstrap "$1" --json | grep -E '"id"|retention|segment.bytes'
  done 2>>"$log" | sort >"$2"
}
# appears GLOB: waits for a file.
appears() { for _ in $(seq 300); do compgen -G "$1" && return; sleep 0.1; done; return 1; }

# mistakes VERSION SIGNAL
mistakes() {
  local name="$1, $2" dir=$out/undelete-$1-$2 port addr topic
  kafka_jars_of "$1" || { bad "$name: its jars cannot be fetched"; return; }
  local kafka_jars=$jars_of_version kafka_settings=$'log.retention.check.interval.ms=200\nlog.initial.task.delay.ms=0\nlog.segment.delete.delay.ms=600000'
  port=$(free_port); addr=127.0.0.1:$port; rm -rf "$dir"
  start_kafka "$dir" "$port" || { bad "$name: Apache Kafka starts"; return; }
  for topic in $mistaken; do
    "$samsa" topics create "$topic" --partitions 2 --config segment.bytes=1048576 --config retention.ms=86400000 --bootstrap "$addr"
    seq -f %0999.0f 3000 | "$samsa" produce "$topic" --partition 0 --compression none --bootstrap "$addr" --quiet
  done >>"$log" 2>&1
  kept "$addr" "$dir.whole"
  echo '{"version":1,"partitions":[{"topic":"trimmed","partition":0,"offset":2501}]}' >"$dir.json"
  { "$samsa" topics delete deleted --bootstrap "$addr"
    "$samsa" topics delete remade --bootstrap "$addr"
    "$samsa" topics create remade --config retention.bytes=5000000 --bootstrap "$addr"
    echo since | "$samsa" produce remade --bootstrap "$addr"
    "$samsa" topics alter lowered --config retention.ms=1 --bootstrap "$addr"
    java_tool DeleteRecordsCommand --bootstrap-server "$addr" --offset-json-file "$dir.json"
  } >>"$log" 2>&1
  for topic in lowered trimmed; do check "$name: segments of $topic are deleted" appears "$dir/$topic-0/*.log.deleted"; done
  stop_process "$kafka_pid" "$2"

  for topic in $mistaken; do
    expect "$name: verify knows of $topic" "[0-9]{4} records of $topic can still be had" "$samsa" verify "$dir"
    check "$name: --undelete $topic" "$samsa" repair "$dir" --undelete "$topic" --yes
  done
  check "$name: verify afterwards" "$samsa" verify "$dir"
  rm -rf "$dir-copy"; cp -r --sparse=always "$dir" "$dir-copy"
  : >"$out/kafka-$port/kafka.log"
  start_kafka "$dir" "$port" || { bad "$name: Apache Kafka starts again"; return; }
  expect "$name: what was written since is there" '^since$' "$samsa" consume remade-remade1 --count 1 --bootstrap "$addr"
  kept "$addr" "$dir.kafka"; same "$name: Apache Kafka serves everything" "$dir.whole" "$dir.kafka"
  check "$name: it takes records" sh -c "echo more | '$samsa' produce deleted --bootstrap $addr"
  no_kafka_errors "$name: Apache Kafka logged no error" "$port"
  stop_process "$kafka_pid"
  start_samsa "$dir-copy" 127.0.0.1:0 --set log.retention.check.interval.ms=10 --set log.initial.task.delay.ms=0 || { bad "$name: Samsa starts"; return; }
  kept "$broker_addr" "$dir.samsa"; same "$name: Samsa serves everything" "$dir.whole" "$dir.samsa"
  stop_process "$broker_pid"
}
for version in ${UNDELETE_VERSIONS:-4.4.0}; do
  for signal in ${UNDELETE_SIGNALS:-KILL}; do mistakes "$version" "$signal"; done
done
