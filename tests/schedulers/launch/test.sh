#!/bin/bash
# test.sh [FLAG...]: runs the tests on both schedulers concurrently, because they mostly wait. Flags go to `deno test`.
set -u
cd "$(dirname "$0")/../../.."
run() {
  tests/schedulers/launch/run.sh "$1" \
    deno test --no-check --allow-all "${@:2}" tests/schedulers/*_test.ts "tests/schedulers/$1"
}

log=$(mktemp)
trap 'rm -f "$log"' EXIT
code=0
run kubernetes "$@" >"$log" 2>&1 &
run nomad "$@" || code=1
wait $! || code=1
cat "$log"
exit $code
