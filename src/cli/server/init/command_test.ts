import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { Command } from "commander";
import { parse } from "smol-toml";
import { makeCertificates } from "../../../../tools/local_cluster/certificates.ts";
import { tempDirectory } from "../../../../tests/fakes/temp_directory.ts";
import { systemIo } from "../../io/system_io.ts";
import { fakeIo, runIn, type World } from "../../run_fixture.ts";
import { addInitOptions, applyInit, planInit, type SystemService } from "./mod.ts";

const KEY = "Zq3xV8mN1pLk7RtYw5BcD2fGh9JsA4eU";

function fixture(text?: string) {
  const directory = tempDirectory(), file = `${directory.path}/knot.toml`;
  if (text !== undefined) Deno.writeTextFileSync(file, text, { mode: 0o644 });
  const io = { cwd: directory.path, readFile: systemIo().readFile, nowMs: Date.now };
  return {
    ...directory,
    file,
    io,
    init: (line: string, world: World = {}) =>
      runIn(
        { io: { ...io, ...world.io }, admin: { hasData: () => Promise.resolve(false), ...world.admin } },
        ...`init --config ${file} ${line}`.trim().split(" "),
      ),
    text: () => Deno.readTextFileSync(file),
    server: () => JSON.parse(JSON.stringify(parse(Deno.readTextFileSync(file)))).server,
  };
}

/** Simulates a stopped server whose database has such secrets. */
function dataWith(counts: object): World {
  const secrets = [{ label: "variables", byKey: [0], plaintext: 0, unreadable: 0, lost: 0, ...counts }];
  const check = { rows: 1, counts: {}, setAsideCount: 0, problemCount: 0, problems: [], secrets };
  return {
    admin: { hasData: () => Promise.resolve(true), checkOffline: () => Promise.resolve({ faults: [], check }) },
  };
}

Deno.test("init writes a private file with new keys, prints neither, and changes nothing when repeated", async () => {
  using f = fixture();
  const line = "--zone eu --url https://a.test --acme-enabled --cluster-advertise-addr a.test:3100";
  const { code, stdout } = await f.init(line), { listen, encrypt, cluster, snapshots, backup } = f.server();
  assert.equal(code, 0);
  assert.equal(Deno.statSync(f.file).mode! & 0o777, 0o600);
  assert.deepEqual([listen, snapshots.dir, backup.dir], [
    ":443",
    `${f.path}/knot-data/snapshots`,
    `${f.path}/knot-data/backups`,
  ]);
  assert.notEqual(encrypt, cluster.key);
  for (const key of [encrypt, cluster.key]) assert.ok(key.length === 32 && !stdout.includes(key));
  assert.match(stdout, /knot server.*knot doctor.*knot cluster invite/s);
  const before = f.text();
  assert.match((await f.init(line)).stdout, /already has these settings/);
  assert.equal(f.text(), before);
});

Deno.test("init prepares a standalone server for a cluster, and keeps its settings and comments", async () => {
  const before = `# Ours.\n[server]\nurl = "https://a.test" # behind nginx\nencrypt = "${KEY}"\n`;
  using f = fixture(before);
  assert.equal((await f.init("--cluster-advertise-addr a.test:3100")).code, 0);
  assert.ok(f.text().startsWith(before));
  assert.deepEqual(Object.keys(f.server()), ["url", "encrypt", "cluster"]);
  assert.equal(Deno.statSync(f.file).mode! & 0o777, 0o640);
});

Deno.test("init rejects bad input with its cause, and leaves the file as it is", async () => {
  const before = `[server]\nzone = "au"\nsnapshots.dir = "/srv/s"\n`;
  using f = fixture(before);
  const cases = {
    "--zone eu": /already sets server.zone to "au", not "eu"/,
    "--no-snapshots": /already sets server.snapshots.dir/,
    "--url a.test": /--url: server.url must start with/,
    "--url https://a.test": /needs a certificate/,
    "--url https://a.test --acme-enabled --wildcard-domain *.b.test": /issues no wildcard certificates/,
    "--url https://a.test --cert-file c.pem --key-file k.pem": /--cert-file.*c\.pem/,
    "--cluster-advertise-addr a.test:3100 --cluster-peer b.test:3100": /use "knot cluster join"/,
  };
  for (const [line, expected] of Object.entries(cases)) {
    const { code, stderr } = await f.init(line);
    assert.equal(code, 2, line);
    assert.match(stderr, expected);
    assert.equal(f.text(), before);
  }
});

