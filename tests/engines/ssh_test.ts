import assert from "node:assert/strict";
import { fromConn } from "../../src/channels/mod.ts";
import { ADMIN, until } from "../support/mod.ts";
import { assertRoundTrip, LiveSession } from "../support/engines/live_session.ts";
import { DEADLINE_MS, Workstation } from "../support/engines/ssh_client.ts";
import { assertEchoes, SSH_FEATURES } from "./ssh/features.ts";
import {
  createSshSpace,
  ECHO_PORT,
  importImage,
  restartServer,
  type SshFixture,
  startSshFixture,
  untilState,
} from "../support/engines/ssh_fixture.ts";
import { UPSTREAM_REQUESTS } from "./ssh/upstream.ts";

Deno.test("OpenSSH reaches Docker through a second server's listener", async (t) => {
  await using fixture = await startSshFixture("docker", "udp");
  const { entry, machine, sshPorts } = fixture;
  await createSpaces(fixture);
  await machine.addHost("dev", { user: "dev", port: sshPorts.entry });
  await machine.addHost("box", { user: "admin--box", port: sshPorts.entry });
  await t.step("a connection starts a stopped space", () => assertWakes(machine, ["dev", "box"]));
  await using idle = await startIdleSpaces(fixture); // Their minute passes during the other steps.
  for (const [title, run] of Object.entries(SSH_FEATURES)) await t.step(title, () => run(machine, "dev"));
  for (const [title, run] of Object.entries(UPSTREAM_REQUESTS)) await t.step(title, () => run(entry));
  await t.step("RSA and ECDSA keys authenticate", async () => {
    await machine.run(`for type in rsa ecdsa; do
      ssh-keygen -q -t $type -N '' -f $type; knot ssh-config update --key $type.pub
      ssh -i $type -o PubkeyAcceptedAlgorithms=-ssh-ed25519 box true
    done`);
  });
  await t.step("a stalled reader neither buffers output nor blocks other channels", () => assertBackpressure(fixture));
  await t.step("removing a share, key or user closes connections on both servers", () => assertRevocation(fixture));
  await t.step(
    "output and CPU use prevent an idle stop, but keepalives and a clock do not",
    () => idle.assertOnlyQuietStops(),
  );
  assert.match(await entry.get("/metrics"), /^knot_ssh_channels_total\{type="sftp"\} [1-9]/m);
  await t.step("a shutdown of the host hangs up exec commands, and their clients are told", async () => {
    const host = fixture.cluster.servers[1];
    const script = `'trap "touch hung_up$0; exit" HUP; echo started; sleep 600 & wait'`;
    await using plain = machine.start(`knot spaces exec dev sh -c ${script} 1`);
    await using interactive = machine.start(`knot spaces exec -t dev sh -c ${script} 2`);
    for (const client of [plain, interactive]) await client.waitForOutput(/started/);
    await host.stop();
    for (const client of [plain, interactive]) {
      await client.waitForOutput(/"sh" in space "dev"[^]*may still be running/);
    }
    await host.spawn([]);
    await host.ready();
    await until(
      "both commands were hung up",
      DEADLINE_MS,
      () => machine.run("knot spaces exec dev ls hung_up1 hung_up2"),
    );
  });
  await t.step("a connection to the listener survives a crash of the space's host", async () => {
    await using session = await LiveSession.open(machine, "box", { echoPort: ECHO_PORT });
    await session.survive(() => restartServer(fixture.cluster.servers[1]));
  });
});

Deno.test("OpenSSH reaches Podman through the ProxyCommand and the WebSocket transport", async (t) => {
  await using fixture = await startSshFixture("podman", "wss");
  const { machine, cluster: { servers } } = fixture;
  await createSpaces(fixture);
  await t.step("a connection starts a stopped space", () => assertWakes(machine, ["knot.dev", "knot.box"]));
  for (const [title, run] of Object.entries(SSH_FEATURES)) await t.step(title, () => run(machine, "knot.dev"));

  await t.step("knot forward explains an unknown space and a closed port", async () => {
    assert.match((await machine.attempt("knot forward ssh nope")).stderr, /Cannot connect to space "nope": .*space/);
    await using forward = machine.start("knot forward port 0 box 7999");
    using _conn = await Deno.connect({ port: Number((await forward.waitForOutput(/:(\d+) to/))[1]) });
    await forward.waitForOutput(/localhost:7999.*refused/);
  });

  await t.step("SSH and knot forward port survive a crash of each server", async () => {
    await using session = await LiveSession.open(machine, "knot.box", { echoPort: ECHO_PORT });
    await using forward = machine.start(`knot forward port 0 box ${ECHO_PORT}`);
    const port = Number((await forward.waitForOutput(/:(\d+) to/))[1]);
    const forwarded = fromConn(await Deno.connect({ port }));
    await assertRoundTrip(forwarded);
    for (const server of servers) await session.survive(() => restartServer(server));
    await session.shell.waitForOutput(/knot: Reconnected to space "box"/);
    await assertRoundTrip(forwarded);
    forwarded.reset();
    await assertEchoes(await Deno.connect({ port }));
  });

  await t.step("ssh-config rejects a private key, and remove restores a symlinked file", async () => {
    assert.match(
      (await machine.attempt("knot ssh-config update --key .ssh/id_ed25519")).stderr,
      /not an OpenSSH public key/,
    );
    const rest = await machine.run(`echo 'User me' >>.ssh/config; mv .ssh/config real; ln -s ../real .ssh/config
      knot ssh-config remove >&2; test -L .ssh/config; cat real`);
    assert.equal(rest, "User me");
  });
});

