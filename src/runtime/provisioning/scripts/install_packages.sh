#!/bin/sh -e
# The beginning of the scripts that install programs. Defines "install_packages NAME...", which needs root.
install_packages() (
  command -v apt-get >/dev/null || exec apk add --no-cache "$@"
  export DEBIAN_FRONTEND=noninteractive
  # The first command completes an interrupted attempt.
  dpkg --configure -a && apt-get update -qq &&
    apt-get install -qq --no-install-recommends -o Dpkg::Use-Pty=0 "$@" >/dev/null
)
