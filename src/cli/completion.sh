#!/bin/bash
# Completes knot's commands and flags in bash and zsh. "knot completion" prints it after a generated function:
# _knot_words PATH sets words to what may follow a command path such as "cluster members", and fails for other paths.

_knot() {
  local current="${COMP_WORDS[COMP_CWORD]}" at="" next words i
  for ((i = 1; i < COMP_CWORD; i++)); do
    next="${at:+$at }${COMP_WORDS[i]}"
    if _knot_words "$next"; then at="$next"; fi
  done
  _knot_words "$at"
  # shellcheck disable=SC2207 # zsh and macOS's bash lack mapfile.
  COMPREPLY=($(compgen -W "$words" -- "$current"))
}
complete -o default -F _knot knot
