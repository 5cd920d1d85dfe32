#!/bin/sh
# Sets SHELL, and knot_shells to the names of the shells that exist, the user's first. $1 is the chosen shell or "".
# shellcheck disable=SC2154 # log_in.sh sets knot_account_shell.

knot_shells=
for knot_name in $1 $knot_account_shell ${__SHELLS__}; do
  case " $knot_shells" in *" ${knot_name##*/} "*) continue; esac
  command -v "$knot_name" >/dev/null || continue
  [ -n "$knot_shells" ] || SHELL=$(command -v "$knot_name")
  knot_shells="$knot_shells${knot_name##*/} "
done
export SHELL
