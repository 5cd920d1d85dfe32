#!/bin/sh
# Runs its arguments, with the password from the first line of stdin. $0 is restic's subcommand.
# restic's "rclone:" backend speaks HTTP/2 to any program, and two cat processes join it to this script's stdin and
# stdout. restic's own output goes to stderr.

IFS= read -r RESTIC_PASSWORD || exit
unset RESTIC_PASSWORD_FILE RESTIC_PASSWORD_COMMAND RESTIC_REPOSITORY_FILE LD_PRELOAD
{ mkdir -p /tmp/knot && cd /tmp/knot; } 2>/dev/null || cd /.knot || exit
export RESTIC_PASSWORD TMPDIR="$PWD" RESTIC_PROGRESS_FPS=2 GOMEMLIMIT=400MiB GOMAXPROCS=2
"$@" --json --no-lock --cache-dir "$PWD/cache" --repo rclone: -o rclone.program=sh \
  -o "rclone.args=-c 'cat <&3 & cat >&4; kill \$!'" 3<&0 4>&1 >&2
code=$?
# The files of a rehearsal would take up room during the real restore.
if [ -d rehearsal ]; then chmod -R u+rwx rehearsal; rm -rf rehearsal; fi 2>/dev/null
if [ "$0" = restore ]; then sync -f "${__VOLUMES_ROOT__}"/* 2>/dev/null || sync || exit 74; fi
exit $code
