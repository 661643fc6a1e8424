# Read before every command of a page: the tools that a reader has, and what the pages' setup comments call.
set -euo pipefail
export no_proxy=127.0.0.1

kafka_tool() { java -Xmx256m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp "$KAFKA_JARS/*" "org.apache.kafka.tools.$1" "${@:2}"; }
kafka-configs.sh() { kafka_tool ConfigCommand "$@"; }
kafka-console-consumer.sh() { kafka_tool consumer.ConsoleConsumer "$@"; }
kafka-topics.sh() { kafka_tool TopicCommand "$@"; }
kafka-metadata-quorum.sh() { kafka_tool MetadataQuorumCommand "$@"; }
scripts/cluster.sh() { CLUSTER_DIR=build/cluster SAMSA=$ROOT/bin/samsa "$ROOT/scripts/cluster.sh" "$@"; }

# go runs in the checkout unless the page has a module, and installs into the scratch folder. With the flags of make build
# it has little left to compile.
go() (
  export GOBIN=$PWD/bin CGO_ENABLED=0 GOFLAGS="-trimpath -buildvcs=false"
  [ -f go.mod ] || cd "$ROOT"
  command go "$@"
)

# go_module makes the scratch folder a reader's module that imports this checkout.
go_module() { command go mod init example && command go work init . "$ROOT"; }

# unpack ARCHIVE DIR [PATH]: a log directory that Apache Kafka wrote, from an archive of the tests.
unpack() {
  local from
  from=$(mktemp -d unpack.XXXX)
  tar -xf "$ROOT/$(git -C "$ROOT" ls-files "*testdata/$1")" -C "$from" ${3:+"$3"}
  rm -rf "$2"
  mkdir -p "$(dirname "$2")"
  mv "$from/${3:-}" "$2"
}

# flip FILE POSITION: damages one bit.
flip() {
  local byte
  byte=$(od -An -tu1 -j "$2" -N1 "$1")
  printf '%b' "\\0$(printf %o $((byte ^ 1)))" | dd of="$1" bs=1 seek="$2" conv=notrunc
}
