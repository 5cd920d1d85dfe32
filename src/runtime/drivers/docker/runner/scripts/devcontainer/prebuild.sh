# Lets a space continue from the stopped dev container of a prebuild, which it has received as a copy.
# shellcheck shell=bash disable=SC2016,SC2034,SC2086,SC2154 # See ../devcontainer.sh.

# Holds the prebuild's commit and fingerprint, until a space has adopted or replaced the container.
PREBUILT=$MARKERS/prebuild

# Hashes what the container was created from: the configuration with the values of the variables that it names, the other
# tracked files beside it, and the Dockerfiles, Compose files and variable files that it refers to.
fingerprint() (
  services={}
  ! is_compose || services=$(compose config --format json) || exit
  {
    echo "$config $services $HTTP_PROXY $HTTPS_PROXY $http_proxy $https_proxy"
    # Options such as "-e NAME" pass on a variable, and features can name variables too.
    query_config '(tojson | resolve), ((.runArgs, .build.options) | tojson | env[scan("\\w+")] // empty)'
    settings=$inspected query_config '.Config.Labels["devcontainer.metadata"] // "" | resolve'
    [ "${config%/*}" = "$project" ] || git ls-files --stage -- "${config%/*}" 2>/dev/null
    {
      query_config '(.build.dockerfile // .dockerFile // empty | path_from($directory)),
        (.runArgs // [] | join("\n") | scan("--env-file[=\n](.*)")[0] | path_from($project))'
      settings=$services query_config '.services[]?.build // empty | .context as $base | .dockerfile // empty | path_from($base)'
    } | xargs -rd '\n' cat 2>&1 || true # A missing file changes the hash through its error.
  } | sha256sum
)

record_prebuild() {
  local hash
  config=$built_config project=$(label devcontainer.local_folder)
  check_config
  hash=$(fingerprint) || fail "Cannot read the Compose configuration; the cause is above."
  printf '%s\n' "$(git rev-parse HEAD)" "$hash" >$PREBUILT
}

# Starts the prebuild's container if this space would have created the same one. Otherwise the container has another
# branch's configuration or the builder's values, and a new one is built from the cached layers.
adopt_prebuild() {
  local commit hash
  { read -r commit && read -r hash; } <$PREBUILT || hash=
  select_config
  warn_about_ignored
  initialize
  if [ -z "$hash" ] || [ "$(fingerprint)" != "$hash" ]; then
    echo "The configuration, or a variable that it names, differs from the prebuild's. Building a new dev container."
    replace
    return
  fi
  start_target
  [ "$(git rev-parse HEAD)" = "$commit" ] || rm -f $MARKERS/.updateContentCommandMarker
  rm $PREBUILT
}
