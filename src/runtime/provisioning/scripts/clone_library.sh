#!/bin/sh -e
# The beginning of the scripts that clone. Defines "clone URL DIRECTORY [OPTION]", which uses a staging directory so
# that an interruption leaves no partial clone.
command -v git >/dev/null || { echo "The image has no git. Install it, then retry."; exit 1; }
require_empty() {
  [ -z "$(ls -A "$1")" ] || { printf '%s already contains other files. Move them away, then retry.\n' "$1"; exit 1; }
}
# Clones each empty submodule separately, so that one failure does not affect the others. Never resets a checkout.
clone_submodules() (
  cd "$1" && [ -f .gitmodules ] || exit 0
  git -c core.quotePath=false ls-files --stage | grep ^160000 | cut -f2 | {
    code=0
    while IFS= read -r path; do
      git config -f .gitmodules --list | sed -n 's/^submodule\..*\.path=//p' | grep -qxF -- "$path" || continue
      # shellcheck disable=SC2010 # Only whether there is another entry matters.
      if ls -A "./$path" | grep -qvxF .git || git submodule update --init --force -- "$path" </dev/null; then
        clone_submodules "./$path" || code=1
      else
        printf 'Cannot clone the submodule %s.\n' "$PWD/$path"
        echo "Retry once it is reachable, or skip it with: git config submodule.NAME.update none"
        code=1
      fi
    done
    exit $code
  }
)
clone() {
  url=$1 target=$2
  shift 2
  if [ "$(git config -f "$target/.git/config" remote.origin.url | sed '/^http/s,//[^/]*@,//,')" = "$url" ]; then
    printf 'Keeping the existing clone in %s.\n' "$target"
    return
  fi
  mkdir -p "$target"
  require_empty "$target"
  staging=$(dirname "$target")/.knot-clone-$KNOT_SPACE_ID
  rm -rf "$staging"
  git clone --progress --origin origin "$@" -- "$url" "$staging"
  require_empty "$target"
  # Terminals may already be in the target directory, so it is filled rather than replaced.
  find "$staging" -mindepth 1 -maxdepth 1 ! -name .git -exec mv {} "$target/" \;
  echo "$KNOT_OWNER_ID" >"$staging/.git/knot-owner"
  mv "$staging/.git" "$target/"
  rmdir "$staging"
  printf 'Cloned into %s.\n' "$target"
}
