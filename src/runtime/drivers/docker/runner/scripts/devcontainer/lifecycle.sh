# Runs the lifecycle commands in the dev container.
# shellcheck shell=bash disable=SC2016,SC2034,SC2086,SC2154 # See ../devcontainer.sh.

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
