#!/bin/sh -e
# Installs Git, what it needs for SSH and HTTPS URLs, and Git LFS if the clone has used it. Runs after install_packages.sh.
set -- git openssh-client ca-certificates
[ ! -d "$KNOT_REPO_DIR/.git/lfs" ] || set -- "$@" git-lfs
install_packages "$@"
git --version
