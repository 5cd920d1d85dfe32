#!/bin/bash -e
# Usage: devcontainer.sh start | build [--no-cache] | replace | rebuild [--no-cache] | lifecycle | summary | exists | discard
# Manages the dev container with the reference CLI.
# The server replaces each line that sources a file with that file, and sends the result. The files in devcontainer/ share
# their variables, and quote programs for jq and inner shells, so they disable shellcheck's warnings about both.
. ./library.sh

workspace=${KNOT_REPO_DIR:-/workspaces/project}
config=
RESULT=$STATE/result.json
MARKERS=$STATE/markers
BUILT_COPY=$STATE/built.json

fail() {
  echo "Error: $*"
  exit 1
}

. ./devcontainer/cli.sh
. ./devcontainer/config.sh
. ./devcontainer/connect.sh
. ./devcontainer/container.sh
. ./devcontainer/lifecycle.sh

case $1 in summary | exists | discard) ;; *) mkdir -p "$workspace" && cd "$workspace" ;; esac
"$@"
