#!/bin/sh
# Runs around every command, and makes up for exec APIs that drop data and still report success.
#
# It brackets the command with markers. A marker is the byte 0xF5, which never occurs in UTF-8, a random nonce ($0) and a
# ten-digit number.
#
# 1. Print a marker with the process ID, and wait for a line. Until then the command has not run, so a retry is safe.
# 2. In a terminal ($3), print a marker after the echo of that line. Run the command; $2 is a line break.
# 3. Print a marker with the exit code on each output stream.
# 4. Stay alive until released, because the schedulers discard unread output when the process exits.

exec 3>&2 2>/dev/null
trap : INT QUIT
mark() { printf '\365%s%010d' "$0" "$1"; }
mark $$
IFS= read -r knot_line || exit
[ "$3" = pipe ] || mark 0
(exec 2>&3 3>&-; eval "$1$knot_line")
knot_code=$?
[ "$3" = tty ] || mark $knot_code >&3
mark $knot_code
export KNOT_EXEC="$0"
exec sleep 3600
