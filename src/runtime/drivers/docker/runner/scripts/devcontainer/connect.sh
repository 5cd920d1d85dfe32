# Connects the dev container to the space: its mounts, its Docker and its ports.
# shellcheck shell=bash disable=SC2016,SC2034,SC2086,SC2154 # See ../devcontainer.sh.

# Further options of "devcontainer up".
up_options=(--mount "type=bind,source=/.knot,target=/.knot" --mount "type=bind,source=$SHARED,target=$SHARED")

# Links the space's Docker into a container that brings none of its own.
provide_docker() {
  docker exec --user 0 "$container" sh -ec '
    chmod 666 "$0/run/docker.sock"
    if command -v dockerd >/dev/null; then exit; fi
    mkdir -p /var/run
    [ -e /var/run/docker.sock ] || [ -e /var/run/docker-host.sock ] || ln -sf "$0/run/docker.sock" /var/run/docker.sock
    if command -v docker >/dev/null; then exit; fi
    mkdir -p /usr/local/bin /usr/local/lib/docker/cli-plugins
    for name in bin/docker lib/docker/cli-plugins/docker-compose lib/docker/cli-plugins/docker-buildx; do
      ln -sf "$0/docker" /usr/local/$name
    done' $SHARED || echo "Warning: docker could not be added to the dev container."
}

# Runs after each start of the dev container, before its lifecycle commands. $RESULT describes the container.
connect_container() {
  provide_docker
}
