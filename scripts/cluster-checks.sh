#!/usr/bin/env bash
# The long checks of Samsa as a broker in a cluster of Apache Kafka.
#
#   scripts/cluster-checks.sh [part]…     all of them if none is named
#
#     judge          the judge of the faults reports records that are lost, and a byte that differs on one disk
#     samsa          ROUNDS faults under load, then the replicas are compared byte by byte: 1 controller, 3 Samsa brokers
#     quorum         the same with 3 controllers
#     mixed          the same with 1 controller, 2 Kafka brokers and 1 of Samsa
#     samsa-leads    mixed, and the Samsa broker leads every partition before each fault
#     kafka-leads    mixed, and a Kafka broker does
#     roll           Kafka's brokers become Samsa's one by one, and Kafka's again, under clients that live on
#     split          the same from 3 combined nodes, which hand the quorum to new controllers first, and take it back at the end
#     split-static   the same from a quorum of controller.quorum.voters
#     tools          Kafka's tools print the same for Kafka's brokers, mixed ones and Samsa's
#     streams        Kafka Streams counts exactly once on a mixed cluster, while it and a broker are killed
#     share          share groups on a mixed cluster
#     kgo, sarama    the test suites of these clients on a mixed cluster
#
# ROUNDS (50); RATE (200) records a second of each producer; CRASH has more flags for interop/testdata/crash, as -calm.
# ONLY_KAFKA=1 runs Kafka wherever Samsa would: a check that fails then is wrong.
# Different parts may run side by side. Each takes 100 free ports from CLUSTER_PORTS (16000) on, and has its binary and its
# logs in build/interop/cluster-PART/. Needs Linux, Go, a JDK 17 or later, Maven, Python 3 and curl.
set -u
here=$(cd "$(dirname "$0")" && pwd)
root=$(dirname "$here")

all=(judge tools roll split split-static streams share kgo sarama samsa quorum mixed samsa-leads kafka-leads)
[ $# -gt 0 ] || set -- "${all[@]}"
for name; do
  [[ " ${all[*]} " == *" $name "* ]] || { echo "cluster-checks: there is no part $name" >&2; exit 2; }
done
if [ $# -gt 1 ]; then
  failures=
  for name; do "$0" "$name" || failures+=" $name"; done
  echo "cluster-checks: $# parts, failed:${failures:- none}"
  [ -z "$failures" ]; exit
fi

export INTEROP_LANE=cluster-$1 STEP_TIMEOUT=${STEP_TIMEOUT:-300}
. "$here/interop/lib.sh"
. "$here/cluster/lib.sh"
. "$here/cluster/judge.sh"
. "$here/cluster/parts.sh"
samsa=$out/samsa # a build during the run must not change what is tested
trap 'stop_all; kill_cluster' EXIT

begin "$1"
maven_jars && build_samsa && fresh_cluster "$out/cluster" && "part_${1//-/_}" || bad "it did not come to its end"
end
[ $failed -eq 0 ]
