#!/bin/sh
# Usage: seal_clone.sh DIRECTORY
# Prepares a prebuild's clone for copying. Prints its commit, and then the URL of each submodule that has files in it,
# parents first. Idempotent. check_out_prebuild.sh continues from here in each copy.
set -e
cd "$1"
git() {
  command git -c core.hooksPath=/dev/null "$@"
}
# A change that the setup made to a tracked file would block the checkout of another branch.
git reset -q --hard
git submodule -q foreach --recursive 'git reset -q --hard'
git checkout -q --detach
git for-each-ref --format='delete %(refname)' refs/heads | git update-ref --stdin
git update-ref refs/knot/prebuild HEAD
git rev-parse HEAD
find .git -type f -name HEAD | awk '{ print length, $0 }' | sort -n | cut -d' ' -f2- | while IFS= read -r head; do
  repository=${head%/HEAD}
  [ -d "$repository/objects" ] || continue
  rm -rf "${repository:?}/logs" # Reflogs hold the builder's name and email address.
  [ "$repository" != .git ] || continue
  git config -f "$repository/config" remote.origin.url || { echo "The submodule in $repository has no origin" >&2; exit 1; }
done
rm -f .git/knot-owner
: >.git/knot-prebuild
