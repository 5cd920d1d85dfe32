#!/bin/sh
# Signals every process whose environment has the entry in $1, and waits up to five seconds for them. Processes with a
# terminal get SIGHUP first, which makes shells save their history; the others, and survivors, get SIGTERM.
# All are classified before the first signal, because a shell that exits takes the terminal from its programs.
# shellcheck disable=SC2086 # The variables hold lists of process IDs and of fields.

round=0 detached='' hung_up=''
flags=-lsF; echo x | grep -qz x 2>/dev/null && flags=-lszF
while files=$(grep $flags "$1" /proc/[0-9]*/environ); [ -n "$files" ] && [ $round -lt 100 ]; do
  for file in $files; do
    pid=${file#/proc/}; pid=${pid%/*}
    read -r stat <"/proc/$pid/stat" || continue
    set -- "$1" ${stat##*) }
    case $round:$6 in
    0:0) detached="$detached $pid" ;;
    0:*) hung_up="$hung_up $pid" ;;
    esac
  done
  [ $round = 0 ] && { kill -TERM $detached; kill -HUP $hung_up; kill -CONT $hung_up; }
  [ $round = 40 ] && kill -TERM $hung_up
  sleep 0.05 || { sleep 1; round=$((round + 19)); }
  round=$((round + 1))
done 2>/dev/null
