#!/bin/sh
# Usage: release.sh PID:NONCE...
# Ends wrappers. The nonce guards against a reused process ID.

for entry; do
  pid=${entry%:*}
  case $(cat "/proc/$pid/cmdline" "/proc/$pid/environ") in *"${entry#*:}"*) kill -HUP "$pid";; esac
done 2>/dev/null
