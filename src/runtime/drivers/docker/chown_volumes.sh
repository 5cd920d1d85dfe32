#!/bin/sh
# Usage: chown_volumes.sh OWNER DIRECTORY...
# Gives root's empty directories to the owner, and prints those that belong to root afterwards. A directory with a
# trailing slash need not be empty.

owner=$1; shift
for dir; do
  [ -O "$dir" ] || continue
  [ "$dir" != "${dir%/}" ] || { files=$(ls -A "$dir") && [ -z "$files" ]; } || continue
  chown -h "$owner" "${dir%/}"
  if [ -O "$dir" ]; then printf '%s\n' "$dir"; fi
done
