#!/bin/sh
# Usage: choose_directory.sh NAME MOUNT_POINT...
# Creates and prints the directory for a repository on one of the mount points, preferring the working directory and
# the home directory. Prints nothing if none is writable.
name=$1
shift
for parent in "$PWD" "$HOME" "$@"; do
  for mount; do
    case $parent/ in "$mount"/*) mkdir -p "$parent/$name" 2>/dev/null && printf %s "$parent/$name" && exit ;; esac
  done
done
exit 0
