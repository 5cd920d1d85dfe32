# Builds, replaces, starts and describes the dev container.
# shellcheck shell=bash disable=SC2016,SC2034,SC2086,SC2154 # See ../devcontainer.sh.

# "devcontainer build" leaves out the images of other Compose services.
pull_services() (
  mapfile -t files < <(query_config '[.dockerComposeFile // empty] | flatten[] | "--file=\(.)"')
  mapfile -t services < <(query_config '.runServices[]?')
  [ ${#files[@]} != 0 ] || return 0
  [ ! -f .env ] || files+=("--env-file=$PWD/.env")
  cd "${config%/*}" && docker compose "${files[@]}" pull --ignore-buildable --policy missing "${services[@]}"
)

up() {
  cli_with_result up --skip-post-create --include-merged-configuration "${up_options[@]}" "$@"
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
  connect_container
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
  connect_container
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
