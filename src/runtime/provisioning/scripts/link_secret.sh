#!/bin/sh
# Usage: knot_link NAME PATH FILE
# Links a file secret to its path, unless something else is there. This runs when a process starts, because only then are
# its user, home directory and container known. load_secrets.sh removes the recorded links once they dangle.
# shellcheck disable=SC3013 # Every shell has -ef.
knot_link() {
  knot_path=$2 knot_target=${KNOT_SECRETS%/*}/files/$3
  case $knot_path in "~"/*) knot_path=$HOME${knot_path#?} ;; esac
  [ ! "$knot_path" -ef "$knot_target" ] || return 0
  if [ -e "$knot_path" ] || [ -L "$knot_path" ]; then
    knot_cause="something else is there. Move that away to use the secret"
  else
    knot_cause="that directory is not writable"
    (umask 077; mkdir -p "${knot_path%/*}/" && ln -s "$knot_target" "$knot_path" &&
      printf '%s\n' "$knot_path" >>"$HOME/.knot-secret-links") 2>/dev/null
  fi
  [ "$knot_path" -ef "$knot_target" ] || printf 'knot: The secret %s is not at %s: %s\n' "$1" "$2" "$knot_cause" >&2
}
