#!/usr/bin/env bash
# Runs the commands of the manual, compares their output with the pages, and checks what the pages refer to.
#
#   scripts/docs.sh [PAGE]…     all pages if none is named
#
# CONTRIBUTING.md says how to write a page for it. Needs Linux, bin/samsa (make build), Go and Python 3.10. If kcat, zstd, curl or
# Apache Kafka's jars are missing, scripts/interop.sh installs them.
set -euo pipefail
root=$(cd "$(dirname "$0")/.." && pwd)
export KAFKA_JARS=${XDG_CACHE_HOME:-$HOME/.cache}/samsa-interop/kafka-4.4.0

[ -x "$root/bin/samsa" ] || { echo "docs: there is no bin/samsa: run make build" >&2; exit 2; }
if ! hash kcat zstd curl 2>/dev/null || [ ! -f "$KAFKA_JARS/.complete" ]; then "$root/scripts/interop.sh" install; fi
exec python3 -B "$root/scripts/docs/main.py" "$@"
