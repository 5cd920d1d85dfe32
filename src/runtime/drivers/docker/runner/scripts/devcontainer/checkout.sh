# Makes the clone and the bind mounts usable in the dev container.
# shellcheck shell=bash disable=SC2016,SC2034,SC2086,SC2154 # See ../devcontainer.sh.

# Usage: create_bind_sources PATH...
# Many configurations mount files such as ~/.aws or ~/.npmrc from the developer's machine. This creates the missing ones in
# the runner's home, and fails for any other missing path. Only its name says whether a path is meant to be a file.
create_bind_sources() {
  local path FILE_NAME='(rc|config|credentials|history|profile|aliases|ignore|_hosts|.\..+)$|^id_|^\.(env|zshenv)$'
  for path; do
    [ ! -e "$path" ] || continue
    [ -n "$path" ] || fail "A bind mount has no source. Set the variable that it names in the template, or remove the mount."
    [[ $path == "$HOME"/* ]] ||
      fail "The source of a bind mount does not exist: $path. Create it in initializeCommand, or remove the mount."
    mkdir -p "${path%/*}"
    if [[ $path == *.json ]]; then
      echo '{}' >"$path"
    elif [[ ${path##*/} =~ $FILE_NAME && ! $path =~ /\.config$|\.d$ ]]; then
      touch "$path"
    else
      mkdir -p "$path"
    fi || fail "Cannot create $path, the source of a bind mount."
    echo "Created an empty $path for a bind mount."
  done
}

# Warns if the user cannot work in the clone. Commands could not start at all in a missing $folder, so that becomes "/".
check_checkout() {
  local report
  report=$(docker exec --user "$user" "$container" sh -c '[ -d "$0" ] || printf "missing "; id -u' "$folder") ||
    { echo "Warning: the access of the user $user to the clone could not be checked." && return; }
  [[ ${report#missing } =~ ^(0|1000)$ ]] ||
    echo "Warning: the user $user has ID ${report#missing }, so it cannot change the clone or use your Git credentials and secrets." \
      'Give it ID 1000, or name it in "remoteUser" without turning off "updateRemoteUserUID". Then rebuild.'
  [[ $report == missing* ]] || return 0
  echo "Warning: the workspace folder $folder does not exist in the dev container." \
    'Mount the clone there with "workspaceMount" or a Compose volume, or correct "workspaceFolder". Then rebuild.'
  folder=/
}

# Lends the runner's Git LFS to a container that has none, because Git needs it for every change to such a clone.
provide_git_lfs() {
  git grep -q --recurse-submodules '^[^#]*filter=lfs' -- '*.gitattributes' 2>/dev/null || return 0
  docker exec --user 0 "$container" sh -ec '
    if command -v git-lfs >/dev/null; then exit; fi
    set -- "$0"/usr/lib/*-linux-gnu/ld-linux-*
    mkdir -p /usr/local/bin
    printf "#!/bin/sh\nexec $1 --library-path ${1%/*} $0/usr/bin/git-lfs \"\$@\"\n" >/usr/local/bin/git-lfs
    chmod 755 /usr/local/bin/git-lfs' $SHARED ||
    echo "Warning: Git LFS could not be added to the dev container. Install it in the image."
}
