#!/bin/sh
# Usage: listing.sh DIRECTORY
# Prints the metadata of files and directories, then symbolic links with their targets, then checksums, and "end". The
# root and a fresh filesystem's lost+found belong to the runtime. Sockets, pipes and devices hold no data.

for tool in find stat md5sum; do
  command -v "$tool" >/dev/null || { echo "the image has no $tool" >&2; exit 1; }
done
export LC_ALL=C; unset QUOTING_STYLE; cd "$1" || exit
each() { find . -mindepth 1 -path ./lost+found -prune -o "$@" {} +; }
each '(' -type d -o -type f ')' -exec stat -c 'm %f %u:%g %n'
each -type l -exec stat -c 'l %N'
each -type f -exec md5sum
echo end
