#!/bin/sh
# Becomes the program in the arguments. It checks that program first, because the shell's own messages would cite a
# line of this script. KNOT_ASSIGN_0, KNOT_ASSIGN_1 and so on hold the NAME=value entries that only the program gets.
# shellcheck disable=SC2015,SC2154,SC2163 # A failure of either test is the same error, and eval assigns the entry.

knot_index=0
while eval "knot_entry=\$KNOT_ASSIGN_$knot_index"; [ -n "$knot_entry" ]; do
  export "$knot_entry"; unset "KNOT_ASSIGN_$knot_index"; knot_index=$((knot_index + 1))
done
knot_fail() { printf 'knot: cannot run "%s": %s\n' "$1" "$2" >&2; exit "$3"; }
case $1 in */*) [ -e "$1" ] ;; *) command -v -- "$1" >/dev/null ;; esac || knot_fail "$1" "command not found" 127
case $1 in */*) [ -f "$1" ] && [ -x "$1" ] || knot_fail "$1" "permission denied" 126; esac
exec "$@"
