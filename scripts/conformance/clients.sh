# How the suites of franz-go and sarama are built and run, against one node or a cluster.

build_kgo() {
  module github.com/twmb/franz-go && (cd "$src" && GOFLAGS=-mod=mod go test -c -o "$dir/kgo.test" ./pkg/kgo) >"$dir/setup" 2>&1
}

# run_kgo BROKERS REPLICAS TIMEOUT
run_kgo() {
  run "$src/pkg/kgo" env KGO_SEEDS="$1" KGO_TEST_RF="$2" KGO_TEST_RECORDS="${RECORDS:-50000}" KGO_LOG_LEVEL=none KGO_TEST_CHAOS="${chaos:-}" "$dir/kgo.test" -test.timeout "$3" -test.v
}

# build_sarama CHANGE builds toxiproxy, and the functional tests after a change by sed.
build_sarama() {
  module github.com/IBM/sarama && sed -i "$1" "$src"/functional*_test.go || return 1
  { GOBIN=$dir go install github.com/Shopify/toxiproxy/v2/cmd/server@v2.5.0 &&
    (cd "$src" && GOFLAGS=-mod=mod go test -c -tags functional -o "$dir/sarama.test" .); } >"$dir/setup" 2>&1
}

# toxiproxy PORT FROM TO starts it on PORT, with five proxies from the ports above FROM to those above TO.
toxiproxy() {
  local i
  "$dir/server" -host 127.0.0.1 -port "$1" >"$dir/toxiproxy.log" 2>&1 &
  pids+=($!)
  for i in $(seq 100); do (exec 3<>"/dev/tcp/127.0.0.1/$1") 2>/dev/null && break; sleep 0.05; done
  for i in 1 2 3 4 5; do
    curl -sf -X POST -d "{\"name\":\"kafka$i\",\"listen\":\"127.0.0.1:$(($2 + i))\",\"upstream\":\"127.0.0.1:$(($3 + i))\"}" "http://127.0.0.1:$1/proxies" >>"$dir/setup" || return 1
  done
}

# run_sarama PORT TIMEOUT, with toxiproxy's port. Some tests stop brokers or read their logs with docker compose: the script
# on standard input stands in for docker.
run_sarama() {
  local functional
  mkdir "$dir/bin" && { echo '#!/bin/sh'; cat; } >"$dir/bin/docker" && chmod +x "$dir/bin/docker" || return 1
  # The functional tests lie in files of their own; the module's unit tests need no broker.
  functional=$(sed -n 's/^func \(Test[A-Za-z0-9_]*\)(t .*/\1/p' "$src"/functional*_test.go | paste -sd'|')
  run "$src" env PATH="$dir/bin:$PATH" TOXIPROXY_ADDR="http://127.0.0.1:$1" KAFKA_VERSION=4.0.0 "$dir/sarama.test" -test.timeout "$2" -test.v -test.run "^($functional)\$"
}
