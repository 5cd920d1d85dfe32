# Connects the dev container to the space: its mounts, its Docker and its ports.
# shellcheck shell=bash disable=SC2016,SC2034,SC2086,SC2154 # See ../devcontainer.sh.

# Further options of "devcontainer up".
up_options=(--mount "type=bind,source=/.knot,target=/.knot" --mount "type=bind,source=$SHARED,target=$SHARED")

# Links the space's Docker into a container, unless that runs a daemon of its own. See also ../runc.sh.
provide_docker() {
  docker exec --user 0 "$container" sh -ec '
    chmod 666 "$0/run/docker.sock"
    if grep -q " /etc/docker" /proc/mounts && command -v dockerd >/dev/null; then exit; fi
    mkdir -p /var/run
    [ -e /var/run/docker.sock ] || [ -e /var/run/docker-host.sock ] || ln -sf "$0/run/docker.sock" /var/run/docker.sock
    if command -v docker >/dev/null; then exit; fi
    mkdir -p /usr/local/bin /usr/local/lib/docker/cli-plugins
    for name in bin/docker lib/docker/cli-plugins/docker-compose lib/docker/cli-plugins/docker-buildx; do
      ln -sf "$0/docker" /usr/local/$name
    done' $SHARED || echo "Warning: docker could not be added to the dev container."
}

# Gives the dev container's user the template's registry logins and proxy. ~/.docker may be on a volume, so it becomes
# a link to a directory that is not.
provide_docker_config() {
  [ -e $CLI_CONFIGS/template.json ] || return 0
  docker exec --interactive --user "$user" "$container" sh -ec '
    directory=$0/$(id -u)
    mkdir -p -m 700 "$directory"
    [ -e "$directory/config.json" ] || cat >"$directory/config.json"
    [ -e ~/.docker ] || ln -sfn "$directory" ~/.docker 2>/dev/null || true
    [ ~/.docker -ef "$directory" ] ||
      echo "To use the registry logins and proxy of the template in the dev container, set DOCKER_CONFIG=$directory."
    ' $CLI_CONFIGS <$CLI_CONFIGS/template.json || echo "Warning: docker in the dev container has no registry logins."
}

# Runs after each start of the dev container, before its lifecycle commands. $RESULT describes the container.
connect_container() {
  [ ! -p $PORT_EVENTS ] || echo 1<>$PORT_EVENTS
  provide_docker
  provide_docker_config
}
