# Everything needs Go only, but for interop, cluster and bench-peers, whose scripts say what else they install, and conformance and bench, which fetch Go
# modules. bench uses what bench-peers has brought, and says what it leaves out.

.PHONY: build test vet lint promises docs interop conformance cluster hunt fuzz bench bench-peers bench-compare clean

build: ## bin/samsa
	CGO_ENABLED=0 go build -trimpath -o bin/samsa ./cmd/samsa

test: ## what `go test ./...` does
	go test ./...

vet: ## static checks, also for the other systems it must build for
	test -z "$$(gofmt -l .)" || { gofmt -l .; exit 1; }
	go mod tidy -diff
	go vet ./...
	GOOS=darwin go vet ./...
	GOOS=windows go vet ./...
	GOOS=linux GOARCH=386 go vet ./...

lint: ## golangci-lint on what is new since the last release
	scripts/released.sh lint

promises: ## what the last release exported is still there; go test holds its flags and its directory
	scripts/released.sh promises

docs: build ## the commands of README and docs print what the pages say
	scripts/docs.sh

interop: ## other people's clients and tools against Samsa
	scripts/interop.sh

conformance: ## the test suites of other people's clients against Samsa, about ten minutes
	scripts/conformance.sh

cluster: ## Samsa's brokers in clusters of Apache Kafka, for hours: PARTS="mixed roll" ROUNDS=50 RATE=200
	scripts/cluster-checks.sh $(PARTS)

HUNT ?= 1h
SEED ?= 1

hunt: ## ask brokers for HUNT=1h what nobody should ask, from SEED=1 on; KAFKA=DIR: see whether Apache Kafka's jars there start on what is left
	TMPDIR=$${TMPDIR:-/tmp} SAMSA_HUNT=$(HUNT) SAMSA_HUNT_SEED=$(SEED) SAMSA_HUNT_KAFKA=$(abspath $(KAFKA)) go test -count=1 -timeout 0 -v ./test/hunt

FUZZ ?= 1h

fuzz: ## fuzz what is parsed before a login, each target for FUZZ=1h
	for x in keys:Store keys:MappingRules login:SASL login:JWT; do \
		go test ./internal/$${x%:*} -run '^$$' -fuzz "^Fuzz$${x#*:}$$" -fuzztime $(FUZZ) -fuzzminimizetime 1x || exit; done

bench: ## Samsa, Apache Kafka and others side by side; docs/bench.md. Flags of bench/ in BENCH, as BENCH="-quick" or BENCH="-only ^consume"
	cd bench && go run . -docs ../docs $(BENCH)

bench-peers: ## what make bench can use besides Go: Apache Kafka's jars and librdkafka's benchmark
	scripts/interop.sh install
	scripts/bench-rdkafka.sh

bench-compare: ## this tree against another revision in benchstat's format: make bench-compare AGAINST=main~10 BENCH="-only ^produce"
	cd bench && go run . -against $(AGAINST) $(BENCH)

clean:
	rm -rf bin build
