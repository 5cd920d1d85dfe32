#!/bin/sh
# Usage: copy_volumes.sh ROOT USER_ID
# Copies each directory ROOT/from/NAME into ROOT/to/NAME with all metadata, and flushes the result to disk. Needs GNU cp.

export LC_ALL=C

# The source may be in use. A file that is deleted during the copy is simply missing from it. A file that is replaced at
# the moment at which cp opens it is skipped, so a further pass copies whatever is missing or has changed.
copy() {
  update=
  for _ in 1 2 3; do
    errors=$(cp -a --remove-destination $update "$1/." "$2/" 2>&1) && return
    status=$?
    [ $status = 1 ] && [ -n "$errors" ] || errors="cp ended with exit code $status"
    errors=$(printf '%s\n' "$errors" | grep -v ': No such file or directory$')
    [ -n "$errors" ] || return 0
    others=$(printf '%s\n' "$errors" | grep -v -m 3 'as it was replaced while being copied$') && errors=$others && break
    update=-u
  done
  printf '%s\n' "$errors" >&2
  return 1
}

for from in "$1"/from/*; do
  to=$1/to/${from##*/}
  copy "$from" "$to" || exit
  # A dev container's runner empties its cache volume unless this file names the space's owner.
  case $to in *.knot-cache) [ ! -f "$to/owner" ] || [ -L "$to/owner" ] || echo "$2" >"$to/owner" || exit ;; esac
done
sync -f "$1"/to/*
