# The runner of dev container spaces: a rootless Docker and the reference Dev Container CLI.
# Each host builds this file once. knot copies its own scripts into the container at every start.
FROM docker.io/library/debian:13-slim

# The engine runs as ID 100000, which becomes root in its user namespace. IDs 1-65535 map to themselves, and the
# host's root stays unmapped. No program may be setuid, because the container's /proc is not masked.
RUN apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends \
      ca-certificates curl docker-buildx docker-cli docker-compose docker.io git git-lfs iproute2 iptables jq \
      less libcap2-bin nano nodejs openssh-client procps rootlesskit slirp4netns uidmap \
 && rm -rf /var/lib/apt/lists/* \
 && useradd --create-home --uid 1000 --shell /bin/bash dev \
 && groupadd --gid 100000 engine \
 && useradd --no-log-init --uid 100000 --gid 100000 engine \
 && echo engine:1:65535 | tee /etc/subuid >/etc/subgid \
 && find / -xdev -type f -perm /6000 -exec chmod a-s {} + \
 && setcap cap_setuid=ep /usr/bin/newuidmap \
 && setcap cap_setgid=ep /usr/bin/newgidmap \
 && install -d -o engine -g engine /workspaces /var/lib/engine /var/lib/engine-volumes /.knot-runner

ARG NPM_CONFIG_REGISTRY
RUN curl -fsSL -o /tmp/cli.tgz "${NPM_CONFIG_REGISTRY:-https://registry.npmjs.org}/@devcontainers/cli/-/cli-0.91.0.tgz" \
 && echo "d83e2291a799818ea8abfba634f0bb699f05a8df21376feefb07bb631844f41f /tmp/cli.tgz" | sha256sum --check \
 && mkdir /opt/devcontainer \
 && tar -xzf /tmp/cli.tgz -C /opt/devcontainer --strip-components=1 --no-same-owner \
 && ln -s /opt/devcontainer/devcontainer.js /usr/local/bin/devcontainer \
 && rm /tmp/cli.tgz
