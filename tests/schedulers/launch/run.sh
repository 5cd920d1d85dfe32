#!/bin/bash
# run.sh nomad|kubernetes COMMAND...: starts a sandboxed scheduler, runs the command in its network, and cleans up.
# The command finds the scheduler through KNOT_TEST_SCHEDULER and KNOT_TEST_SCHEDULER_DIR. Needs root.
set -eu
export KNOT_TEST_SCHEDULER=${1:?Usage: run.sh nomad|kubernetes COMMAND...}
dir=$(mktemp -d /tmp/knot-XXXXXX) # Short, because it holds Unix sockets.
export KNOT_TEST_SCHEDULER_DIR=$dir

coproc bash "$(dirname "$0")/$1.sh" "$dir"
# shellcheck disable=SC2034 # The trap closes the descriptor.
launcher=$COPROC_PID input=${COPROC[1]}
trap 'exec {input}>&-; wait $launcher || true; rm -rf --one-file-system "$dir"' EXIT
until [[ ${line:-} = ready* ]]; do
  read -r line <&"${COPROC[0]}" || { tail -n 20 "$dir"/*.log >&2; echo "Cannot start $1" >&2; exit 1; }
done
echo "$1 is $line"
"$dir/enter" "${@:2}"
