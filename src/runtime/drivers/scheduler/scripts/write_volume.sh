#!/bin/sh -e
# Runs the extraction given as arguments, and flushes it. Directories must not inherit the setgid bit of a new volume.
# Only root can clear it, so another user extracts below a directory of their own. That takes GNU tar, because BusyBox
# would not restore the bit where it belongs.

umask 0
if [ -O /volume ]; then
  chmod g-s /volume
  "$@"
elif tar --version 2>&1 | grep -q GNU; then
  stage=$(mktemp -d /volume/.knot-XXXXXX); chmod g-s "$stage"
  tar -xpf - --numeric-owner --same-owner --exclude=volume/lost+found --strip-components=1 -C "$stage"
  cat >/dev/null
  find "$stage" -mindepth 1 -maxdepth 1 -exec mv {} /volume ";"
  rmdir "$stage"
else
  "$@"
fi
sync -f /volume || sync
