#!/bin/sh
# Usage: chown_volumes.sh OWNER DIRECTORY...
# Gives empty directories to the owner. A directory with a trailing slash need not be empty.

owner=$1; shift
for dir; do
  [ -O "$dir" ] && { [ "$dir" != "${dir%/}" ] || [ -z "$(ls -A "$dir")" ]; } && chown -h "$owner" "${dir%/}"
done
