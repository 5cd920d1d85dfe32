#!/bin/bash
# Usage: enter.sh runner|devcontainer COMMAND...
# Runs a command in the dev container if that is requested and running, and otherwise beside the engine.
# shellcheck source=library.sh
. /opt/knot/library.sh

RESUME_TIMEOUT_S=60

await_resume() {
  while started=$(stat -c %Y $RESUMING 2>/dev/null) && ((EPOCHSECONDS - started < RESUME_TIMEOUT_S)); do sleep 0.2; done
}

exec_in_devcontainer() {
  local remote options=()
  # The default detach sequence would hold back Ctrl-P.
  [ ! -t 0 ] || options=(--tty --detach-keys 'ctrl-^,ctrl-^,ctrl-^,ctrl-@')
  mapfile -d '' remote <$STATE/environment
  entries=("${remote[@]}" "${entries[@]}")
  exec_in_target "${options[@]}" "$container" "$@"
}

target=$1
shift
export HOME=/home/dev USER=dev
[ -z "$KNOT_RUNNER_CA" ] || entries=("GIT_SSL_CAINFO=$SHARED/ca.pem" "NODE_EXTRA_CA_CERTS=$SHARED/ca.pem")
unwrap_environment
if [ "$target" = devcontainer ]; then
  await_resume
  is_target_running && exec_in_devcontainer "$@"
  entries+=("KNOT_COMMAND_WARNING=The dev container is not running, so this command runs outside it. Start it with: knot spaces setup NAME --retry")
fi
cd /workspaces || exit
entries=(KNOT_WORKDIR=/workspaces "${entries[@]}" "PATH=$PATH"
  "KNOT_RUNTIME_BASE=$SHARED/run" "KNOT_ENV_NAMES=${entries[*]%%=*}")
exec_with_entries "$@"
