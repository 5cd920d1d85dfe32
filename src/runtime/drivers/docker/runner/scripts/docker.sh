#!/bin/sh
# Runs the runner's Docker CLI, or the plugin that this script is linked as, in a dev container with any C library.
usr=/.knot-runner/usr
program=$usr/libexec/docker/cli-plugins/${0##*/}
[ -e "$program" ] || program=$usr/bin/docker
for loader in "$usr"/lib/*-linux-gnu/ld-linux-*; do
  # shellcheck disable=SC2093 # The loop only expands the pattern.
  exec "$loader" --library-path "${loader%/*}" "$program" "$@"
done
