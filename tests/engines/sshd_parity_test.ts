import assert from "node:assert/strict";
import { HardwareKey } from "../support/engines/hardware_key.ts";
import {
  createSshSpace,
  importImage,
  type SshFixture,
  startSshFixture,
  untilState,
} from "../support/engines/ssh_fixture.ts";
import { DEADLINE_MS } from "../support/engines/ssh_client.ts";
import { freePorts, until } from "../support/mod.ts";
import { compareWithSshd, signalCommand } from "./ssh/parity.ts";

/** SSH ends in the CLI for the first, and on a server for the second. */
const HOSTS = ["knot.dev", "listener"];
/** Like most development images, it names a user and extends the PATH. */
const JOB = `user: root
environment: ["PATH=/opt/tools:/usr/sbin:/bin"]
ulimits: { nofile: { soft: 1000, hard: 5000 } }`;

Deno.test("SSH behaves like sshd", async (t) => {
  await using fixture = await startSshFixture("docker", "udp");
  const { engine, entry, machine, sshPorts } = fixture;
  await machine.run("knot ssh-config update --yes"); // Before the space exists.
  await createSshSpace(entry, "dev", await importImage(engine, "sshd"), JOB);
  await machine.addHost("listener", { user: "dev", port: sshPorts.entry });

  await t.step(
    "a login waits for the start script despite ServerAliveInterval, and proceeds if that fails",
    async () => {
      await entry.update("/api/templates/dev", { on_start_script: "sleep 8; echo ready >/tmp/setup; exit 1" });
      for (
        const { stdout, stderr } of await Promise.all(
          HOSTS.map((host) => machine.attempt(`ssh -o ServerAliveInterval=2 ${host} cat /tmp/setup`)),
        )
      ) {
        assert.equal(stdout, "ready\n", stderr);
        assert.match(stderr, /setup of space "dev" failed/);
      }
      await entry.update("/api/templates/dev", { on_start_script: "" });
      await machine.run("knot spaces setup dev --retry");
    },
  );

  await t.step("an editor's login is accepted while the setup runs, and its command waits", async () => {
    await entry.update("/api/templates/dev", {
      on_start_script: "until [ -e /tmp/go ]; do sleep 0.2; done; touch /tmp/done",
    });
    await machine.run("knot spaces stop dev");
    await Promise.all(HOSTS.map(async (host) => {
      // Zed starts a master like this one, and gives up unless it has logged in after 17 seconds.
      await machine.run(`ssh -o ConnectTimeout=10 -f -N -M -S ${host}.master ${host} >/dev/null 2>&1`);
      await using interrupted = machine.start(`ssh -tt -v -S ${host}.master ${host} touch /tmp/interrupted`);
      await interrupted.waitForOutput(/master session id/);
      await interrupted.type("\x03");
      assert.equal((await interrupted.finished).code, 130);
    }));
    const commands = HOSTS.map((host) =>
      machine.run(`ssh -S ${host}.master ${host} 'ls /tmp/done /tmp/interrupted; true'`)
    );
    await untilState(entry, "dev", "running");
    await machine.run(`docker -H ${engine.host} exec $(docker -H ${engine.host} ps -q) touch /tmp/go`);
    assert.deepEqual(await Promise.all(commands), ["/tmp/done", "/tmp/done"]);
    for (const host of HOSTS) await machine.run(`ssh -S ${host}.master -O exit ${host}`);
    await entry.update("/api/templates/dev", { on_start_script: "" });
  });

  await t.step("a login after the last logout gets the account's new groups", async () => {
    for (const [index, host] of HOSTS.entries()) {
      await machine.run(`ssh ${host} 'echo new${index}:x:70${index}:root >>/etc/group'`);
      // The end of the previous session may still be on its way.
      await until("the group applies", DEADLINE_MS, async () => {
        return (await machine.run(`ssh ${host} id -G`)).split(" ").includes(`70${index}`);
      });
    }
  });

  await t.step("commands get the container's soft limit on open files, although the agent raises its own", async () => {
    // A race in runc gives about one exec in 150 the hard limit (opencontainers/runc#4195). Another agent is then tried.
    const script = `ssh knot.dev '[ $(ulimit -n) = 1000 ] && echo soft || kill -KILL $PPID'`;
    let output = "";
    for (let tries = 0; tries < 4 && output === ""; tries++) output = (await machine.attempt(script)).stdout;
    assert.equal(output, "soft\n");
  });

  await addSshd(fixture);
  await compareWithSshd(t, machine, HOSTS, freePorts(HOSTS.length + 1));

  await t.step("a signal request reaches the command", async () => {
    for (const proxy of ["knot forward ssh dev", "knot forward ssh --resumable dev"]) {
      assert.equal(await signalCommand(machine, proxy), "SIGUSR1");
    }
  });

  await t.step("OpenSSH 10 negotiates ML-KEM, also when it exchanges keys again", async () => {
    const program = await machine.run(
      `for ssh in $(which -a ssh); do $ssh -Q kex | grep -q mlkem && echo $ssh && exit; done
      echo "No ssh on the PATH has ML-KEM"; exit 1`,
    );
    const ssh = `${program} -F .ssh/config -i .ssh/id_ed25519`;
    for (const host of HOSTS) {
      const { stdout, stderr } = await machine.attempt(
        `${ssh} -v -o RekeyLimit=1M ${host} head -c 5000000 /dev/zero | wc -c`,
      );
      assert.equal(stdout, "5000000\n", stderr);
      assert.match(stderr, /(kex: algorithm: mlkem768x25519-sha256[^]*){2}/);
    }
  });

  await t.step("hardware keys authenticate only with a valid signature and a touch", async () => {
    for (const curve of ["ed25519", "ecdsa"] as const) {
      using key = new HardwareKey(curve, `${machine.home}/${curve}.agent`);
      await machine.run(`echo ${key.publicKey} >sk.pub; knot ssh-config update --key sk.pub
        ssh listener 'cat >>.ssh/authorized_keys' <sk.pub`);
      const options = `-o IdentityAgent=${curve}.agent -i sk.pub -o PubkeyAcceptedAlgorithms=-ssh-ed25519`;
      for (key.behavior of ["touched", "untouched", "wrong"] as const) {
        for (const host of ["sshd", ...HOSTS]) {
          const { code, stderr } = await machine.attempt(`ssh ${options} ${host} true`);
          assert.equal(code, key.behavior === "touched" ? 0 : 255, `${curve} ${key.behavior} ${host}: ${stderr}`);
        }
      }
    }
  });

  await t.step("a new connection takes over the remote forward of a frozen one", async () => {
    await Promise.all(
      freePorts(HOSTS.length).map(async (port, index) => {
        const ssh = `ssh -o ExitOnForwardFailure=yes -R ${port}:localhost:${port} ${HOSTS[index]}`;
        await using frozen = machine.start(`echo $$; exec ${ssh} 'echo in; cat'`);
        Deno.kill(Number((await frozen.waitForOutput(/(\d+)\nin/))[1]), "SIGSTOP");
        await machine.run(`${ssh} true`);
      }),
    );
  });

  await t.step("a remote forward replaces a stale Unix socket, but no other file", async () => {
    const forward = (path: string) => `ssh -o ExitOnForwardFailure=yes -R ${path}:localhost:1 listener`;
    // A hard link outlives the listener, as its socket would a stop of the space.
    await machine.run(`${forward("/tmp/first")} 'ln /tmp/first /tmp/stale; touch /tmp/file'
      ssh listener 'while [ -e /tmp/first ]; do sleep 0.1; done'; ${forward("/tmp/stale")} true`);
    assert.equal((await machine.attempt(`${forward("/tmp/file")} true`)).code, 255);
  });

  await t.step("a locale that the image lacks is ignored in every category", async () => {
    const variables = "LANG=de_DE.UTF-8 LC_TIME=de_DE.UTF-8 LC_PAPER=C";
    const output = await machine.run(`ssh -o 'SetEnv ${variables}' listener 'env | grep -E "LANG|LC_" | sort'`);
    assert.equal(output, "LANG=C.UTF-8\nLC_PAPER=C");
  });

  await t.step("logins are audited with their key and address", async () => {
    const [, fingerprint] = (await machine.run("ssh-keygen -lf .ssh/id_ed25519")).split(" ");
    const log = await machine.run("knot audit --json");
    assert.ok(log.includes(`Logged in to space dev from 127.0.0.1 with key ${fingerprint}`), log);
    for (const verifier of ["cli", "server"]) assert.match(log, new RegExp(`"verified_by": ?"${verifier}"`));
  });
});

/** Adds the host `sshd`, which runs OpenSSH's server in the space for each connection. */
async function addSshd({ engine, machine }: SshFixture): Promise<void> {
  const docker = `docker -H ${engine.host}`, container = await machine.run(`${docker} ps -q`);
  await machine.run(`ssh-keygen -q -t ed25519 -N '' -f host; echo "sshd $(cat host.pub)" >sshd_key
    ssh listener 'umask 077; mkdir -p .ssh; cat >.ssh/host' <host; ssh listener 'cat >.ssh/authorized_keys' <.ssh/id_ed25519.pub
    printf '%s\\n' 'Host sshd' 'User root' "UserKnownHostsFile $PWD/sshd_key" \\
      'ProxyCommand ${docker} exec -i ${container} /usr/sbin/sshd -i -h /root/.ssh/host' >>.ssh/config`);
}
