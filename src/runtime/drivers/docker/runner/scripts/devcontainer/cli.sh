# Runs the reference CLI.
# shellcheck shell=bash disable=SC2016,SC2034,SC2086,SC2154 # See ../devcontainer.sh.

CLI_LOG=$SHARED/run/cli.log

# The server sets $CLI_HOOK to the text of cli_hook.cjs.
cli() (
  echo "$CLI_HOOK" >$SHARED/run/cli_hook.cjs
  export -f before_docker_run before_compose_up create_bind_sources fail
  exec node --require $SHARED/run/cli_hook.cjs "$(command -v devcontainer)" \
    "$1" --workspace-folder "$project" --config "$config" "${@:2}"
)

# Drops the CLI's timestamps and stack traces. It also quotes its command lines and the resolved Compose files, which would
# bury the cause of a failure and hold the values of variables.
tidy_log() {
  PERL_BADLANG=0 perl -ne 'BEGIN { $| = 1 }
    $is_quote = /^(Start: Run: |name: \S+$|Docker Compose override file|Error: Command failed: |Error: An error occurred)/
      if s/^\[[0-9T:.Z-]+\] // or /^(Error: |Created an empty )/;
    print unless $is_quote or /^\s*$|^ +at .*(SpecCLI\.js|cli_hook\.cjs|node:|Promise\.all|<anonymous>)/'
}

# Runs "build" or "up". The CLI logs the cause of a failure to stderr, and prints its result to stdout.
cli_with_result() {
  local options=()
  # By default, the CLI would add a lockfile to the clone.
  [ -e "${config%.json}-lock.json" ] || options=(--no-lockfile)
  cli "$@" "${options[@]}" 2>&1 >$RESULT.new | tidy_log | tee $CLI_LOG
  return "${PIPESTATUS[0]}"
}

# Prints the line of $CLI_LOG that most likely says why it failed, as a sentence.
logged_cause() {
  local cause
  cause=$(grep -aE '^(docker: |ERROR: |Error:? |error |invalid |failed to |target .*failed|dependency failed)' $CLI_LOG | tail -n 1)
  [ -n "$cause" ] || cause=$(grep -avE "^\s*$|^Exit code|^(See|Run) 'docker .*--help'|^Usage: " $CLI_LOG | tail -n 1)
  sed -E 's/\r//g; s/^(docker: |ERROR: |Error: |Error response from daemon: )+//
    s/^failed to create .*error during container init: //; s/\.?$/./' <<<"$cause"
}
