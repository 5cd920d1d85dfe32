#!/bin/sh
# Becomes the program in the arguments. It checks that program first, because the shell's own messages would cite a
# line of this script.
# shellcheck disable=SC2015 # A failure of either test is the same error.

knot_fail() { printf 'knot: cannot run "%s": %s\n' "$1" "$2" >&2; exit "$3"; }
case $1 in */*) [ -e "$1" ] ;; *) command -v -- "$1" >/dev/null ;; esac || knot_fail "$1" "command not found" 127
case $1 in */*) [ -f "$1" ] && [ -x "$1" ] || knot_fail "$1" "permission denied" 126; esac
exec "$@"
