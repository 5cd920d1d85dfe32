#!/bin/sh
# Usage: kill_step.sh ENVIRONMENT_ENTRY
# Kills every process that has the entry in its environment, and the descendants of those processes: sudo, su and
# "env -i" clear the environment. Repeats until none is left, because a process can fork in the meantime.
# shellcheck disable=SC2086 # The variables hold lists of process IDs.
round=0
# Some builds of BusyBox read only the first entry of an environment unless they get -z, and others lack that option.
flags=-lsF
echo x | grep -qz x 2>/dev/null && flags=-lszF
while pids=$(grep $flags "$1" /proc/[0-9]*/environ | cut -d/ -f3 | tr '\n' ' '); [ -n "$pids" ]; do
  [ $((round += 1)) -le 50 ] || { echo "processes $pids do not end" >&2; exit 1; }
  parents=$pids
  while [ -n "$parents" ]; do
    kill -STOP $parents 2>/dev/null
    parents=$(grep -lsE "^PPid:[[:space:]]+($(echo "${parents% }" | tr ' ' '|'))\$" /proc/[0-9]*/status |
      cut -d/ -f3 | tr '\n' ' ')
    pids=$pids$parents
  done
  # A command that was started with sudo belongs to root.
  kill -KILL $pids 2>/dev/null || sudo -n sh -c 'kill -KILL "$@"' sh $pids 2>/dev/null
  [ "$round" = 1 ] || sleep 0.1 2>/dev/null || sleep 1
done
exit 0
