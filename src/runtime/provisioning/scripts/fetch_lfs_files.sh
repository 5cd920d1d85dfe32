#!/bin/sh -e
# Defines "fetch_lfs_files DIRECTORY", which replaces the Git LFS pointers of a clone and its submodules with their files.
# A failure is a warning, because the rest of the clone is usable. Runs after install_packages.sh.

# Otherwise one unavailable file would fail the whole checkout.
export GIT_LFS_SKIP_SMUDGE=1
fetch_lfs_files() (
  cd "$1"
  unset GIT_LFS_SKIP_SMUDGE
  git grep -q --recurse-submodules '^[^#]*filter=lfs' -- '*.gitattributes' || exit 0
  pull='git lfs install --local && git lfs pull'
  if ! git lfs version >/dev/null 2>&1 && ! { [ "$(id -u)" = 0 ] && install_packages git-lfs; }; then
    echo "Warning: the repository uses Git LFS, but the image has no git-lfs, so its large files are only pointers."
    echo "Add git-lfs to the image, then run: $pull"
    exit 0
  fi
  echo "Downloading the Git LFS files."
  # "install" also fails if it finds another pre-push hook, and then says how to merge the two.
  each='! git grep -q filter=lfs -- "*.gitattributes" || { git lfs install --local >&2 || true; git lfs pull; }'
  code=0
  sh -c "$each" || code=1
  git submodule --quiet foreach --recursive "$each" || code=1
  [ $code = 0 ] || echo "Warning: some Git LFS files are only pointers; the cause is above. After fixing it, run: git lfs pull"
)
