# franz-go's integration tests. What they run they decide from ApiVersions.

build_kgo || return 0
broker --listen 127.0.0.1:0 --set group.consumer.heartbeat.interval.ms=1000 --set group.consumer.min.heartbeat.interval.ms=1000 || return 0
run_kgo "$address" 1 10m
