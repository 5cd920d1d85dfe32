# Finds, reads and checks devcontainer.json.
# shellcheck shell=bash disable=SC2016,SC2034,SC2086,SC2154 # See ../devcontainer.sh.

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
