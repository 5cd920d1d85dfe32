#!/bin/sh
# Usage: install_secrets.sh OWNER_ID SPACE_ID COUNT <CALLS
# Replaces a space's personal secrets in a tmpfs, and prints the path of the script that loads them. The input calls
# put_file for each file, and then finish. The directory is named after the owner, so that a link in a home volume is
# valid in each of the spaces that share it.
# shellcheck disable=SC1091,SC2317,SC2329 # The input is sourced, and calls the functions.
base=/dev/shm
[ -z "$KNOT_RUNTIME_BASE" ] || base=$KNOT_RUNTIME_BASE/secrets
dir=$base/.knot-secrets-$1
script=$dir/$2.sh
[ "$3" != 0 ] || { [ ! -d "$dir" ] || rm -rf "$dir"; exit; }

fail() {
  echo "$1" >&2
  exit 1
}

# printf is built into the shell, so the value appears in no process's arguments.
write() {
  { printf %s "$2" >"$dir/new" && mv -f "$dir/new" "$1"; } || fail "$base is full"
}

put_file() {
  write "$dir/files/$1" "$2"
  kept="$kept $1"
}

finish() {
  write "$script" "$1"
  for file in "$dir"/files/*; do
    case "$kept " in *" ${file##*/} "*) ;; *) rm -f "$file" ;; esac
  done
  rm -f "$dir/calls"
  echo "$script"
  exit 0
}

if ! grep -Eq "^[^ ]+ $base (tmpfs|ramfs) " /proc/mounts; then
  [ -z "$KNOT_RUNTIME_BASE" ] || fail "the space was started by an earlier release of knot. Restart it"
  fail "$base is not a tmpfs, and secrets are never written to a disk. Remove that mount from the template"
fi
umask 077
{ mkdir -p "$dir/files" && [ -O "$dir" ] && [ ! -L "$dir" ]; } || fail "the space's user cannot create $dir"
cat >"$dir/calls" || fail "$base is full"
kept=
. "$dir/calls"
fail "the transfer was cut off"
