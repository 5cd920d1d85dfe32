#!/bin/bash -e
# The runner's main process. Checks the host, creates the user namespace, and runs Docker in it.
# shellcheck source=library.sh
. /opt/knot/library.sh

# The server shows the last log line as the reason for this exit code.
unsupported() {
  echo "this host cannot run dev containers: $1" >&2
  exit 78
}

check_host() {
  local error
  [ -w /dev/net/tun ] || unsupported "/dev/net/tun is not writable. Run \"chmod 666 /dev/net/tun\" on the host"
  ! grep -q '^NoNewPrivs:.1' /proc/self/status || unsupported "no-new-privileges is set in the job or the engine. Remove it"
  error=$(unshare -Urpfm --mount-proc true 2>&1) || case $error in
  *"Permission denied"* | *uid_map*)
    unsupported "AppArmor or SELinux denies user namespaces ($error). With AppArmor, use the knot-runner profile" ;;
  *"mount /proc"*) unsupported "parts of /proc are masked ($error). Run the engine directly on the host" ;;
  *) unsupported "user namespaces are disabled ($error). Check the sysctl user.max_user_namespaces" ;;
  esac
}

prepare_volumes() {
  # After a transfer, the previous owner's containers, images and build cache must not be readable.
  if [ "$(cat /var/lib/engine/owner 2>/dev/null)" != "$KNOT_RUNNER_OWNER" ]; then
    find /var/lib/engine -mindepth 1 -delete
    echo "$KNOT_RUNNER_OWNER" >/var/lib/engine/owner
  fi
  rm -rf $SHARED/run
  install -d -o dev -g dev /workspaces /var/lib/engine/state $SHARED/run
  mount --mkdir --bind /var/lib/engine/state $STATE
  # Unless its data root is a mount point, Docker mounts over it, which would put the volumes into the cache.
  mount --mkdir --bind /var/lib/engine/docker /var/lib/engine/docker
  mount --mkdir --bind /var/lib/engine-volumes /var/lib/engine/docker/volumes
  mount --mkdir --rbind /usr $SHARED/usr
  cp /opt/knot/docker.sh $SHARED/docker
  [ ! -e $STATE/target ] || touch $RESUMING
}

prepare_home() {
  # Many configurations mount these from the developer's machine, and fail if they are missing.
  install -d -o dev -g dev -m 700 /home/dev/.ssh /home/dev/.docker
  touch /home/dev/.gitconfig
  [ -e /home/dev/.docker/config.json ] || echo "$KNOT_RUNNER_DOCKER_CONFIG" >/home/dev/.docker/config.json
  chown dev: /home/dev/.gitconfig /home/dev/.docker/config.json
}

trust_certificates() {
  cat /etc/ssl/certs/ca-certificates.crt - <<<"$KNOT_RUNNER_CA" >$SHARED/ca.pem
  mount --bind $SHARED/ca.pem /etc/ssl/certs/ca-certificates.crt
}

export XDG_RUNTIME_DIR=$ROOTLESS
if [ "$1" != namespaced ]; then
  check_host
  rm -rf $ROOTLESS
  mkdir $ROOTLESS
  exec rootlesskit --state-dir=$ROOTLESS/rootlesskit --net=slirp4netns --mtu=65520 --disable-host-loopback \
    --port-driver=builtin --copy-up=/etc --copy-up=/run "$0" namespaced
fi

rm -rf /run/docker* /run/containerd /run/xtables.lock
prepare_volumes
prepare_home
[ -z "$KNOT_RUNNER_CA" ] || trust_certificates
unwrap_environment # For proxy settings.
exec env -- "${entries[@]}" HOME=$ROOTLESS PATH=$PATH dockerd --group=dev --log-level=error \
  --host=unix:///run/docker.sock --host=unix://$SHARED/run/docker.sock \
  --add-runtime=knot=/opt/knot/runc.sh --default-runtime=knot --log-driver=local \
  --data-root=/var/lib/engine/docker --exec-root=/run/docker --pidfile=/run/docker.pid \
  ${KNOT_RUNNER_MIRROR:+"--registry-mirror=$KNOT_RUNNER_MIRROR"}
