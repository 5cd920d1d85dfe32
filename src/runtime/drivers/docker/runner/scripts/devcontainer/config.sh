# Finds, reads and checks devcontainer.json.
# shellcheck shell=bash disable=SC2016,SC2034,SC2086,SC2154 # See ../devcontainer.sh.

# Sets $config to the configuration's path, and $project to the directory that it belongs to, which the specification
# calls the workspace folder. For example, api/.devcontainer/devcontainer.json belongs to api.
select_config() {
  find_config
  case $config in
  */.devcontainer/*) project=${config%/.devcontainer/*} ;;
  */.devcontainer.json) project=${config%/*} ;;
  *) project=$workspace ;;
  esac
  check_config
}

warn_about_ignored() {
  query_config '(("hostRequirements", "shutdownAction") as $key | select(has($key)) | $key),
    (.runArgs[]? | strings | select(test("^(-m$|--(ulimit|memory|cpu|pids-limit))"))),
    (.portsAttributes[]? | select(.visibility?) | "port visibility")
    | "Warning: \(.) is ignored. The settings of the space and its template apply."'
}

find_config() {
  local named
  if [ -n "$KNOT_RUNNER_CONFIG" ]; then
    named=$(realpath -ms "$workspace/$KNOT_RUNNER_CONFIG")
    for config in "$named"{,/devcontainer.json,/.devcontainer/devcontainer.json,/.devcontainer.json}; do
      [ ! -f "$config" ] || return 0
    done
    fail "The configuration $named does not exist."
  fi
  for config in "$workspace"/{.devcontainer/,.}devcontainer.json; do
    [ ! -f "$config" ] || return 0
  done
  set -- .devcontainer/*/devcontainer.json
  [ $# = 1 ] || fail "The repository has several configurations: $*. Name one in the space's settings, then update the space."
  config=$workspace/$1
  [ ! -f "$config" ] || return 0
  echo "No devcontainer.json was found. Using the image $KNOT_RUNNER_DEFAULT_IMAGE."
  for named in */.devcontainer{,.json}; do
    [ ! -e "$named" ] || echo "Warning: $named is not used. Name it in the space's settings, then update and rebuild the space."
  done
  config=$STATE/devcontainer.json
  jq -n '{image: env.KNOT_RUNNER_DEFAULT_IMAGE}' >"$config"
}

# Sets $settings to the configuration without its comments and trailing commas, and checks it. The CLI would build
# whatever it can recover from a file with syntax errors.
check_config() {
  local name=${config#"$workspace/"} type
  [ -f "$config" ] || fail "The configuration $name does not exist. Restore it, or rebuild the dev container."
  settings=$(PERL_BADLANG=0 perl -0777 -pe 'my $string = qr/"(?:[^"\\\n]|\\.)*"/;
    s{($string)|//[^\n]*|/\*.*?\*/}{$1 // $& =~ tr/\n/ /cr}gse;
    s{($string)|,(?=\s*[\]\}])}{$1 // " "}ge' <"$config")
  type=$(query_config type 2>&1) || fail "$name is not valid JSON: ${type#*error: }"
  [ "$type" = object ] || fail "$name must hold an object, such as {\"image\": \"debian\"}."
}

# Runs jq on the configuration. "resolve" substitutes the variables that can occur in the paths of its files.
query_config() {
  jq -r --arg project "$project" --arg directory "${config%/*}" '
    def resolve: gsub("\\$\\{localWorkspaceFolder\\}"; $project)
      | gsub("\\$\\{(localEnv|env):(?<name>[^:}]+)(:(?<default>[^}]*))?\\}"; env[.name] // .default // "");
    def path_from($base): resolve | if startswith("/") then . else "\($base)/\(.)" end;
    '"$1" <<<"$settings"
}

is_compose() {
  [ "$(query_config 'has("dockerComposeFile")')" = true ]
}

# Runs Compose on the configuration's files, as the CLI does.
compose() (
  mapfile -t files < <(query_config '[.dockerComposeFile] | flatten[] | "--file=\(path_from($directory))"')
  cd "$project" && exec docker compose "${files[@]}" "$@"
)

# Prints the names of the Compose services to start, or nothing for all of them.
run_services() {
  query_config 'select(.runServices | length > 0) | .runServices + [.service] | unique[]'
}
