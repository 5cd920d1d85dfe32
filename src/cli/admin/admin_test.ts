import assert from "node:assert/strict";
import type { Admin } from "../../ops/admin/mod.ts";
import type { FileOwnership } from "../../config/mod.ts";
import type { AdminConnector } from "./connection.ts";
import type { Io } from "../io/io.ts";
import { runIn } from "../run_fixture.ts";

/** Creates a connector with a stub admin, which records the data directory and the connection's release. */
function connector(admin: Partial<Admin>, { running = true } = {}) {
  const log: string[] = [];
  const connection = {
    admin: admin as Admin,
    [Symbol.asyncDispose]: () => (log.push("given back"), Promise.resolve()),
  };
  const admins: AdminConnector = {
    inspectOffline: () => Promise.reject(new Error("not used")),
    connect: (dataDir) => (log.push(`connect ${dataDir}`), Promise.resolve(running ? connection : undefined)),
    hasData: (dataDir) => Promise.resolve(dataDir !== "/empty"),
    openOffline: (config) => (log.push(`open ${config.server.dataDir}`), Promise.resolve(connection)),
    checkOffline: (config) => (log.push(`check ${config.server.dataDir}`), Promise.resolve({ faults: [] })),
  };
  return { log, admins };
}

const piped = (line: string): Partial<Io> => ({ readLine: () => Promise.resolve(line) });

Deno.test("knot admin create-user sends the user to the running server, with the password from the pipe", async () => {
  const calls: unknown[] = [];
  const { log, admins } = connector({
    createUser: (user) => {
      calls.push(user);
      return Promise.resolve({ kind: "created", userId: "u1", admin: true, setUp: false });
    },
  });
  const args = [
    "admin",
    "create-user",
    "ann",
    "ann@example.com",
    "--role",
    "Developers",
    "--admin",
    "--data-dir",
    "/d",
  ];
  const { code, stdout } = await runIn({ admin: admins, io: piped("correct horse") }, ...args);
  assert.equal(code, 0);
  assert.equal(stdout, "Created admin ann, who signs in as ann@example.com.\n");
  const roles = ["00000000-0000-0000-0000-000000000000", "Developers"];
  assert.deepEqual(calls, [{ username: "ann", email: "ann@example.com", password: "correct horse", roles }]);
  assert.deepEqual(log, ["connect /d", "given back"]);
});

Deno.test("knot admin opens the store directly if no server is running", async () => {
  const { log, admins } = connector({
    setPassword: () => Promise.resolve({ kind: "updated", username: "ann" }),
    forgetMember: () => Promise.resolve({ kind: "not_found" }),
    leaveCluster: () => Promise.resolve({ kind: "leaving", nodeId: "n1", reached: 1, others: 1 }),
  }, { running: false });
  const { code } = await runIn({ admin: admins, io: piped("correct horse") }, "admin", "set-password", "ann");
  assert.equal(code, 0);
  assert.deepEqual(log, ["connect /work/knot-data", "open /work/knot-data", "given back"]);
});

Deno.test("knot admin connects to a server that was still starting at the first attempt", async () => {
  const { log, admins } = connector({ resetTotp: () => Promise.resolve({ kind: "updated", username: "ann" }) });
  const starting: AdminConnector = {
    ...admins,
    connect: (dataDir) => log.includes("locked") ? admins.connect(dataDir) : Promise.resolve(undefined),
    openOffline: () => (log.push("locked"), Promise.reject(new Error("Cannot open data directory"))),
  };
  const ran = await runIn({ admin: starting }, "admin", "reset-totp", "ann", "--data-dir", "/d");
  assert.deepEqual([ran.code, ran.stderr, log], [0, "", ["locked", "connect /d", "given back"]]);
});

