# Sourced by nomad.sh and kubernetes.sh. Runs the calling script again as process 1 of its own network (no route out),
# process, mount and cgroup namespaces. Everything ends when standard input ends, or on SIGTERM or SIGINT. Needs root.
#
# Never start a scheduler outside this sandbox: Nomad probes cloud metadata addresses, and the kubelet changes sysctls.
# shellcheck shell=bash disable=SC2013,SC2034 # Cgroup names are words, and the callers read the variables.
set -eu
mkdir -p "${1:?Usage: pass an empty directory}"
D=$(realpath "$1")
DEPLOY=$(realpath "$(dirname "$0")/../../../deploy")
IMAGE=localhost/knot-test:1 # Not "latest": both schedulers would pull that.
PAUSE=localhost/pause:1

if [ $$ != 1 ]; then
  [ -z "$(ls -A "$D")" ] || { echo "$D is not empty" >&2; exit 1; }
  [ -d /sys/fs/cgroup/memory ] || { echo "Written for cgroup v1 only" >&2; exit 1; }
  groups=() # Children of the caller's own, so its limits still hold and two sandboxes never meet.
  while IFS=: read -r _ kind path; do
    kind=${kind#name=}
    parent=/sys/fs/cgroup/${kind:-unified}${path%/}
    [ -d "$parent" ] || continue
    mkdir "$parent/knot-test-$$"
    groups+=("$parent/knot-test-$$")
    if [ "$kind" = cpuset ]; then for f in cpus mems; do cat "$parent/cpuset.$f" >"${groups[-1]}/cpuset.$f"; done; fi
  done </proc/self/cgroup
  (
    for group in "${groups[@]}"; do echo $BASHPID >"$group/cgroup.procs"; done
    exec env -i PATH="$PATH" HOME="$D" \
      unshare --net --pid --mount --uts --ipc --cgroup --fork --kill-child --mount-proc bash "$0" "$D"
  ) <&0 &
  sandbox=$!
  printf '#!/bin/sh\nexec nsenter --net=/proc/%s/ns/net "$@"\n' $sandbox >"$D/enter"
  chmod +x "$D/enter"
  trap 'kill -KILL $sandbox' TERM INT HUP
  code=0
  wait $sandbox || code=$?
  rm -f "$D/enter"
  for _ in $(seq 100); do
    find "${groups[@]}" -depth -type d -delete 2>/dev/null || true
    [ -n "$(ls -d "${groups[@]}" 2>/dev/null)" ] || break
    sleep 0.1
  done
  exit $code
fi

[ -z "$(ip route show table all)" ] || { echo "Not in a network of its own" >&2; exit 1; }
cd "$D"
ip link set lo up
ip link add host0 type bridge
ip address add 10.99.0.1/32 dev host0
ip link set host0 up
hostname node1
for directory in /run /var/lib /var/log; do mount -t tmpfs tmpfs $directory; done
mkdir etc etc.work # What is written to /etc stays in the directory.
mount -t overlay overlay -o "lowerdir=/etc,upperdir=$D/etc,workdir=$D/etc.work" /etc
rm -f /etc/resolv.conf /etc/hosts
echo "nameserver 10.99.0.1" >/etc/resolv.conf
printf '127.0.0.1 localhost\n10.99.0.1 node1\n' >/etc/hosts
umount -R /sys/fs/cgroup
mount -t sysfs sysfs /sys
mount -t tmpfs tmpfs /sys/fs/cgroup
for kind in $(cut -d: -f2 /proc/self/cgroup); do
  mkdir "/sys/fs/cgroup/${kind#name=}"
  mount -t cgroup -o "${kind/name=/none,name=}" cgroup "/sys/fs/cgroup/${kind#name=}"
done
mount --make-rshared / # Among this sandbox's own mounts only: unshare has cut them off.

# start NAME COMMAND...: in the background, with NAME.log.
start() { "${@:2}" >"$1.log" 2>&1 </dev/null & }

# await COMMAND...: until it succeeds, two minutes at most.
await() {
  local end=$((SECONDS + 120))
  until "$@" >await.log 2>&1 </dev/null; do
    [ $SECONDS -lt $end ] || { echo "Timed out waiting for $1: see the logs in $D" >&2; exit 1; }
    sleep 0.3
  done
}

ready() { echo "ready after $SECONDS s"; cat >/dev/null; }

# images.tar: one busybox image under both names, for `docker load` and `ctr images import`.
mkdir -p image/root/{bin,etc,root,tmp}
chmod 1777 image/root/tmp
cp /bin/busybox image/root/bin/
for name in $(busybox --list); do [ "$name" = busybox ] || ln -s busybox "image/root/bin/$name"; done
# glibc, which the browser editor needs.
cp -L --parents /lib/*-linux-gnu/lib{c.so.6,m.so.6,dl.so.2,rt.so.1,pthread.so.0,util.so.1,resolv.so.2} \
  "$(ldd /bin/sh | grep -o '/[^ ]*ld-linux[^ ]*')" image/root
echo root:x:0:0::/root:/bin/sh >image/root/etc/passwd
tar -C image/root -cf image/layer.tar .
cat >image/config.json <<END
{"architecture": "$(uname -m | sed 's/x86_64/amd64/; s/aarch64/arm64/')", "os": "linux",
 "config": {"Env": ["PATH=/bin"], "Cmd": ["sh", "-c", "trap exit TERM; sleep 2147483647 & wait"]},
 "rootfs": {"type": "layers", "diff_ids": ["sha256:$(sha256sum <image/layer.tar | cut -c-64)"]}}
END
# A variant with GNU tar, which restores more metadata, and an sh and setsid that do not prefer BusyBox's built-in tar.
mkdir -p image/gnu/bin
cp -L /bin/sh /usr/bin/setsid /bin/tar image/gnu/bin
ldd /bin/tar | grep -o '/[^ ]*' | xargs cp -L --parents -t image/gnu
tar -C image/gnu -cf image/gnu.tar .
jq ".rootfs.diff_ids += [\"sha256:$(sha256sum <image/gnu.tar | cut -c-64)\"]" image/config.json >image/gnu.json
cat >image/manifest.json <<END
[{"Config": "config.json", "RepoTags": ["$IMAGE", "$PAUSE"], "Layers": ["layer.tar"]},
 {"Config": "gnu.json", "RepoTags": ["$IMAGE-gnu"], "Layers": ["layer.tar", "gnu.tar"]}]
END
tar -C image -cf images.tar manifest.json config.json layer.tar gnu.json gnu.tar
