#!/bin/bash
# Stands in for docker-proxy, which serves one published port. RootlessKit starts that program on the engine's loopback
# address, where no container reaches it. On all addresses, the port is also open on each network's gateway.
arguments=()
for argument; do
  [ "$previous $argument" != "-host-ip 127.0.0.1" ] || argument=0.0.0.0
  arguments+=("$argument")
  previous=$argument
done
PATH=${PATH#/opt/knot/bin:} exec docker-proxy "${arguments[@]}"
