#!/bin/sh
# Deletes $file, and prints the number of entries removed. A directory must be empty unless $2 is "recursive".
# shellcheck disable=SC2154,SC3013 # The caller sets file, and dash, BusyBox and bash all have -ef.

[ -e "$file" ] || [ -L "$file" ] || exit 0
if [ -L "$file" ] || [ ! -d "$file" ]; then rm -f "$file"; echo 1; exit; fi
if [ "$file" -ef / ]; then echo "Cannot delete the root directory" >&2; exit 1; fi
if [ "$2" = recursive ]; then find "$file" | wc -l; rm -rf "$file"; else rmdir "$file"; echo 1; fi
