# Builds, replaces, starts and describes the dev container.
# shellcheck shell=bash disable=SC2016,SC2034,SC2086,SC2154 # See ../devcontainer.sh.

has_container() {
  read_target && inspect_target
}

# Prints a label of the inspected container.
label() {
  jq -r --arg name "$1" '.Config.Labels[$name] // empty' <<<"$inspected"
}

# Usage: remove_container ID COMPOSE_PROJECT
# Removes a dev container and the other services of its project, if it has one. Named volumes stay.
remove_container() {
  docker rm --force "$1" &>/dev/null || true # The CLI may have removed it.
  [ -z "$2" ] || (cd / && docker compose --project-name "$2" down)
}

# knot 0.4 named the Compose project of a subdirectory "devcontainer". A new name would leave its volumes behind.
keep_project_name() {
  [ "$project" = "$workspace" ] || [ -z "$(docker volume ls -q --filter label=com.docker.compose.project=devcontainer)" ] ||
    export COMPOSE_PROJECT_NAME=devcontainer
}

# Prepares what "devcontainer build" leaves out: the images of the other Compose services.
prepare_services() (
  set -o pipefail
  mapfile -t services < <(run_services)
  model=$(compose config --format json "${services[@]}") || exit
  mapfile -t built < <(jq -r --arg own "$(query_config .service)" '.services | del(.[$own]) | map_values(.build // empty) | keys[]' <<<"$model")
  compose pull --ignore-buildable --policy missing "${services[@]}" || exit
  [ ${#built[@]} = 0 ] || compose build "$@" "${built[@]}"
)

# Usage: with_services [--no-cache]
# Runs prepare_services for a Compose configuration, and logs it like the CLI.
with_services() {
  is_compose || return 0
  prepare_services "$@" 2>&1 | tee $CLI_LOG
  return "${PIPESTATUS[0]}"
}

# Builds the images, and leaves an existing container alone.
build() {
  ! has_container || unchanged=" The previous dev container is unchanged."
  select_config
  warn_about_ignored
  keep_project_name
  initialize
  { cli_with_result build "$@" && with_services "$@"; } || fail "$(logged_cause)$unchanged"
}

# Both steps at once. "up" also builds, so a first container needs no separate build.
# shellcheck disable=SC2120 # The last line passes the arguments.
rebuild() {
  if [ $# = 0 ] && ! has_container; then
    select_config
    warn_about_ignored
    initialize
  else
    build "$@"
  fi
  replace
}

# The CLI calls this with the sources of the bind mounts, once the image is ready. The previous container is only stopped
# and renamed, which frees its ports and its name, so that restore_previous can bring it back.
before_docker_run() {
  create_bind_sources "$@"
  [ -n "$KNOT_PREVIOUS_CONTAINER" ] || return 0
  docker stop -t 0 "$KNOT_PREVIOUS_CONTAINER" &>/dev/null
  docker rename "$KNOT_PREVIOUS_CONTAINER" "previous-$KNOT_PREVIOUS_CONTAINER" 2>/dev/null || true
}

# Usage: before_compose_up PREVIOUS_CONTAINER DOCKER_ARGUMENT...
# The CLI calls this once the images are ready. The arguments print the final Compose model, which includes the mounts of
# devcontainer.json and of features. Compose cannot keep the previous container, so this checks them before removing it.
before_compose_up() {
  local previous=$1 model sources path error
  model=$(docker "${@:2}") || fail "Compose rejects the mounts or options that devcontainer.json adds to the service."
  mapfile -t sources < <(jq -r '.services[].volumes[]? | select(.type == "bind")
    | select((.bind.create_host_path | not) or (.source | startswith(env.HOME + "/"))).source' <<<"$model")
  create_bind_sources "${sources[@]}"
  [ -n "$previous" ] || return 0
  # The engine creates the other missing sources, such as ./data, if it may. A trial run finds those where it may not.
  mapfile -t sources < <(jq -r '[.services[].volumes[]? | select(.type == "bind").source] | unique[]' <<<"$model")
  for path in "${sources[@]}"; do
    [ ! -e "$path" ] || continue
    error=$(docker run --rm --network=none --volume "$path:/.knot-probe" --entrypoint=true \
      "$(docker inspect --format '{{.Image}}' "$previous")" 2>&1)
    [[ $error != *"mount source path"* ]] || create_bind_sources "$path"
  done
  docker rm --force "$previous" &>/dev/null || true # If it is still there, Compose recreates it or reports why it cannot.
}

# Undoes a failed replacement as far as possible, and describes the outcome in $unchanged.
restore_previous() {
  local name=$1
  has_container || { unchanged=" The previous dev container has been removed." && return; }
  unchanged=" The previous dev container is unchanged."
  ! is_target_running || return 0
  docker ps -aq --filter "since=$container" --filter "label=devcontainer.local_folder=$project" | xargs -r docker rm --force
  docker rename "$container" "${name#/}" 2>/dev/null || true # It may still have that name.
  docker start "$container" || { unchanged=" The previous dev container is kept, but did not start again." && return; }
  connect_container
  unchanged=" The previous dev container has been restarted. Retry the setup to run its start commands."
} >/dev/null

# Creates the dev container, and removes its predecessor. initializeCommand must have run. Idempotent.
replace() {
  local previous previous_name previous_project
  [ -n "$settings" ] || select_config
  keep_project_name
  if has_container; then
    previous=$container previous_name=$(jq -r .Name <<<"$inspected") previous_project=$(label com.docker.compose.project)
    if [ -e $PREBUILT ]; then
      remove_container "$previous" "$previous_project"
      rm -f $RESULT $STATE/environment
      previous_name=
    elif is_compose; then
      export KNOT_PREVIOUS_SERVICE=$previous
    else
      export KNOT_PREVIOUS_CONTAINER=$previous
    fi
  fi
  query_config 'del(.initializeCommand)' >$SHARED/run/devcontainer.json
  if ! cli_with_result up --override-config $SHARED/run/devcontainer.json \
    --remove-existing-container --skip-post-create --include-merged-configuration "${up_options[@]}"; then
    [ -z "$previous_name" ] || restore_previous "$previous_name"
    fail "$(logged_cause)$unchanged"
  fi
  record_target
  connect_container
  provide_git_lfs
  write_editor_settings
  [ -n "$previous" ] || return 0
  [ "$previous_project" != "$(jq -r '.composeProjectName // ""' $RESULT)" ] || previous_project=
  remove_container "$previous" "$previous_project"
  docker image prune --force >/dev/null
}

# Makes the new container the target of terminals and commands.
record_target() {
  { read -r container && read -r user && read -r folder; } < <(jq -r '.containerId, .remoteUser, .remoteWorkspaceFolder' $RESULT.new)
  check_checkout
  jq --arg folder "$folder" '.remoteWorkspaceFolder = $folder' $RESULT.new >$RESULT
  rm -rf $MARKERS $RESULT.new
  mkdir $MARKERS
  cp "$config" $BUILT_COPY
  probe_environment
  printf '%s\n' "$container" "$user" "$folder" "$workspace" "$config" >$STATE/target.new
  mv $STATE/target.new $STATE/target
}

write_editor_settings() {
  local json
  json=$(jq '.mergedConfiguration | [.settings, .customizations.vscode[]?.settings? | objects] | add // empty' $RESULT)
  [ -z "$json" ] || docker exec --user "$user" "$container" sh -ec '
    for dir in ~/.local/share/code-server/Machine ~/.vscode-server/data/Machine; do
      mkdir -p "$dir"
      [ -e "$dir/settings.json" ] || printf "%s\n" "$0" >"$dir/settings.json"
    done' "$json" || echo "Warning: the editor settings could not be written."
}

# Starts the existing container and its Compose services, without the CLI. $settings is empty if the configuration is broken.
start_target() {
  local name services sources error
  name=$(label com.docker.compose.project)
  # A source may have been deleted since the container was created.
  mapfile -t sources < <(jq -r '.Mounts[] | select(.Type == "bind").Source | select(startswith(env.HOME + "/"))' <<<"$inspected")
  create_bind_sources "${sources[@]}"
  if [ -n "$name" ]; then
    mapfile -t services < <(run_services)
    { is_compose && compose --project-name "$name" up --detach --no-recreate "${services[@]}"; } ||
      (cd / && docker compose --project-name "$name" start) || echo "Warning: not all services could be started."
  fi
  is_target_running || error=$(docker start "$container" 2>&1) || fail "The dev container could not be started: ${error%%$'\n'*}"
  connect_container
}

# Reads the configuration again if it has changed or names the job's variables. Of the changes, only remoteEnv and
# userEnvProbe apply without a rebuild.
refresh_settings() {
  [[ $config -nt $RESULT || $settings =~ \$\{(localEnv|env): ]] || return 0
  cli read-configuration --container-id "$container" --include-merged-configuration >$RESULT.read 2>$CLI_LOG ||
    fail "Cannot read the configuration: $(logged_cause)"
  jq -s '.[0] + (.[1] | {mergedConfiguration})' $RESULT $RESULT.read >$RESULT.new
  mv $RESULT.new $RESULT
  rm $RESULT.read
}

start() {
  if ! has_container || [ "$built_workspace" != "$workspace" ]; then
    rm -f $RESUMING
    rebuild
  elif [ -e $PREBUILT ]; then
    adopt_prebuild
  else
    config=$built_config project=$(label devcontainer.local_folder)
    # The container starts even if the step fails, so that the user can repair the configuration in it.
    trap 'settings= && start_target && echo "The dev container has been started as it was built."' EXIT
    check_config
    initialize
    trap - EXIT
    start_target
    refresh_settings
    # The lifecycle step repeats a start command that has failed.
    rm -f $SHARED/run/{,output/}start-*/postStartCommand.failed
  fi
}

exists() {
  if has_container; then echo yes; else echo no; fi
}

# Removes the containers of an interrupted first start. Their volumes stay.
discard() {
  local id name path
  ! has_container || return 0
  docker ps -a --format '{{.ID}}:{{.Label "com.docker.compose.project"}}:{{.Label "devcontainer.local_folder"}}' |
    while IFS=: read -r id name path; do
      [[ $path/ != "$workspace"/* ]] || remove_container "$id" "$name"
    done
  return "${PIPESTATUS[0]}"
}

# Prints "null" unless the dev container is running.
summary() {
  local failure=
  rm -f $RESUMING
  is_target_running || { echo null; return; }
  locate_background
  [ ! -e $background/postStartCommand.failed ] || failure=$(<$background/postStartCommand.failed)
  # These codes stand for SIGHUP, SIGINT and SIGTERM, with which a user stops a server.
  [[ ! $failure =~ \ (129|130|143)$ ]] || failure=
  jq -c --argjson inspected "$(jq '{State}' <<<"$inspected")" --arg failure "$failure" -f /opt/knot/summary.jq $RESULT
}
