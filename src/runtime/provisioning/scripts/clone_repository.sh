#!/bin/sh -e
# Clones $KNOT_REPO into $KNOT_REPO_DIR. Runs after clone_library.sh.
[ -z "$KNOT_BRANCH" ] || set -- "--branch=$KNOT_BRANCH"
clone "$KNOT_REPO" "$KNOT_REPO_DIR" "$@"
clone_submodules "$KNOT_REPO_DIR"
