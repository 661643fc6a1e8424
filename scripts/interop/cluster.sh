# A cluster of Kafka's controller, a Kafka broker and two of Samsa under load: every kind of fault once, then a broker of
# each is replaced by the other. scripts/cluster-checks.sh is the long form.
#
# Nothing here depends on speed. A broker that is fenced for being slow is one more fault, and the judge waits minutes for
# whatever it wants. -calm keeps clear of Kafka's own faults, and Kafka's log is not judged.

if [ -n "$given_broker" ]; then skip "BROKER is not ours: it cannot be killed"; return 0; fi
. "$here/cluster/lib.sh"
. "$here/cluster/judge.sh"
build_samsa && fresh_cluster "$out/cluster" || { bad "samsa does not build, or no ports are free"; return 0; }
add_settings broker.session.timeout.ms=5000 broker.heartbeat.interval.ms=500 replica.fetch.backoff.ms=250
relayed=1
lay_out 1 kafka samsa samsa 2>>"$log" || { bad "the cluster cannot be laid out"; return 0; }

# 7 s outlast a session, so others lead meanwhile. Who was cut off has records to truncate: once Kafka, once Samsa.
cat >"$cluster/plan" <<END
kill 2 1s
term 3 1s
pause 2 7s
cut 3 7s
oneway 1 7s
slow 2 3s
kill 101 0s
$(roll_to samsa 1; roll_to kafka 2)
END
judged "every fault and a roll" -plan plan -calm -rate 5 -seconds 1.5 -patience 3m