Deno.test("knot admin and knot cluster reject another user's data directory unless it is given explicitly", async () => {
  const theirs = { uid: 1001, isOurs: false, mode: 0o700 };
  const shared = { uid: 0, isOurs: true, mode: 0o777 }; // Such as /tmp.
  const ran = async (around: FileOwnership, args: readonly string[], env = {}) => {
    const { log, admins } = connector({ setPassword: () => Promise.resolve({ kind: "updated", username: "ann" }) });
    const ownershipOf = (path: string) => path === "/work/knot-data" ? theirs : path === "/work" ? around : undefined;
    return { ...await runIn({ admin: admins, io: { ...piped("correct horse"), ownershipOf, env } }, ...args), log };
  };
  for (
    const args of [["admin", "set-password", "ann"], ["admin", "check"], ["cluster", "members"], ["cluster", "leave"]]
  ) {
    const { code, stderr, log } = await ran(shared, args);
    assert.equal(code, 2, args.join(" "));
    assert.match(
      stderr,
      /^knot: Cannot use data directory "\.\/knot-data": .* \(uid 1001\).*--data-dir "\.\/knot-data"\n$/,
    );
    assert.deepEqual(log, []);
  }
  const setPassword = ["admin", "set-password", "ann"];
  assert.equal((await ran(theirs, setPassword)).code, 2);
  assert.equal((await ran(shared, [...setPassword, "--data-dir", "knot-data"])).code, 0);
  assert.equal((await ran(shared, setPassword, { KNOT_DATA_DIR: "knot-data" })).code, 0);
  // A service's directory inside one that only root can write to.
  assert.equal((await ran({ ...shared, mode: 0o755 }, setPassword)).code, 0);
});

