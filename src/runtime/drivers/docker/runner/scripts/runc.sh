#!/bin/bash -e
# The nested engine's runtime. It adapts each container's OCI configuration to the space, and then runs runc.
# shellcheck source=library.sh disable=SC2016 # jq expands the quoted text.
. /opt/knot/library.sh

edit() {
  jq "${@:2}" "$1" >"$1.new"
  mv "$1.new" "$1"
}

# Succeeds if the container has a mount at this path.
mounts() {
  [[ $'\n'$destinations$'\n' == *$'\n'"$1"$'\n'* ]]
}

add_mount() {
  added+=("$1" "$2")
}

# Gives the dev container all of /workspaces, so that files beside the clone are on the volume too. What the container
# has there itself, from its image or from the time of knot 0.4, moves to the volume unless that has the same name.
share_workspaces() {
  local path name staging=/workspaces/.knot-incoming
  ! mounts /workspaces && [ ! -L "$root/workspaces" ] || return 0
  shopt -s dotglob nullglob
  for path in "$root"/workspaces/*; do
    name=${path##*/}
    if [[ -e /workspaces/$name || -L /workspaces/$name ]] || mounts "/workspaces/$name"; then continue; fi
    rm -rf $staging
    # If the disk is full, the container starts without the mount, and so still sees its files.
    cp -a "$path" $staging || { rm -rf $staging; return 0; }
    mv $staging "/workspaces/$name"
    rm -rf "$path"
  done
  # This mount comes first, because it would hide those below it, such as the clone.
  first=/workspaces
}

# Serves a container that is set up to run a further Docker, as by the docker-in-docker feature. Such a daemon has no
# cgroups here. Up to version 27 it can be told so, with "rootless"; later versions then exit. A dev container therefore
# gets the space's Docker instead, unless its own daemon already has containers or volumes from the time of knot 0.4.
adapt_nested_docker() {
  local data
  data=$(jq -r 'first(.mounts[] | select(.destination == "/var/lib/docker").source)' "$bundle/config.json")
  if mounts $SHARED && [ -z "$(find "$data"/{containers,volumes} -mindepth 1 -maxdepth 1 -type d 2>/dev/null)" ]; then
    mounts /var/run/docker.sock || mounts /run/docker.sock || add_mount /run/docker.sock /var/run/docker.sock
    add_mount /opt/knot/dockerd.sh /usr/local/sbin/dockerd
  elif [[ $destinations != */etc/docker* ]]; then
    add_mount /opt/knot/daemon.json /etc/docker/daemon.json
  fi
}

# The space's /sys is read-only and its rlimits cannot be raised, so a container that asks for either would not start.
adapt_container() {
  local root destinations first='' added=()
  { read -r root; destinations=$(cat); } < <(jq -r '.root.path, .mounts[].destination' "$bundle/config.json")
  [[ $root == /* ]] || root=$bundle/$root
  if mounts $SHARED; then
    chmod 666 /run/docker.sock $SHARED/run/docker.sock # The dev container's user can have any ID.
    share_workspaces
  fi
  ! mounts /var/lib/docker || adapt_nested_docker
  edit "$bundle/config.json" --arg first "$first" --arg added "${added[*]}" '
    def bind($source; $destination): {$source, $destination, type: "bind", options: ["rbind"]};
    del(.process.rlimits)
    | (.mounts[] | select(.type == "sysfs" or .type == "cgroup").options) |= . - ["rw"] + ["ro"]
    | .mounts = [$first | select(. != "") | bind(.; .)] + .mounts + [$added | scan("(\\S+) (\\S+)") | bind(.[0]; .[1])]'
}

for argument; do
  case $previous in
  --process) edit "$argument" 'del(.rlimits)' ;;
  --bundle) bundle=$argument && adapt_container ;;
  esac
  previous=$argument
done
exec runc "$@"
