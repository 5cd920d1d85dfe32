#!/bin/sh
# Stands in for upstream's agent. knot reaches into spaces from their host, so this only has to mark the user as created
# and keep running.

if [ "$1" != agent ]; then
  echo "knot: this file only keeps the space running. Install the knot CLI to use other commands." >&2
  exit 1
fi
[ "${2:-start}" = start ] || exit 0
touch "${__READY_FILE__}"
trap 'exit 0' TERM INT
while :; do sleep 86400 & wait $!; done
