#!/bin/sh
# Prints uptime and CPU time twice, then memory counters, each as "NAME VALUE". Supports cgroup v1 and v2.

cd /sys/fs/cgroup || exit
show() { read -r value _ <"$2" && echo "$1 $value"; }
sample() { show uptime /proc/uptime; show usage_nsec cpuacct/cpuacct.usage || cat cpu.stat; }
sample; sleep 0.5 || sleep 1; sample
[ ! -d memory ] || cd memory || exit
show used memory.current || show used memory.usage_in_bytes
show limit memory.max || show limit memory.limit_in_bytes
cat memory.stat
