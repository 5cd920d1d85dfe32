# Runs the lifecycle commands. The CLI's "run-user-commands" would put the values of variables into arguments, hold
# back the output of parallel commands until they exit, and skip a command that has failed once.
# shellcheck shell=bash disable=SC2016,SC2034,SC2086,SC2154 # See ../devcontainer.sh.

# How long setup waits for postStartCommand before it leaves it in the background, as it must for a server.
START_WAIT_S=5
# The specification's tools give a shell's startup files this long.
PROBE_TIMEOUT_S=10
# The background log keeps between one and two times this many lines.
LOG_LINES_MAX=1000

# Usage: commands_of FILE QUERY
# Translates the commands that QUERY selects into calls for run_hook. A command is a string for sh, an array of arguments,
# or an object of named commands that run in parallel.
commands_of() {
  jq -r "$2"' | values
    | ((if type == "object" then to_entries[] else {key: "", value: .} end) | select(.value | length > 0)
      | "start_command \([.key] + (.value | if type == "array" then . else ["/bin/sh", "-c", .] end) | @sh)"),
    "await_commands || return"' "$1"
}

# Usage: run_hook NAME LAUNCHER CALLS
# Runs the result of commands_of, by passing each command to the function LAUNCHER. If one fails, this sets $failure.
run_hook() {
  local hook=$1 launcher=$2 pids=() names=()
  [ -n "$3" ] || return 0
  echo "Running $hook."
  eval "$3"
}

start_command() {
  if [ -z "$1" ]; then
    $launcher "${@:2}" <&0 &
  else
    (set -o pipefail && $launcher "${@:2}" 2>&1 | while read_line; do printf '[%s] %s\n' "$1" "$line"; done) <&0 &
  fi
  pids+=($!) names+=("$hook${1:+ \"$1\"}")
}

await_commands() {
  local index
  failure=
  for index in "${!pids[@]}"; do
    wait "${pids[index]}" || failure=${failure:-"${names[index]} failed with exit code $?"}
  done
  pids=() names=()
  [ -z "$failure" ]
}

read_line() {
  IFS= read -r -n 4096 line || [ -n "$line" ]
}

in_runner() {
  cd "$project" && exec "$@"
}

