#!/bin/bash
# Links a space to its gateway with a veth pair. Arguments: the space's address and the gateway's.
# Runs in the space's network namespace and the gateway's PID namespace, where process 1 leads to the gateway's network.
ip link delete eth0 2>/dev/null # The link to a previous gateway can outlive it.
set -e
ip link add eth0 type veth peer name space netns 1
ip address add "$1/30" dev eth0
ip link set eth0 up
ip route replace default via "$2"
# The gateway raises its end once it is ready.
until [[ $(ip link show eth0) == *LOWER_UP* ]]; do
  [ $SECONDS -lt 45 ] || { echo "the gateway did not become ready" >&2; exit 1; }
  sleep 0.02
done
