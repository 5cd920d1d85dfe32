#!/bin/sh
# Starts code-server in the background, unless it is running, and waits for its socket. On failure it prints the end of
# the editor's log.

socket="${__SOCKET__}"; run=${socket%/*}
# An injected installation, or "" for the code-server on the image's PATH.
knot_tool="${__TOOL_DIR__}"

is_running() { [ -s "$run/pid" ] && [ ! -e "$run/exited" ] && kill -0 "$(cat "$run/pid")" 2>/dev/null; }

if ! is_running; then
  # The wrapper scripts of conda and of the official release need programs that an image may lack, so they are bypassed.
  if [ -z "$knot_tool" ]; then
    command -v code-server >/dev/null || exit "${__NOT_INSTALLED__}"
    set -- code-server
  elif [ -e "$knot_tool/share/code-server" ]; then
    set -- "$knot_tool/bin/node" "$knot_tool/share/code-server/out/node/entry.js"
    # conda's OpenSSL looks for its configuration at the installation's path on the host, and Node.js exits if the
    # space's user may not enter that path. The image's own file is preferred, because terminals inherit the variable.
    for file in "$OPENSSL_CONF" /etc/ssl/openssl.cnf /etc/pki/tls/openssl.cnf "$knot_tool/ssl/openssl.cnf" /dev/null; do
      if [ -r "$file" ]; then export OPENSSL_CONF="$file"; break; fi
    done
  elif [ -f "$knot_tool/lib/node" ]; then set -- "$knot_tool/lib/node" "$knot_tool/out/node/entry.js"
  elif [ -e "$knot_tool/bin/code-server" ]; then set -- "$knot_tool/bin/code-server"
  else exit "${__NOT_INSTALLED__}"; fi
  # shellcheck disable=SC2174 # Only the last directory is private.
  mkdir -p -m 700 "$run" && rm -f "$socket" "$run/exited" || exit 1
  [ -w "$HOME" ] || export XDG_CONFIG_HOME="$run/config" XDG_DATA_HOME="$run/data"
  [ -w "${TMPDIR:-/tmp}" ] || export TMPDIR="$run"
  # shellcheck disable=SC2016 # The child shell expands its script.
  $(command -v setsid) sh -c '"$@"; : >"$0/exited"' "$run" "$@" --auth none --socket "$socket" --socket-mode 600 \
    --disable-telemetry --disable-update-check --disable-proxy "$PWD" </dev/null >"$run/log" 2>&1 &
  echo $! >"$run/pid"
  if [ -n "$KNOT_EDITOR_EXTENSIONS" ]; then
    # shellcheck disable=SC2046,SC2086 # The variable holds a list of validated IDs.
    $(command -v setsid) "$@" $(printf ' --install-extension %s' $KNOT_EDITOR_EXTENSIONS) \
      </dev/null >"$run/extensions.log" 2>&1 &
  fi
fi

waited=0
while is_running && [ $waited -lt "${__START_TIMEOUT_S__}" ]; do
  [ -S "$socket" ] && exit 0
  sleep 1; waited=$((waited + 1))
done
tail -n 8 "$run/log"; exit 1