Deno.test("knot admin creates a missing database only on request", async () => {
  const { log, admins } = connector({
    createUser: () => Promise.resolve({ kind: "created", userId: "u1", admin: true, setUp: true }),
  }, { running: false });
  for (const args of [["set-password", "ann"], ["reset-totp", "ann"], ["create-user", "ann", "ann@example.com"]]) {
    const world = { admin: admins, io: piped("correct horse") };
    const { code, stdout, stderr } = await runIn(world, "admin", ...args, "--data-dir", "/empty");
    assert.deepEqual([code, stdout], [1, ""]);
    assert.match(stderr, /^knot: No data found in "\/empty": specify the server's data directory with --data-dir/);
    assert.match(stderr, /create one with "knot admin create-user --new"/);
  }
  assert.ok(!log.includes("open /empty"));
  const args = ["create-user", "ann", "ann@example.com", "--new", "--data-dir", "/empty"];
  assert.equal((await runIn({ admin: admins, io: piped("correct horse") }, "admin", ...args)).code, 0);
  assert.ok(log.includes("open /empty"));
});

Deno.test("knot admin suggests alternatives to upstream-only commands", async () => {
  for (
    const [args, instead] of [
      [["rename-zone", "au", "gb"], /change server\.zone/],
    ] as const
  ) {
    const ran = await runIn({ admin: connector({}).admins }, "admin", ...args);
    assert.deepEqual([ran.code, ran.stdout], [2, ""]);
    assert.match(ran.stderr, new RegExp(`^knot: "knot admin ${args[0]}" is not supported: .*\n$`));
    assert.match(ran.stderr, instead);
    const script = await runIn({}, "completion", "bash");
    assert.ok(!script.stdout.includes(args[0]));
  }
});

Deno.test("knot admin reset-totp names the user, or reports an unknown one", async () => {
  const { admins } = connector({
    resetTotp: (user) => Promise.resolve(user === "ann" ? { kind: "updated", username: "ann" } : { kind: "not_found" }),
  });
  const ann = await runIn({ admin: admins }, "admin", "reset-totp", "ann");
  assert.deepEqual([ann.code, ann.stderr], [0, ""]);
  assert.match(ann.stdout, /^Reset two-factor authentication for ann/);
  const bob = await runIn({ admin: admins }, "admin", "reset-totp", "bob");
  assert.deepEqual([bob.code, bob.stdout], [1, ""]);
  assert.match(bob.stderr, /no user has this email or username/);
});

Deno.test("knot admin reports errors per field and releases its connection", async () => {
  const fields = { email: "is taken", password: "is too short" };
  const { log, admins } = connector({ createUser: () => Promise.resolve({ kind: "invalid", fields }) });
  const ran = await runIn({ admin: admins, io: piped("x") }, "admin", "create-user", "ann", "ann@example.com");
  assert.equal(ran.code, 1);
  assert.equal(
    ran.stderr,
    'knot: Cannot create user "ann": email is taken\nknot: Cannot create user "ann": password is too short\n',
  );
  assert.equal(log.at(-1), "given back");
});

Deno.test("knot admin set-password reports an unknown user", async () => {
  const { admins } = connector({ setPassword: () => Promise.resolve({ kind: "not_found" }) });
  const ran = await runIn({ admin: admins, io: piped("correct horse") }, "admin", "set-password", "bob");
  assert.deepEqual([ran.code, ran.stderr], [
    1,
    'knot: Cannot set the password of "bob": no user has this email or username\n',
  ]);
});

Deno.test("knot admin reads the password from KNOT_PASSWORD, then a pipe, then a confirmed prompt", async () => {
  const passwords: string[] = [];
  const { admins } = connector({
    setPassword: ({ password }) => {
      passwords.push(password);
      return Promise.resolve({ kind: "updated", username: "ann" });
    },
  });
  const set = (io: Partial<Io>) => runIn({ admin: admins, io }, "admin", "set-password", "ann");
  const terminal = (...responses: Array<string | undefined>): Partial<Io> => ({
    stdinIsTerminal: true,
    readLine: () => Promise.resolve("y"),
    readSecret: () => Promise.resolve(responses.shift()),
  });
  await set({ ...piped("from pipe"), env: { KNOT_PASSWORD: "from environment" } });
  await set(piped("from pipe"));
  await set(terminal("typed", "typed"));
  assert.deepEqual(passwords, ["from environment", "from pipe", "typed"]);

  const { code, stdout, stderr } = await set(terminal("typed", "tpyed"));
  assert.deepEqual([code, stdout], [1, ""]);
  assert.match(stderr, /^This revokes the sessions .* knot: The passwords do not match; nothing was changed\n$/);
  assert.equal((await set(terminal(undefined))).code, 1);
  assert.equal((await set({})).code, 2);
  assert.equal(passwords.length, 3);
});

const MEMBER = {
  id: "n1",
  shortId: "00000a",
  label: "au",
  self: false,
  state: "alive",
  incarnation: 0,
  lastContactMs: 1_000,
  roundTripMs: 1.25,
  records: 7,
  inSync: true,
  problem: undefined,
  metadata: {
    address: "a:3100",
    zone: "au\u001b[31m",
    hostname: "box",
    version: "0.1.0",
    startedAtMs: 0,
    protocolMin: 1,
    protocolMax: 2,
    publicKey: "qQf7rY2mXw0aQ1sZ8uVbK5tLhJ3nE6cP9dGxR4oMiUk",
    clusterKeyId: "240c78ef",
    saidAt: 0,
  },
  packetsBlocked: false,
  streamsBlocked: false,
  relayed: false,
};

function cluster(members: unknown[]) {
  return connector({
    members: () => Promise.resolve({ members } as unknown as Awaited<ReturnType<Admin["members"]>>),
    peerViews: () => Promise.resolve(new Map()),
  });
}

Deno.test("knot cluster members neutralizes escape sequences from other servers", async () => {
  const self = {
    id: "n2",
    shortId: "00000b",
    self: true,
    state: "alive",
    roundTripMs: 0,
    problem: "its disk is full, failing or not responding",
  };
  const { code, stdout } = await runIn(
    { admin: cluster([MEMBER, self]).admins, io: { nowMs: () => 6_000 } },
    "cluster",
    "members",
  );
  assert.equal(code, 0);
  assert.deepEqual(stdout.split("\n"), [
    "ZONE          HOSTNAME  ID      STATE  ADDRESS  VERSION  PATH    LAST CONTACT  ROUND TRIP  RECORDS  IN SYNC  OWN KEY   CLUSTER KEY  SETTINGS  PROBLEM",
    "au\\u001b[31m  box       00000a  alive  a:3100   0.1.0    direct  5 s ago       1.3 ms      7        yes      qQf7rY2m  240c78ef     unknown",
    "?             ?         00000b  alive  n2       ?        -       this server   -           ?        ?        ?         ?            unknown   its disk is full, failing or not responding",
    "",
  ]);
});

Deno.test("knot cluster members --json prints an array for scripts", async () => {
  const world = { admin: cluster([MEMBER]).admins, io: { nowMs: () => 9_500 } };
  const { stdout } = await runIn(world, "cluster", "members", "--json");
  assert.deepEqual(JSON.parse(stdout), [{
    id: "n1",
    short_id: "00000a",
    self: false,
    state: "alive",
    zone: "au\u001b[31m",
    hostname: "box",
    address: "a:3100",
    version: "0.1.0",
    started_at: "1970-01-01T00:00:00.000Z",
    last_contact: "1970-01-01T00:00:01.000Z",
    round_trip_ms: 1.25,
    records: 7,
    in_sync: true,
    problem: null,
    problems: [],
    settings: "unknown",
    incarnation: 0,
    protocol_min: 1,
    protocol_max: 2,
    own_key: "qQf7rY2m",
    cluster_key: "240c78ef",
    uptime_seconds: 9,
    packets_blocked: false,
    streams_blocked: false,
    relayed: false,
    transport: null,
    full_disk: null,
    cordoned: false,
    clock_offset_ms: null,
  }]);
});

Deno.test("knot cluster members shows each member's path and clock skew", async () => {
  const [gone, far, slow, half, web] = [
    { ...MEMBER, state: "leaving", inSync: undefined, clockOffsetMs: undefined },
    { ...MEMBER, relayed: true },
    { ...MEMBER, packetsBlocked: true, clockOffsetMs: -1_240 },
    { ...MEMBER, streamsBlocked: true, clockOffsetMs: 900 },
    { ...MEMBER, metadata: { ...MEMBER.metadata, address: "wss://a/" } },
  ];
  const { stdout } = await runIn({ admin: cluster([gone, far, slow, half, web]).admins }, "cluster", "members");
  const [, dead, ...live] = stdout.split("\n");
  assert.match(dead, /0\.1\.0 +- .* \? +qQf/);
  assert.match(live[1], / -1\.2 s +unknown$/);
  assert.match(live[2], / yes +qQf7rY2m +240c78ef +unknown$/);
  assert.deepEqual(live.slice(0, 4).map((line) => /relayed|(TCP|UDP) only|websocket/.exec(line)?.[0]), [
    "relayed",
    "TCP only",
    "UDP only",
    "websocket",
  ]);
});

Deno.test("knot cluster members --connectivity shows a one-way link", async () => {
  const named = (id: string) => ({ ...MEMBER, id, label: id, metadata: { ...MEMBER.metadata, zone: id } });
  const alive = (id: string, more = {}) => ({
    id,
    state: "alive",
    path: "packets",
    roundTripMs: 1.25,
    silentMs: 5,
    ...more,
  });
  const views = new Map([
    ["au", [alive("gb"), alive("us", { path: "relayed" })]],
    ["gb", [{ id: "au", state: "suspect" }, alive("us", { path: "stream" })]],
  ]);
  const { admins } = connector({
    members: () => Promise.resolve({ members: ["au", "gb", "us"].map(named) } as never),
    peerViews: () => Promise.resolve(views as never),
  });
  const { stdout } = await runIn({ admin: admins }, "cluster", "members", "--connectivity");
  assert.deepEqual(stdout.split("\n"), [
    "SEEN BY  au           gb            us",
    "au       -            alive 1.3 ms  alive, indirect",
    "gb       suspect      -             alive 1.3 ms, TCP only",
    "us       no response  no response   no response",
    "",
  ]);
  const alias = await runIn({ admin: admins }, "cluster", "members", "--opinions");
  assert.equal(alias.stdout, stdout);
  const json = await runIn({ admin: admins }, "cluster", "members", "--connectivity", "--json");
  assert.deepEqual(JSON.parse(json.stdout)[0].seen_by, {
    gb: { state: "suspect", path: null, round_trip_ms: null, silent_ms: null },
  });
});

Deno.test("knot cluster members --connectivity does not report blocked UDP for WebSocket members", async () => {
  const named = (id: string) => ({
    ...MEMBER,
    id,
    label: id,
    metadata: { ...MEMBER.metadata, address: `wss://${id}/` },
  });
  const alive = { id: "gb", state: "alive", path: "stream", roundTripMs: 1.25, silentMs: 5 };
  const { admins } = connector({
    members: () => Promise.resolve({ members: ["au", "gb"].map(named) } as never),
    peerViews: () => Promise.resolve(new Map([["au", [alive]]]) as never),
  });
  const { stdout } = await runIn({ admin: admins }, "cluster", "members", "--connectivity");
  assert.equal(stdout.split("\n")[1], "au       -            alive 1.3 ms");
});

Deno.test("knot cluster members fails without a running server, and names the data directory", async () => {
  const { admins } = connector({}, { running: false });
  const { code, stderr } = await runIn({ admin: admins }, "cluster", "members", "--data-dir", "/d");
  assert.equal(code, 1);
  assert.match(stderr, /^knot: Cannot list the members: no server is running with data directory "\/d"/);
  // A relative path is resolved against the working directory, not the configuration file.
  const relative = await runIn(
    { admin: admins, files: { "/etc/a.toml": "" } },
    "cluster",
    "members",
    "-c",
    "/etc/a.toml",
  );
  assert.match(relative.stderr, /no server is running with data directory "\/work\/knot-data"/);
});

Deno.test("knot admin check queries the running server and prints counts to stdout", async () => {
  const check = { rows: 3, counts: { group: 1, setting: 2 }, setAsideCount: 0, problemCount: 0, problems: [] };
  const { log, admins } = connector({ checkDatabase: () => Promise.resolve({ kind: "checked", check }) });
  const { code, stdout, stderr } = await runIn({ admin: admins }, "admin", "check", "--data-dir", "/d");
  assert.deepEqual([code, stderr], [0, ""]);
  assert.match(
    stdout,
    /^group +1\nsetting +2\nall +3\nNo problems found in the database in "\/d"\.\nThe server is running\. Stop it/m,
  );
  assert.deepEqual(log, ["connect /d", "given back"]);
});

Deno.test("knot admin check works offline, and reports each problem with a remedy", async () => {
  const { log, admins } = connector({}, { running: false });
  const found = [
    {
      faults: [],
      check: {
        rows: 1,
        counts: {},
        setAsideCount: 0,
        problemCount: 2,
        problems: [{ row: "member/x", reason: "it is torn" }],
      },
    },
    { faults: ["Tree 5 page 7: btreeInitPage() returns error code 11"] },
  ];
  const lines = [
    /^knot: Cannot read row "member\/x": it is torn\nknot: 1 more rows cannot be read\nknot: The server can still start: .*audit log entries are skipped/,
    /^knot: The database file is corrupt: Tree 5 .*\nknot: .*--reseed/,
  ];
  for (const [index, check] of found.entries()) {
    const checkOffline = () => Promise.resolve(check);
    const { code, stderr } = await runIn({ admin: { ...admins, checkOffline } }, "admin", "check", "--data-dir", "/d");
    assert.equal(code, 1);
    assert.match(stderr, lines[index]);
  }
  const empty = await runIn({ admin: admins }, "admin", "check", "--data-dir", "/empty");
  assert.match(empty.stderr, /^knot: No data found in "\/empty"/);
  assert.ok(!log.includes("check /empty"));
});

Deno.test("knot admin reseal warns that the keys may not be swapped yet if it found nothing to do", async () => {
  const output = async (resealed: number, ...flags: string[]) => {
    const { admins } = connector({
      reseal: () => Promise.resolve({ kind: "progress", resealed, remaining: 0, unreadable: 0, waitingFor: [] }),
    });
    return (await runIn({ admin: admins }, "admin", "reseal", "--encrypt", "a".repeat(32), ...flags)).stdout;
  };
  const previous = ["--encrypt-previous", "b".repeat(32)];
  assert.match(await output(0, ...previous), /swap the two on every server/);
  assert.match(await output(3, ...previous), /You can remove server.encrypt_previous now/);
  assert.doesNotMatch(await output(3), /encrypt_previous/);
});
