#!/bin/bash -e
# Usage: devcontainer.sh start | build [--no-cache] | replace | rebuild [--no-cache] | lifecycle
#        devcontainer.sh summary | exists | discard | background_output
# Manages the dev container. The reference CLI builds and creates it. This script starts it again and runs its lifecycle
# commands, from the merged configuration that the CLI has reported.
#
# The server replaces each line that sources a file with that file, and sends the result. The files in devcontainer/ share
# their variables, and quote programs for jq and inner shells, so they disable shellcheck's warnings about both.
. ./library.sh

workspace=${KNOT_REPO_DIR:-/workspaces/project}
# The output of "devcontainer up" for the current container.
RESULT=$STATE/result.json
# One file for each creation command that has succeeded in the current container.
MARKERS=$STATE/markers
BUILT_COPY=$STATE/built.json

# The server shows the last line of this form as the cause of a failed step.
fail() {
  echo "Error: $*"
  exit 1
}

. ./devcontainer/checkout.sh
. ./devcontainer/cli.sh
. ./devcontainer/config.sh
. ./devcontainer/connect.sh
. ./devcontainer/container.sh
. ./devcontainer/lifecycle.sh
. ./devcontainer/prebuild.sh

case $1 in summary | exists | discard | background_output) ;; *) mkdir -p "$workspace" && cd "$workspace" ;; esac
"$@"