# The variables are those of the user's shell, then those of the job and of knot, then remoteEnv. Personal secrets
# come last, and are loaded inside the container, so that no process of the runner has them.
in_container() {
  local entry
  mapfile -d '' entries <$STATE/environment
  while IFS= read -r -d '' entry; do
    [[ $entry == PATH=* || " $KNOT_ENV_NAMES " != *" ${entry%%=*} "* ]] || entries+=("$entry")
  done </proc/$$/environ
  entries+=("KNOT_REPO_DIR=$folder")
  mapfile -d '' -O ${#entries[@]} entries < <(remote_environment)
  if [ -n "$KNOT_LIFECYCLE_SECRETS" ]; then
    entries+=("KNOT_SECRETS=$KNOT_LIFECYCLE_SECRETS")
    set -- /bin/sh -c '[ ! -r "$KNOT_SECRETS" ] || . "$KNOT_SECRETS"; exec "$@"' knot "$@"
  fi
  exec_in_target "$container" "$@"
}

remote_environment() {
  jq -j '.mergedConfiguration.remoteEnv // {} | to_entries[] | select(.value != null) | "\(.key)=\(.value)\u0000"' $RESULT
}

# Stores the variables for terminals and commands: those that the user's shell sets (userEnvProbe), and remoteEnv.
probe_environment() {
  local flags
  flags=$(jq -r '{none: "", loginShell: "-lc", interactiveShell: "-ic"}[.mergedConfiguration.userEnvProbe // ""] // "-lic"' $RESULT)
  {
    [ -z "$flags" ] || timeout $PROBE_TIMEOUT_S docker exec --user "$user" "$container" sh -c '
      shell=${SHELL:-$(grep "^$(id -un 2>/dev/null):" /etc/passwd | cut -d: -f7)}
      exec "${shell:-sh}" "$0" "echo KNOT_PROBE; cat /proc/self/environ" 2>/dev/null' "$flags" |
      sed -zE '1s/.*KNOT_PROBE\n//; /^[^=[:space:]]+=/!d; /^(PWD|OLDPWD|SHLVL|TERM|_)=/d'
    [ "${PIPESTATUS[0]}" != 124 ] || echo "Warning: the shell's startup files took over $PROBE_TIMEOUT_S s, so their variables are missing." >&2
    printf '\0'
    remote_environment
  } | sed -z '/^$/d' >$STATE/environment.new
  mv $STATE/environment.new $STATE/environment
}

# The specification derives this ID from the container's labels. The CLI substitutes it only once the container exists.
devcontainer_id() {
  node -p 'const labels = { "devcontainer.config_file": process.argv[1], "devcontainer.local_folder": process.argv[2] };
    BigInt("0x" + crypto.createHash("sha256").update(JSON.stringify(labels)).digest("hex")).toString(32).padStart(52, "0")' \
    "$config" "$project"
}

# Runs initializeCommand in the runner. The CLI substitutes its variables.
initialize() {
  local resolved calls
  [ "$(query_config '.initializeCommand | length')" != 0 ] || return 0
  resolved=$(cli read-configuration 2>$CLI_LOG) || fail "Cannot read initializeCommand: $(logged_cause)"
  calls=$(commands_of - .configuration.initializeCommand <<<"$resolved")
  [[ $calls != *'${devcontainerId}'* ]] || calls=${calls//'${devcontainerId}'/$(devcontainer_id)}
  run_hook initializeCommand in_runner "$calls" || fail "$failure.$unchanged"
}

# Runs those of the named creation commands that have not succeeded in this container.
run_creation_commands() {
  local hook calls is_probed=
  for hook; do
    [ ! -e $MARKERS/.${hook}Marker ] || continue
    calls=$(commands_of $RESULT ".mergedConfiguration.${hook}s[]?")
    # Dotfiles have been installed since the last probe.
    [ -z "$calls" ] || [ -n "$is_probed" ] || { probe_environment && is_probed=yes; }
    run_hook $hook in_container "$calls" || fail "$failure. Retry the setup, or rebuild after changing the command."
    touch $MARKERS/.${hook}Marker
  done
}

# In knot 0.4 the CLI wrote each marker before its command, and the file "unfinished" stood for a run that had failed.
unmark_unfinished_command() {
  local hook
  [ -z "$(find $MARKERS -type f -newer $MARKERS/unfinished 2>/dev/null)" ] ||
    for hook in postStart postCreate updateContent onCreate; do
      ! rm $MARKERS/.${hook}CommandMarker 2>/dev/null || break
    done
  rm -f $MARKERS/unfinished
}

# Sets $background to the directory for the start commands of the container's current start. They hold its file "lock"
# while they run, and write to "log". "started" appears when postStartCommand has succeeded, and "HOOK.failed" on a failure.
locate_background() {
  [[ $inspected =~ \"StartedAt\":\"([^\"]*) ]]
  background=$SHARED/run/output/start-${BASH_REMATCH[1]}
  [ -d $SHARED/run/output ] || background=$SHARED/run/${background##*/} # The runner was started by knot 0.4.
}

supervise_start_commands() {
  exec 0<> <(:) # An input that never ends. Vite and other servers exit at the end of theirs.
  run_logged_hook postStartCommand "$1" && touch $background/started && run_logged_hook postAttachCommand "$2"
}

run_logged_hook() {
  [ -n "$2" ] || return 0
  if run_hook "$1" in_container "$2"; then echo "$1 succeeded."; else echo "$failure" | tee $background/$1.failed; fi 2>&1 |
    append_to_log
  [ ! -e $background/$1.failed ]
}

# Opens the log for each line, so that it can be moved away at any time. A full disk must not end the commands.
append_to_log() {
  local count=0
  while read_line; do
    TZ=UTC printf '%(%FT%TZ)T %s\n' -1 "$line" >>$background/log || true
    ((++count % LOG_LINES_MAX)) || mv $background/log{,.old} || true
  done
}

# Moves the new lines of the log to the setup's output. The pause lets a write in progress complete.
show_log() {
  mv $background/log{,.shown} 2>/dev/null || { sleep 0.1 && return; }
  sleep 0.05
  cut -d ' ' -f 2- $background/log.shown
}

run_start_commands() {
  local start attach wait_for deadline=$((SECONDS + START_WAIT_S))
  start=$(commands_of $RESULT '.mergedConfiguration.postStartCommands[]?')
  attach=$(commands_of $RESULT '.mergedConfiguration.postAttachCommands[]?')
  [ -n "$start$attach" ] || return 0
  locate_background
  mkdir -p $background
  exec 9>$background/lock
  if [ -e $background/started ] || ! flock -n 9; then
    echo "The start commands have already run, or are still running."
    return
  fi
  rm -f $background/*.failed ${background%/*}/start-*/log*
  supervise_start_commands "$start" "$attach" &>/dev/null &
  wait_for=$(jq -r .mergedConfiguration.waitFor $RESULT)
  while kill -0 $! 2>/dev/null && [ ! -e $background/started ]; do
    ((SECONDS <= deadline)) || [ "$wait_for" = postStartCommand ] || break
    show_log
  done
  show_log
  [ ! -e $background/postStartCommand.failed ] ||
    fail "$(<$background/postStartCommand.failed). Retry the setup, or rebuild after changing the command."
  if [ ! -e $background/started ]; then
    echo "postStartCommand continues in the background. \"knot spaces setup NAME\" shows its output and result."
  elif [ -n "$attach" ]; then
    echo "postAttachCommand runs in the background. \"knot spaces setup NAME\" shows its output and result."
  fi
}

# Names the entries of "secrets" in the configuration that the space does not receive. A repository cannot get one itself.
prompt_for_secrets() {
  jq -r '.mergedConfiguration.secrets | objects | to_entries[]
    | select(.key | test("\\A[A-Za-z_][A-Za-z0-9_]*\\z") and (IN(env.KNOT_SECRET_NAMES // "" | splits(" ")) | not))
    | "The repository asks for the secret \(.key)\(.value.description? // "" | if . == "" then . else " (\(tojson))" end).",
      "If you trust it, run: knot secrets set \(.key) --space \(env.KNOT_SPACE_ID)"' $RESULT
}

# Runs the commands that are due. Idempotent.
lifecycle() {
  is_target_running || fail "The dev container has exited. Check that its command keeps running."
  cmp -s "$built_config" $BUILT_COPY ||
    echo "Warning: ${built_config#"$workspace/"} has changed since the dev container was built. Rebuild it to apply the change."
  unmark_unfinished_command
  [ -n "$KNOT_PREBUILD" ] || prompt_for_secrets
  if [ -n "$KNOT_PREBUILD" ]; then
    record_prebuild
    run_creation_commands onCreateCommand updateContentCommand
    return
  fi
  run_creation_commands onCreateCommand updateContentCommand postCreateCommand
  probe_environment # The commands, or the user, may have changed the shell's startup files.
  run_start_commands
}

# Prints the last lines that the start commands have written since setup left them, each after its time.
background_output() {
  has_container || return 0
  locate_background
  cat $background/log{.old,} 2>/dev/null | tail -n 100
}
