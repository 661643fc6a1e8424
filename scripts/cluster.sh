#!/usr/bin/env bash
# A cluster on one machine: Apache Kafka's controllers, and brokers of Samsa and of Apache Kafka.
#
#   scripts/cluster.sh up [--controllers 1|3] [samsa|kafka]… [KEY=VALUE]…
#                                              a broker for each word (samsa samsa samsa), the settings for every node;
#                                              without arguments it also starts a cluster that is down
#   scripts/cluster.sh status                  the nodes, and where they listen
#   scripts/cluster.sh stop N                  stop a node cleanly; brokers are 1, 2, 3…, controllers 101, 102, 103
#   scripts/cluster.sh kill N                  kill -9
#   scripts/cluster.sh start N [samsa|kafka]   start it over its directory, as what it was or as the other
#   scripts/cluster.sh down [--delete]         stop all nodes; --delete removes their data too
#
# Node N has its server.properties, data and log in CLUSTER_DIR/N (build/cluster/N). All listen on 127.0.0.1: brokers from
# CLUSTER_PORT (9092) on, for each other from 10 above it, controllers from 20 above it. HEAP (320m) is that of each JVM.
# Needs Java 17 or later, Maven to fetch Kafka's jars once, and Go, or a binary of samsa in SAMSA.
set -u
here=$(cd "$(dirname "$0")" && pwd)
root=$(dirname "$here")
. "$here/interop/lib.sh"
. "$here/cluster/layout.sh"
. "$here/cluster/nodes.sh"

absolute() { case $1 in /*) echo "$1" ;; *) echo "$PWD/$1" ;; esac; }
refuse() { echo "cluster: $*" >&2; exit 2; }
usage() { sed -n '2,/^set /s/^# \{0,1\}//p' "$0"; }
need_cluster() { [ -f "$cluster/cluster.id" ] || refuse "there is no cluster in $cluster"; }
need_node() { need_cluster; node_ids | grep -qxF -- "$1" || refuse "there is no node $1, only" $(node_ids); }

need_programs() {
  local log=$out/fetch.log
  command -v java >/dev/null || refuse "Apache Kafka needs Java 17 or later"
  maven_jars || refuse "Maven could not fetch Apache Kafka's jars: see $log"
  [ -n "${SAMSA:-}" ] || build_samsa || exit 1
  [ -x "$samsa" ] || refuse "$samsa is no program"
}

create() {
  local controllers=1 engines=() settings=
  while [ $# -gt 0 ]; do
    case $1 in
    --controllers) controllers=${2:-}; shift ;;
    samsa | kafka) engines+=("$1") ;;
    [a-z]*=*) settings+=$1$'\n' ;;
    *) refuse "$1 is not samsa, kafka, --controllers or KEY=VALUE" ;;
    esac
    shift
  done
  [[ $controllers == [13] ]] || refuse "--controllers is 1 or 3"
  [[ $port =~ ^[1-9][0-9]*$ ]] && [ "$port" -le 65500 ] || refuse "CLUSTER_PORT is a number up to 65500"
  [ ${#engines[@]} -gt 0 ] || engines=(samsa samsa samsa)
  [ ${#engines[@]} -le 7 ] || refuse "there are ports for 7 brokers"
  [ -z "$(ls -A "$cluster" 2>/dev/null)" ] || refuse "$cluster is not empty: name another in CLUSTER_DIR"
  need_programs
  lay_out "$controllers" "${engines[@]}" && ports_free $(node_ids) || { delete; exit 1; }
}

up() {
  if [ ! -f "$cluster/cluster.id" ]; then create "$@"; else
    [ $# -eq 0 ] || refuse "there is a cluster in $cluster: up without arguments starts it, down --delete removes it"
    need_programs
  fi
  start_nodes $(node_ids) && status
}

start() {
  ! running "$1" || refuse "node $1 is running: stop it first"
  [ -z "${2:-}" ] || [[ $2 =~ ^(samsa|kafka)$ ]] || refuse "a node is samsa or kafka, not $2"
  [ "${2:-}" != samsa ] || [ "$(setting "$1" process.roles)" = broker ] || refuse "node $1 is a controller, and those are Kafka's"
  [ -z "${2:-}" ] || set_engine "$1" "$2"
  start_nodes "$1" && echo "node $1 is up: $(engine "$1")"
}

status() {
  local n format='%-5s %-11s %-8s %-6s %s\n'
  printf "$format" NODE ROLE PROGRAM STATE ADDRESS
  for n in $(node_ids); do
    printf "$format" "$n" "$(setting "$n" process.roles)" "$(engine "$n")" "$(running "$n" && echo up || echo down)" "$(address "$n")"
  done
}

delete() {
  local n
  for n in $(node_ids); do rm -rf "${cluster:?}/$n"; done
  rm -f "$cluster/cluster.id"
}

cluster=$(absolute "${CLUSTER_DIR:-$root/build/cluster}") port=${CLUSTER_PORT:-9092} samsa=$(absolute "${SAMSA:-$samsa}")
case ${1:-}/$# in
up/*) up "${@:2}" ;;
status/1) need_cluster; status ;;
stop/2) need_node "$2"; stop_nodes TERM "$2" && echo "node $2 is down" ;;
kill/2) need_node "$2"; stop_nodes KILL "$2" && echo "node $2 is down" ;;
start/[23]) need_node "$2"; start "${@:2}" ;;
down/1) need_cluster; stop_cluster ;;
down/2) [ "$2" = --delete ] || refuse "down knows only --delete"; need_cluster; stop_nodes KILL $(node_ids) && delete ;;
-h/1 | --help/1) usage ;;
*) usage >&2; exit 2 ;;
esac
