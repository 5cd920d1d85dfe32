#!/bin/sh
# Usage: run_step.sh STEP <SCRIPT
# Runs the script on standard input. Its output goes through a file, so that processes which it leaves in the
# background neither keep the step open nor die of a broken pipe.
# shellcheck disable=SC2094 # The background job follows the log while the script writes it.
[ -d "$KNOT_RUNTIME_DIR" ] || { echo "Setup needs a writable /tmp or /dev/shm."; exit 1; }
file=$KNOT_RUNTIME_DIR/$1
rm -f "$file" "$file.log" "$file.done"
(umask 077 && cat >"$file" && : >"$file.log") || exit
read -r first <"$file"
case $first in
"#!"*) interpreter=$(printf %s "$first" | cut -c3-) ;;
*) interpreter="$(command -v bash || echo sh) -e" ;;
esac
{
  while [ -e "$file.log" ] && [ ! -e "$file.done" ]; do cat; sleep 0.1 2>/dev/null || sleep 1; done
  cat
} <"$file.log" &
$interpreter "$file" </dev/null >>"$file.log" 2>&1
code=$?
touch "$file.done" 2>/dev/null || kill $!
wait
# The server has masked the secrets in its copy of the output, but this one is on a disk.
[ -z "$KNOT_SECRETS$KNOT_LIFECYCLE_SECRETS" ] || : >"$file.log"
exit $code
