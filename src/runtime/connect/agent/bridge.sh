#!/bin/sh
# Usage: bridge.sh AGENT_NAME [START_SCRIPT DIRECTORY]
# Connects standard input and output to the agent, and starts it if necessary and possible. The agent uses the exec's
# own pipes if it may open them, which saves two copies.
# shellcheck disable=SC2015,SC2016 # Either failed test skips a process. Child shells expand the quoted scripts.
# shellcheck disable=SC3045 # dash, BusyBox and bash all have ulimit -n.

knot_find() {
  for agent in /proc/[0-9]*; do
    [ -p "$agent/fd/${__CONTROL__}" ] && [ -O "$agent" ] || continue
    read -r words <"$agent/cmdline"
    case $words in *"$1"*) return 0; esac
  done 2>/dev/null
  return 1
}
knot_find "$1" || {
  [ -n "$2" ] && KNOT_IMAGE_WORKDIR=$PWD KNOT_IMAGE_FILE_LIMIT=$(ulimit -n) sh -c '
    cd ~ 2>/dev/null || cd /
    (eval "$3" 2>&1 3>&- 4>&- 5>&- 6>&- 7>&- 8>&- 9>&- &) |
      while read -r line && [ "$line" != ${__READY_LINE__} ]; do printf "%s\n" "$line"; done
  ' knot "$3" "$1" "$2" </dev/null >&2
  knot_find "$1" || exit "${__NO_AGENT__}"
}
hold='exec ${__INPUT__}<&0 ${__OUTPUT__}>&1; echo $$ >"$1/fd/${__CONTROL__}" && read -r line <"$1/fd/${__LIFELINE__}"'
if [ -p /proc/$$/fd/0 ] && [ -p /proc/$$/fd/1 ] && (exec </proc/$$/fd/0 >>/proc/$$/fd/1) 2>/dev/null; then
  exec sh -c "$hold" knot-bridge "$agent"
fi
cat | sh -c "$hold" knot-bridge "$agent" | { cat; echo "${__CLOSED_LINE__}" >&2; }
