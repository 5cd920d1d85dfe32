#!/bin/sh -e
# Installs Git and what it needs for SSH and HTTPS URLs.
set -- git openssh-client ca-certificates
command -v apt-get >/dev/null || exec apk add --no-cache "$@"
export DEBIAN_FRONTEND=noninteractive
dpkg --configure -a # Completes an interrupted attempt.
apt-get update -qq
apt-get install -qq --no-install-recommends -o Dpkg::Use-Pty=0 "$@" >/dev/null
git --version
