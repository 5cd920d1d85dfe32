#!/bin/sh -e
# Defines "check_out_prebuild DIRECTORY", which turns a clone that was copied from a prebuild into a clone of
# $KNOT_BRANCH. It acts once, and leaves a clone alone in which the user has already checked something out.
check_out_prebuild() (
  cd "$1" && [ -e .git/knot-prebuild ] || exit 0
  if ! git symbolic-ref -q HEAD >/dev/null && [ "$(git rev-parse HEAD)" = "$(git rev-parse refs/knot/prebuild)" ]; then
    git fetch --progress --prune --force --no-recurse-submodules origin \
      '+refs/heads/*:refs/remotes/origin/*' '+refs/tags/*:refs/tags/*'
    name=$KNOT_BRANCH
    if [ -z "$name" ]; then
      git remote set-head origin --auto >/dev/null
      name=$(git symbolic-ref refs/remotes/origin/HEAD | cut -d/ -f4-)
    fi
    ref=refs/remotes/origin/$name
    git show-ref -q --verify "$ref" || ref=refs/tags/$name
    git show-ref -q --verify "$ref" || { printf 'The repository has no branch or tag "%s".\n' "$name"; exit 1; }
    remove_generated_files "$ref"
    git checkout -q --detach "$ref"
    if [ "$ref" != "refs/tags/$name" ]; then
      # Unlike "git checkout -b", these commands accept every name that "git clone --branch" does.
      git update-ref "refs/heads/$name" HEAD
      git config "branch.$name.remote" origin
      git config "branch.$name.merge" "refs/heads/$name"
      git symbolic-ref HEAD "refs/heads/$name"
    fi
    printf 'Checked out %s (%s).\n' "$name" "$(git rev-parse --short HEAD)"
  fi
  if [ -f .gitmodules ]; then
    git submodule -q sync --recursive
    git submodule update --recursive </dev/null
  fi
  echo "$KNOT_OWNER_ID" >.git/knot-owner
  rm .git/knot-prebuild
)
# Removes the untracked files of the prebuild that a commit tracks, because Git refuses to overwrite them. A file that is
# newer than the prebuild may be the user's, and stays.
remove_generated_files() {
  git -c core.quotePath=false diff --name-only --no-renames --diff-filter=A HEAD "$1" -- | while IFS= read -r path; do
    [ ! -f "./$path" ] || [ -n "$(find "./$path" -newer .git/knot-prebuild)" ] || rm "./$path"
  done
}
