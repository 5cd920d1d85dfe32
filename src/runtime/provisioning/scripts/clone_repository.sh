#!/bin/sh -e
# Clones $KNOT_REPO into $KNOT_REPO_DIR. Runs after clone_library.sh, check_out_prebuild.sh and fetch_lfs_files.sh.
[ -z "$KNOT_BRANCH" ] || set -- "--branch=$KNOT_BRANCH"
clone "$KNOT_REPO" "$KNOT_REPO_DIR" "$@"
check_out_prebuild "$KNOT_REPO_DIR"
clone_submodules "$KNOT_REPO_DIR"
fetch_lfs_files "$KNOT_REPO_DIR"
