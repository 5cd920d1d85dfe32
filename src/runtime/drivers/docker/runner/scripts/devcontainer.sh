#!/bin/bash -e
# Usage: devcontainer.sh start | build [--no-cache] | replace | rebuild [--no-cache] | lifecycle | summary | exists | discard
# Manages the dev container with the reference CLI.
# shellcheck source-path=SCRIPTDIR source=library.sh disable=SC2016 # jq and inner shells expand the quoted text.
. /opt/knot/library.sh

workspace=${KNOT_REPO_DIR:-/workspaces/project}
config=
RESULT=$STATE/result.json
MARKERS=$STATE/markers
BUILT_COPY=$STATE/built.json

fail() {
  echo "Error: $*"
  exit 1
}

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

select_config() {
  if [ -n "$KNOT_RUNNER_CONFIG" ]; then
    config=$workspace/$KNOT_RUNNER_CONFIG
    [ ! -d "$config" ] || config=${config%/}/devcontainer.json
    [ -f "$config" ] || fail "The configuration $config does not exist."
    return
  fi
  for config in "$workspace"/{.devcontainer/,.}devcontainer.json; do
    [ ! -f "$config" ] || return 0
  done
  set -- .devcontainer/*/devcontainer.json
  [ $# = 1 ] || fail "The repository has several configurations: $*. Name one in the space's settings, then update the space."
  config=$workspace/$1
  [ ! -f "$config" ] || return 0
  echo "No devcontainer.json was found. Using the image $KNOT_RUNNER_DEFAULT_IMAGE."
  config=$STATE/devcontainer.json
  jq -n '{image: env.KNOT_RUNNER_DEFAULT_IMAGE}' >"$config"
}

# Runs jq on the configuration, without its comments and trailing commas. Line numbers are preserved.
query_config() {
  perl -0777 -pe 'my $string = qr/"(?:[^"\\\n]|\\.)*"/;
    s{($string)|//[^\n]*|/\*.*?\*/}{$1 // $& =~ tr/\n/ /cr}gse;
    s{($string)|,(?=\s*[\]\}])}{$1 // " "}ge' <"$config" | jq -r "$1"
}

# The CLI would build whatever it can recover from a file with syntax errors.
check_config() {
  local error
  error=$(query_config empty 2>&1) || fail "${config#"$workspace/"} is not valid JSON: ${error#*error: }"
  [ "$(query_config type)" = object ] || fail "${config#"$workspace/"} must hold an object, such as {\"image\": \"debian\"}."
  query_config '(("hostRequirements", "shutdownAction", "secrets") as $key | select(has($key)) | $key),
    (.runArgs[]? | strings | select(test("^(-m$|--(ulimit|memory|cpu|pids-limit))"))),
    (.portsAttributes[]? | select(.visibility?) | "port visibility")
    | "Warning: \(.) is ignored. The settings of the space and its template apply."'
}

