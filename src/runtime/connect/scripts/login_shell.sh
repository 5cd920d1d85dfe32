#!/bin/sh
# Becomes the user's login shell.
#
# Debian's and Alpine's /etc/profile overwrite PATH, so entries that the image has added must be restored afterwards.
# bash does that during its own start, and keeps the profiles' functions and aliases. Any other login shell reads the
# profiles and then starts the interactive shell. So does bash if the here-document fails on a read-only root.
# shellcheck disable=SC2016 # The login shell expands the last command.

case $SHELL:$PATH in */fish:* | *sh:"${__DEFAULT_PATH__}") exec "$SHELL" -l; esac
export KNOT_PATH="$PATH"
knot_with_startup() { "$@" 3<<'KNOT'
${__BASH_STARTUP__}
KNOT
}
knot_bash() { KNOT_ENV=$ENV; ENV=/dev/fd/3; export ENV KNOT_ENV; exec "$SHELL" --posix -l; }
[ "${SHELL##*/}" = bash ] && [ -t 0 ] && [ -t 2 ] && (knot_with_startup test -r /dev/fd/3) 2>/dev/null &&
  knot_with_startup knot_bash
exec "$SHELL" -lc '${__RESTORE_PATH__}; exec "$SHELL"'
