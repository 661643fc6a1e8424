# franz-go's integration tests with three replicas, on a Kafka broker and two of Samsa.

build_kgo && need_cluster || return 0
add_settings group.consumer.heartbeat.interval.ms=1000 group.consumer.min.heartbeat.interval.ms=1000
{ lay_out 1 kafka samsa samsa && start_nodes $(node_ids); } 2>>"$dir/setup" || return 0
run_kgo "$(bootstrap)" 3 30m
