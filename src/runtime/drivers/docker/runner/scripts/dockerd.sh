#!/bin/sh
# Stands in for dockerd in a dev container that uses the space's Docker in place of its own. See runc.sh.
case $1 in -v | --version | -h | --help | --validate) PATH=/usr/local/bin:/usr/sbin:/usr/bin exec dockerd "$@" ;; esac
echo "knot: No further Docker is started. /var/run/docker.sock leads to the Docker of this space."
while sleep 86400; do :; done
