/** A Debian 13 guest with systemd, cgroup v2, AppArmor and nftables. It is emulated, so it needs no KVM. */
import profile from "../../../deploy/runner/knot-runner.apparmor" with { type: "text" };
import { RUNNER_IMAGE } from "../../../src/model/templates/mod.ts";
import { type EngineName, openEngine } from "../../../src/runtime/drivers/mod.ts";
import { gatewayRoot } from "../egress/lab.ts";
import { ADDRESSES } from "../egress/outside.ts";
import { programRoot } from "../engines/postgres_image.ts";
import { startEngine, TEST_IMAGE } from "../engines/real_engine.ts";
import { FatalCheckError, freePorts, until } from "../mod.ts";
import { runShell } from "../run_shell.ts";
import { debianRoot, importRunnerBase } from "./debian_root.ts";
import { type Files, writeFiles } from "./forge.ts";

/** Emulation is about twenty times slower than this machine. */
export const GUEST_TIMEOUT_MS = 30 * 60_000;
/** The runner's image in both engines. It also holds the repository `/opt/sample` and the test image as `/opt/box.tar`. */
export const PREBUILT_RUNNER = "localhost/prebuilt-runner:latest";
/** The gateway's image in both engines. */
export const PREBUILT_GATEWAY = "localhost/prebuilt-gateway:latest";

const PACKAGES =
  `linux-image-cloud-amd64 tiny-initramfs systemd-sysv udev dbus apparmor docker.io docker-cli podman crun
  netavark aardvark-dns catatonit nftables iptables iproute2 procps`.split(/\s+/);

const GUEST_FILES: Files = {
  "etc/apparmor.d/knot-runner": profile,
  "etc/hosts": "127.0.0.1 localhost\n",
  "etc/resolv.conf": "nameserver 127.0.0.1\n",
  "etc/systemd/system/docker.socket.d/tcp.conf": "[Socket]\nListenStream=2375\n",
  "etc/systemd/system/lab.service": `[Unit]\nAfter=docker.service
[Service]\nExecStart=/lab/start\nExecStopPost=echo LAB FAILED\nDelegate=yes\nStandardOutput=tty\nTTYPath=/dev/ttyS0
[Install]\nWantedBy=multi-user.target\n`,
  "lab/outside/www/index.html": "reached\n",
  // The guest also stands in for outside hosts, with a resolver and a web server.
  // Moving the runner's files into an almost empty layer avoids hashing 700 MB under emulation.
  "lab/start": `#!/bin/sh -e
    ip address add 10.0.2.15/24 dev eth0; ip link set eth0 up
    iptables -P FORWARD ACCEPT # Docker's DROP policy would also block Podman's networks.
    for engine in docker podman; do
      $engine import /lab/$engine/opt/box.tar ${TEST_IMAGE}
      tar -C /lab -c start | $engine import - ${PREBUILT_RUNNER}
      layer=$($engine image inspect -f '{{.GraphDriver.Data.UpperDir}}' ${PREBUILT_RUNNER})
      mv /lab/$engine/* /lab/$engine/.knot-runner "$layer"
      tar -C /etc -c hosts | $engine import - ${PREBUILT_GATEWAY}
      mv /lab/$engine-gateway/* "$($engine image inspect -f '{{.GraphDriver.Data.UpperDir}}' ${PREBUILT_GATEWAY})"
    done
    for address in ${ADDRESSES.shared} ${ADDRESSES.lan}; do ip address add $address/32 dev lo; done
    chroot /lab/outside dnsmasq -R -z -a 127.0.0.1 -u root -x /tmp/pid --address=/test/${ADDRESSES.shared} --local=/#/
    chroot /lab/outside /busybox httpd -h /www
    echo LAB READY
    exec podman system service --time=0 tcp://0.0.0.0:2376`,
};

/** Boots a guest that can open no connections, and returns the addresses of its engines on this machine's loopback. */
export async function startVirtualMachine(
  stack: AsyncDisposableStack,
  repository: Files,
): Promise<Record<EngineName, string>> {
  const directory = await Deno.makeTempDir({ prefix: "knot-vm-" });
  stack.defer(() => Deno.remove(directory, { recursive: true }));
  await buildDisk(directory, repository);
  const [docker, podman] = freePorts(2);
  // Without address randomization, QEMU can reuse the code that it has translated.
  const kernelOptions = "root=/dev/nvme0n1 rw rootwait console=ttyS0 quiet mitigations=off norandmaps net.ifnames=0 " +
    "systemd.default_timeout_start_sec=900";
  // With -icount, a busy guest's clock follows its instructions, so its timeouts do not depend on this machine's load.
  const options =
    `-accel tcg,tb-size=512 -icount shift=1 -smp 1 -m 2048 -cpu Westmere -nodefaults -display none -kernel vmlinuz
    -drive file=disk.img,format=raw,if=none,id=disk,cache=unsafe -device nvme,drive=disk,serial=1
    -device virtio-rng-pci -serial file:console.log
    -nic user,model=virtio-net-pci,restrict=on,hostfwd=tcp:127.0.0.1:${docker}-:2375,hostfwd=tcp:127.0.0.1:${podman}-:2376`;
  stack.use(
    new Deno.Command("qemu-system-x86_64", {
      args: [...options.split(/\s+/), "-append", kernelOptions],
      cwd: directory,
    }).spawn(),
  );
  await until("the guest has booted", GUEST_TIMEOUT_MS, async () => {
    const output = await Deno.readTextFile(`${directory}/console.log`);
    if (/LAB FAILED|Kernel panic/.test(output)) throw new FatalCheckError(output);
    return output.includes("LAB READY");
  });
  return { docker: `tcp://127.0.0.1:${docker}`, podman: `tcp://127.0.0.1:${podman}` };
}

async function buildDisk(directory: string, repository: Files): Promise<void> {
  await using builder = await startEngine("docker");
  using engine = openEngine(builder);
  await importRunnerBase(builder);
  await engine.pull(RUNNER_IMAGE, {});
  await runShell('cp -a "$1" "$2/root"', await debianRoot("vm", PACKAGES), directory);
  await programRoot(`${directory}/box`, []);
  await writeFiles(`${directory}/root`, GUEST_FILES);
  await writeFiles(`${directory}/root/lab/docker/opt/sample`, repository);
  await runShell(
    `cd "$1"; export DOCKER_HOST=$2; runner=root/lab/docker
    docker export "$(docker create ${RUNNER_IMAGE} true)" | tar -x --numeric-owner --xattrs --xattrs-include='*' -C $runner
    tar -C box -cf $runner/opt/box.tar .
    (cd $runner/opt/sample; git init -q; git add .; git -c user.name=a -c user.email=a commit -qm first)
    cp -al $runner root/lab/podman
    cp -a "$3/." box/bin/busybox root/lab/outside
    for engine in docker podman; do cp -al root/lab/outside root/lab/$engine-gateway; done
    chroot root sh -ec 'systemctl enable lab; systemd-machine-id-setup
      systemctl mask getty.target timers.target ldconfig podman.service podman-auto-update podman-restart \\
        podman-clean-transient netavark-dhcp-proxy'
    cp root/boot/vmlinuz-* vmlinuz
    mke2fs -q -t ext4 -O ^has_journal -d root disk.img 6G`,
    directory,
    builder.host,
    await gatewayRoot(),
  );
}
