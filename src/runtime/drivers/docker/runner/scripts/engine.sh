#!/bin/bash -e
# The runner's main process. Checks the host, creates the user namespace, and runs Docker in it.
# shellcheck source=library.sh
. /opt/knot/library.sh
# shellcheck source=files.sh
. /opt/knot/files.sh

# The space cannot reach outside hosts in these subnets. The defaults of RootlessKit and Docker (10.0.2.0/24,
# 172.16.0.0/12 and 192.168.0.0/16) are common in company networks, so these are link-local (RFC 3927) or reserved
# for benchmarks (RFC 2544). They avoid the parts of those ranges that cloud services and VPN clients use.
UPLINK_SUBNET=169.254.213.0/24
BRIDGE_ADDRESS=198.19.63.1/24
NETWORK_POOL=198.19.64.0/18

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

export XDG_RUNTIME_DIR=$ROOTLESS
if [ "$1" != namespaced ]; then
  check_host
  rm -rf $ROOTLESS
  mkdir $ROOTLESS
  exec rootlesskit --state-dir=$ROOTLESS/rootlesskit --net=slirp4netns --cidr=$UPLINK_SUBNET --mtu=65520 \
    --disable-host-loopback --port-driver=builtin --copy-up=/etc --copy-up=/run "$0" namespaced
fi

rm -rf /run/docker* /run/containerd /run/xtables.lock
prepare_volumes
# The user controls the files in the home directory, and needs a running space to repair them.
adopt_home || echo "knot: Cannot copy the previous home directory from /var/lib/engine-volumes. The next start retries" >&2
prepare_home || echo "knot: Cannot create .ssh, .docker and .gitconfig in /home/dev" >&2
configure_docker_cli || echo "knot: Cannot write the template's registry logins and proxy settings" >&2
[ -z "$KNOT_RUNNER_CA" ] || trust_certificates
mkfifo -m 666 $PORT_EVENTS
(/opt/knot/ports.sh &)

set -- /usr/bin/env HOME=$ROOTLESS PATH=/opt/knot/bin:$PATH dockerd --group=dev --log-level=error \
  --host=unix:///run/docker.sock --host=unix://$SHARED/run/docker.sock \
  --add-runtime=knot=/opt/knot/runc.sh --default-runtime=knot --log-driver=local \
  --data-root=/var/lib/engine/docker --exec-root=/run/docker --pidfile=/run/docker.pid \
  --bip=$BRIDGE_ADDRESS --default-address-pool=base=$NETWORK_POOL,size=24 \
  ${KNOT_RUNNER_MIRROR:+"--registry-mirror=$KNOT_RUNNER_MIRROR"}
# Docker gets the job's variables for their proxy settings.
unwrap_environment
# Each container makes containerd log several lines, some of them about the cgroups that a space never has.
exec_with_entries "$@" 2> >(trap '' TERM && exec /usr/bin/grep --line-buffered -vE 'level=info|msg="(loading|failed to .*) cgroup' >&2)