# "devcontainer build" leaves out the images of other Compose services.
pull_services() (
  mapfile -t files < <(query_config '[.dockerComposeFile // empty] | flatten[] | "--file=\(.)"')
  mapfile -t services < <(query_config '.runServices[]?')
  [ ${#files[@]} != 0 ] || return 0
  [ ! -f .env ] || files+=("--env-file=$PWD/.env")
  cd "${config%/*}" && docker compose "${files[@]}" pull --ignore-buildable --policy missing "${services[@]}"
)

up() {
  cli_with_result up --skip-post-create --include-merged-configuration \
    --mount type=bind,source=/.knot,target=/.knot --mount type=bind,source=$SHARED,target=$SHARED "$@"
}

# Makes the new container the target of terminals and commands.
record_target() {
  mv $RESULT.new $RESULT
  cp "$config" $BUILT_COPY
  rm -rf $MARKERS
  mkdir -m 777 $MARKERS
  cli exec --container-id "$(jq -r .containerId $RESULT)" cat /proc/self/environ |
    grep -zvE '^(PWD|OLDPWD|SHLVL|TERM|_)=' >$STATE/environment
  { jq -r '.containerId, .remoteUser, .remoteWorkspaceFolder' $RESULT; printf '%s\n' "$workspace" "$config"; } >$STATE/target.new
  mv $STATE/target.new $STATE/target
  read_target
}

# Links the space's Docker into a container that brings none of its own.
provide_docker() {
  docker exec --user 0 "$container" sh -ec '
    chmod 666 "$0/run/docker.sock"
    if command -v dockerd >/dev/null; then exit; fi
    mkdir -p /var/run
    [ -e /var/run/docker.sock ] || [ -e /var/run/docker-host.sock ] || ln -sf "$0/run/docker.sock" /var/run/docker.sock
    if command -v docker >/dev/null; then exit; fi
    mkdir -p /usr/local/bin /usr/local/lib/docker/cli-plugins
    for name in bin/docker lib/docker/cli-plugins/docker-compose lib/docker/cli-plugins/docker-buildx; do
      ln -sf "$0/docker" /usr/local/$name
    done' $SHARED || echo "Warning: docker could not be added to the dev container."
}

write_editor_settings() {
  local settings
  settings=$(jq '.mergedConfiguration | [.settings, .customizations.vscode[]?.settings? | objects] | add // empty' $RESULT)
  [ -z "$settings" ] || docker exec --user "$user" "$container" sh -ec '
    for dir in ~/.local/share/code-server/Machine ~/.vscode-server/data/Machine; do
      mkdir -p "$dir"
      [ -e "$dir/settings.json" ] || printf "%s\n" "$0" >"$dir/settings.json"
    done' "$settings" || echo "Warning: the editor settings could not be written."
}

has_container() {
  read_target && inspect_target
}

# Builds the images, and leaves an existing container alone.
build() {
  local remark=
  select_config
  check_config
  ! has_container || remark=" The previous dev container is unchanged."
  { cli_with_result build "$@" && pull_services; } || fail "The build failed; the cause is above.$remark"
}

# Both steps at once. "up" also builds, so a first container needs no separate build.
# shellcheck disable=SC2120 # The last line passes the arguments.
rebuild() {
  if [ $# = 0 ] && ! has_container; then
    select_config
    check_config
  else
    build "$@"
  fi
  replace
}

# Removes any existing container first, so its successor should have been built. Idempotent.
replace() {
  local previous
  [ -n "$config" ] || select_config
  ! has_container || previous=$container
  if ! up --remove-existing-container; then
    ! has_container || previous=
    fail "The dev container could not be built or started; the cause is above.${previous:+ The previous one has been removed.}"
  fi
  record_target
  provide_docker
  write_editor_settings
  if [ -n "$previous" ]; then
    docker rm --force "$previous" &>/dev/null # The CLI misses the container of another configuration file.
    docker image prune --force >/dev/null
  fi
}

start() {
  if ! has_container || [ "$built_workspace" != "$workspace" ]; then
    rm -f $RESUMING
    rebuild
    return
  fi
  config=$built_config
  if ! up --expect-existing-container || ! is_target_running; then
    echo "Warning: the configuration cannot be used. Starting the dev container as it was built."
    project=$(jq -r '.Config.Labels["com.docker.compose.project"] // empty' <<<"$inspected")
    [ -z "$project" ] || (cd / && docker compose --project-name "$project" start)
    docker start "$container"
  fi
  provide_docker
}

# The CLI marks a command as done before running it, so it would skip one that failed or was interrupted.
unmark_last_command() {
  local hook
  for hook in postStart postCreate updateContent onCreate; do
    ! rm $MARKERS/.${hook}CommandMarker 2>/dev/null || break
  done
}

lifecycle() {
  local name options
  read_target
  config=$built_config
  cmp -s "$config" $BUILT_COPY ||
    echo "Warning: ${config#"$workspace/"} has changed since the dev container was built. Rebuild it to apply the change."
  options=(--container-id "$container" --container-data-folder "$MARKERS")
  export KNOT_REPO_DIR=$folder
  for name in $KNOT_ENV_NAMES; do
    [ "$name" = PATH ] || options+=(--remote-env "$name=$(printenv "$name")")
  done
  # Only a marker that the unfinished run wrote is newer than this file.
  [ -z "$(find $MARKERS -type f -newer $MARKERS/unfinished 2>/dev/null)" ] || unmark_last_command
  touch $MARKERS/unfinished
  cli run-user-commands "${options[@]}" --skip-post-attach 2>&1 >/dev/null | tidy_log
  [ "${PIPESTATUS[0]}" = 0 ] || fail "A lifecycle command failed; its output is above. A changed command needs a rebuild."
  rm $MARKERS/unfinished
  # This command often starts a server and never exits.
  if jq -e '.mergedConfiguration.postAttachCommands | length > 0' $RESULT >/dev/null; then
    echo "Running postAttachCommand in the background. Its output is in $SHARED/run/post-attach.log."
    cli run-user-commands "${options[@]}" &>$SHARED/run/post-attach.log &
  fi
}

exists() {
  if has_container; then echo yes; else echo no; fi
}

# Removes the containers of an interrupted first start. Their volumes stay.
discard() {
  local id project
  ! has_container || return 0
  for id in $(docker ps -aq --filter "label=devcontainer.local_folder=$workspace"); do
    project=$(docker inspect --format '{{index .Config.Labels "com.docker.compose.project"}}' "$id")
    docker rm --force "$id"
    [ -z "$project" ] || (cd / && docker compose --project-name "$project" down)
  done
}

# Prints "null" unless the dev container is running.
summary() {
  rm -f $RESUMING
  is_target_running || { echo null; return; }
  jq -c --argjson inspected "$(jq '{State}' <<<"$inspected")" -f /opt/knot/summary.jq $RESULT
}

case $1 in summary | exists | discard) ;; *) mkdir -p "$workspace" && cd "$workspace" ;; esac
"$@"
