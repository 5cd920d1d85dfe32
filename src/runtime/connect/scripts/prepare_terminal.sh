#!/bin/sh
# Runtimes set a terminal's size only after its command has started, so this waits up to 5 s for it. Without iutf8 and
# LANG, most programs mangle non-ASCII input.

export LANG="${LANG:-C.UTF-8}"; knot_round=0
stty iutf8 2>/dev/null && while [ $((knot_round += 1)) -le 250 ]; do
  case $(stty size) in [1-9]*) break; esac
  sleep 0.02
done 2>/dev/null
