#!/usr/bin/env bash
# Checks of this tree against the last release.
#
#   released.sh lint       golangci-lint on the lines that are new since then, tests too
#   released.sh promises   apidiff: everything that it exported still works
#
# Needs Go and the repository's history. Go builds the two tools on first use, which takes a few minutes.
set -euo pipefail
cd "$(dirname "$0")/.."

release=2d29fa9
module=$(go list -m)
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
git cat-file -e "$release^{commit}" 2>/dev/null || git fetch --quiet --unshallow

case "${1:-}" in
lint)
  GOBIN=$scratch go install github.com/golangci/golangci-lint/v2/cmd/golangci-lint@v2.15.0
  "$scratch/golangci-lint" run --new-from-rev "$release" ./...
  for peer in bench interop interop/testdata/crash; do
    git diff --quiet "$release" -- "$peer/*.go" ":!$peer/testdata" || (cd "$peer" && "$scratch/golangci-lint" run --new-from-rev "$release" ./...)
  done
  ;;
promises)
  GOBIN=$scratch go install golang.org/x/exp/cmd/apidiff@v0.0.0-20261121134650-e1094eeca1b5
  mkdir "$scratch/old"
  git archive "$release" | tar -x -C "$scratch/old"
  (cd "$scratch/old" && "$scratch/apidiff" -m -w "$scratch/old.api" "$module")
  "$scratch/apidiff" -m -incompatible "$scratch/old.api" "$module" >"$scratch/broken" 2>"$scratch/said" || { cat "$scratch/said"; exit 1; }
  if [ -s "$scratch/broken" ]; then
    echo "what $release exported has changed:"
    cat "$scratch/broken"
    exit 1
  fi
  echo "everything that $release exported is still there"
  ;;
*)
  echo "usage: $0 lint|promises" >&2
  exit 2
  ;;
esac