async function createSpaces({ engine, entry, machine }: SshFixture): Promise<void> {
  await createSshSpace(entry, "box");
  await createSshSpace(entry, "dev", await importImage(engine, "glibc"));
  assert.match(await machine.run("knot ssh-config update --yes"), /Added .*id_ed25519\.pub[^]*ssh knot\.dev/);
}

async function assertWakes(machine: Workstation, hosts: readonly string[]): Promise<void> {
  for (const { stdout, stderr } of await Promise.all(hosts.map((host) => machine.attempt(`ssh ${host} echo awake`)))) {
    assert.equal(stdout, "awake\n", stderr);
    assert.match(stderr, /Starting space/);
  }
}

async function assertBackpressure({ machine }: SshFixture): Promise<void> {
  await using stalled = machine.start("ssh -M -S master box 'echo pid $$ >&2; exec yes' | sleep 1000");
  const [, pid] = await stalled.waitForOutput(/pid (\d+)\n/);
  let before = 0;
  await until("the writer blocks", DEADLINE_MS, async () => {
    const written = Number(/wchar: (\d+)/.exec(await machine.run(`ssh -S master box cat /proc/${pid}/io`))?.[1]);
    return written > 2_000_000 && before === (before = written);
  });
  assert.ok(before < 32_000_000, `${before} bytes are buffered`);
}

async function assertRevocation({ entry, host, sshPorts }: SshFixture): Promise<void> {
  const { email, password } = { ...ADMIN, email: "bob@example.com" };
  const { role_id } = await entry.get("/api/roles/Developer");
  const { user_id } = await entry.create("/api/users", { username: "bob", email, password, roles: [role_id] });
  await using bob = await Workstation.create(await entry.signIn(email, password));
  const share = (method: string) =>
    entry.request(method, `/api/spaces/box/share?user_id=${user_id}`, { shares: [user_id] });
  await bob.run("knot ssh-config update --yes");
  await bob.addHost("direct", { user: "box", port: sshPorts.host });
  assert.match((await bob.attempt("ssh direct true")).stderr, /Permission denied/);
  for (
    const revoke of [
      () => share("DELETE"),
      () => host.update("/api/users/bob", { ssh_public_key: "" }),
      () => entry.remove("/api/users/bob"),
    ]
  ) {
    assert.equal((await share("POST")).status, 200);
    await bob.run("knot ssh-config update --yes");
    await until("the host knows the key", DEADLINE_MS, () => bob.run("ssh direct true"));
    await using direct = bob.start("ssh direct 'echo in; cat'");
    await using tunneled = bob.start("ssh knot.admin--box 'echo in; cat'");
    await Promise.all([direct.waitForOutput(/^in$/m), tunneled.waitForOutput(/^in$/m)]);
    await revoke();
    for (const { finished } of [direct, tunneled]) {
      assert.match((await finished).stderr, /access to this space has ended/);
    }
  }
}

/** Opens two busy sessions and then an idle one, each in a space with a one-minute idle timeout. */
async function startIdleSpaces({ entry, machine }: SshFixture) {
  await using stack = new AsyncDisposableStack();
  const open = async (name: string, command: string) => {
    await createSshSpace(entry, name);
    await entry.update(`/api/templates/${name}`, { idle_timeout_minutes: 1 });
    const session = stack.use(
      machine.start(`ssh -tt -o ServerAliveInterval=5 -o ServerAliveCountMax=20 -l ${name} box 'echo in; ${command}'`),
    );
    await session.waitForOutput(/^in/m);
    return session;
  };
  await open("active", "while sleep 5; do date; done");
  await open("building", "while sleep 2; do dd if=/dev/urandom of=/dev/null bs=1M count=150 2>/dev/null; done");
  const quiet = await open("quiet", String.raw`while sleep 1; do printf "\r%s" $(date +%T); done`);
  const busy = quiet.finished
    .then(() => Promise.all(["active", "building"].map((name) => entry.get(`/api/spaces/${name}`))));
  busy.catch(() => {}); // Awaited in a later step.
  return Object.assign(stack.move(), {
    async assertOnlyQuietStops(): Promise<void> {
      assert.match((await quiet.finished).stderr, /is idle and will stop[^]*was stopped/);
      await untilState(entry, "quiet", "stopped");
      assert.match((await entry.get("/api/spaces/quiet")).reason, /1 minute without/);
      for (const { name, state, idle_stop_at } of await busy) {
        assert.deepEqual({ name, state, idle_stop_at }, { name, state: "running", idle_stop_at: null });
      }
    },
  });
}