Deno.test("init generates server.encrypt only where no other key is in use", async () => {
  using f = fixture("");
  assert.match((await f.init("", dataWith({ unreadable: 2 }))).stderr, /pass that key in KNOT_ENCRYPT/);
  assert.equal(f.text(), "");
  assert.equal((await f.init("", { ...dataWith({ byKey: [2] }), io: { env: { KNOT_ENCRYPT: KEY } } })).code, 0);
  assert.equal(f.server().encrypt, KEY);

  using plain = fixture("");
  assert.match((await plain.init("", dataWith({ plaintext: 2 }))).stdout, /knot admin reseal/);
  assert.equal(plain.server().encrypt.length, 32);

  using member = fixture(`[server.cluster]\nadvertise_addr = "a.test:3100"\nkey = "${KEY}"\n`);
  assert.match((await member.init("")).stdout, /server.encrypt was not generated/);
  assert.equal(member.server().encrypt, undefined);
});

Deno.test("init asks on a terminal, repeats a question after a bad answer, and writes nothing if cancelled", async () => {
  using f = fixture();
  const terminal = (...lines: string[]) => ({
    io: { stdinIsTerminal: true, readLine: () => Promise.resolve(lines.shift()) },
  });
  assert.equal((await f.init("", terminal("eu"))).code, 1);
  assert.ok(!existsSync(f.file));
  const answers = terminal("eu", "a.test", "https://a.test", "proxy", "", "", "*.b.test", "none", "saved");
  assert.match((await f.init("", answers)).stderr, /The answer must start with http/);
  const { zone, listen, trusted_proxies, cluster, wildcard_domain, snapshots, backup } = f.server();
  assert.deepEqual(
    [zone, listen, trusted_proxies, cluster.advertise_addr, wildcard_domain, snapshots, backup.dir],
    ["eu", "127.0.0.1:3000", ["127.0.0.1"], "a.test:3100", "*.b.test", undefined, `${f.path}/saved`],
  );
});

Deno.test("init asks again for a certificate or key file that is missing or has other contents", async () => {
  using f = fixture();
  const { certFile, keyFile } = await makeCertificates(f.path);
  const lines = ["eu", "https://localhost", "files", "typo.pem", certFile, certFile, keyFile, "none", "", "", ""];
  const { code, stderr } = await f.init("", {
    io: { stdinIsTerminal: true, readLine: () => Promise.resolve(lines.shift()) },
  });
  assert.equal(code, 0, stderr);
  assert.match(stderr, /must be a readable file: No such file.*must be a file with a PEM PRIVATE KEY/s);
  assert.deepEqual(f.server().tls, { cert_file: certFile, key_file: keyFile });
});

Deno.test("of two commands at once, the second does not replace the key of the first", async () => {
  using f = fixture();
  const results = await Promise.all([f.init(""), f.init("")]);
  assert.equal(results.filter(({ stdout }) => stdout.includes("server.encrypt = ")).length, 1);
  assert.deepEqual([...Deno.readDirSync(f.path)].map(({ name }) => name), ["knot.toml"]);
});

Deno.test("a service gets its engine, directories and a copy of a key that it cannot read, then restarts", async () => {
  using f = fixture();
  const { certFile, keyFile } = await makeCertificates(f.path), calls: string[] = [];
  const record = (call: string) => Promise.resolve(void calls.push(call));
  const service: SystemService = {
    uid: Deno.uid()!,
    gid: Deno.gid()!,
    canSee: (path) => path.startsWith(f.path),
    canRead: (path) => Promise.resolve(path !== keyFile),
    allowWrites: record,
    allowEngine: record,
    stop: () => record("stop"),
    restart: () => record("restart").then(() => true),
  };
  const io = fakeIo({ io: f.io });
  const plan = (backups: string) => {
    const line = `--config ${f.file} --url https://localhost:8443 --cert-file ${certFile} --key-file ${keyFile} ` +
      `--engine docker --data-dir data --no-snapshots --backup-dir ${backups}`;
    const command = addInitOptions(new Command()).parse(line.split(" "), { from: "user" });
    return planInit(command, io, { findService: () => Promise.resolve(service) });
  };
  await assert.rejects(plan("/home/backups"), /the service cannot see/);
  assert.deepEqual(await applyInit(await plan("saved"), io), { restarted: true });
  assert.deepEqual(calls, ["docker", `${f.path}/data`, `${f.path}/saved`, "restart"]);
  assert.deepEqual(f.server().tls, { cert_file: certFile, key_file: `${f.path}/tls-key.pem` });
  assert.equal(Deno.readTextFileSync(`${f.path}/tls-key.pem`), Deno.readTextFileSync(keyFile));
  for (const name of ["knot.toml", "tls-key.pem"]) {
    assert.equal(Deno.statSync(`${f.path}/${name}`).mode! & 0o777, 0o640);
  }
});
