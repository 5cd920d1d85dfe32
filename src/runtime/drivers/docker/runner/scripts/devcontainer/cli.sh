# Runs the reference CLI.
# shellcheck shell=bash disable=SC2016,SC2034,SC2086,SC2154 # See ../devcontainer.sh.

cli() {
  devcontainer "$1" --workspace-folder "$workspace" --config "$config" "${@:2}"
}

# Drops the CLI's timestamps and stack traces.
tidy_log() {
  sed -uE 's/^\[[0-9T:.Z-]+\] //; /^ +at .*(SpecCLI\.js|node:internal|Promise\.all)/d'
}

# Runs "build" or "up". The CLI logs the cause of a failure to stderr, and prints its result to stdout.
cli_with_result() {
  local options=()
  # By default, the CLI would add a lockfile to the clone.
  [ -e "${config%.json}-lock.json" ] || options=(--no-lockfile)
  cli "$@" "${options[@]}" 2>&1 >$RESULT.new | tidy_log
  return "${PIPESTATUS[0]}"
}
