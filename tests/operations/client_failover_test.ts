import assert from "node:assert/strict";
import { join } from "node:path";
import type { Io } from "../../src/cli/io/io.ts";
import { systemIo } from "../../src/cli/io/system_io.ts";
import { Laptop } from "../support/laptop.ts";
import { Cluster, knot } from "../support/mod.ts";

const LIST = ["spaces", "list"];

/** Creates a `fetch` that hands writes to `onWrite`. */
function interceptWrites(onWrite: (url: string, send: () => Promise<Response>) => Promise<Response>): Io["fetch"] {
  const { fetch } = systemIo();
  return (url, init) => init.method === "GET" ? fetch(url, init) : onWrite(url, () => systemIo().fetch(url, init));
}

Deno.test("the CLI fails over between members", async (t) => {
  await using cluster = await Cluster.start({ servers: 2, transport: "udp" });
  const [home, other] = cluster.servers, admins = await cluster.signIn();
  await cluster.allAlive(admins);
  using laptop = new Laptop();
  await laptop.connect(home.url);
  await cluster.until("the token replicates", async () => (await admins[1].get("/api/tokens")).length === 1);
  const cacheFile = join(laptop.home, ".config", "knot", "members.json");
  const cached = () => JSON.parse(Deno.readTextFileSync(cacheFile));
  const notice = `knot: ${home.url} is unreachable; using ${other.url}\n`;
  const succeed = async (args: string[], io?: Partial<Io>) => {
    const { code, stderr } = await laptop.run(args, io);
    assert.equal(code, 0, stderr);
    return stderr;
  };

  await t.step("a missing or corrupt member list is restored by the next command", async () => {
    const invalid = [{ members: [null] }, { hosts: 1 }, { reachable: null }, { version: "\n" }];
    for (const text of ["", "null", "{", ...invalid.map((change) => JSON.stringify({ ...cached(), ...change }))]) {
      await Deno.writeTextFile(cacheFile, text);
      assert.equal(await succeed(LIST), "");
      assert.equal(cached().members.length, 2);
    }
  });

  await t.step("a server that stops responding is reported once, and used again when it is back", async () => {
    home.process.signal("SIGSTOP");
    try {
      assert.equal(await succeed(LIST), notice);
      assert.equal(await succeed(LIST), "");
    } finally {
      home.process.signal("SIGCONT");
    }
    await cluster.until("the CLI returns", async () => await succeed(LIST) === "" && !cached().fallback);
  });

  await t.step("a server that reports a new key prevents failover to one that has the old key", async () => {
    const { fetch: real } = systemIo();
    const fetch: Io["fetch"] = (url, init) => {
      assert.equal(init.headers?.Authorization, undefined);
      const rotated = { cluster: cached().cluster, public_key: "new", signature: "" };
      return url.startsWith(home.url) ? Promise.resolve(Response.json(rotated)) : real(url, init);
    };
    assert.match((await laptop.run(LIST, { fetch })).stderr, /^knot: \S+ did not prove .* run knot connect/);
  });

  await t.step("a write whose response is lost is not repeated", async () => {
    let writes = 0;
    const { fetch: real } = systemIo();
    const fetch: Io["fetch"] = async (url, init) => {
      const response = await real(url, init);
      if (init.method === "POST") writes++;
      if (writes > 0 && url.startsWith(home.url)) throw new TypeError("connection reset");
      return response;
    };
    const { code, stderr } = await laptop.run(["groups", "create", "once"], { fetch });
    assert.deepEqual({ code, writes }, { code: 1, writes: 1 });
    assert.match(stderr, /may have applied the request/);
  });

  await t.step("a write that was never sent goes to another member", async () => {
    const fetch = interceptWrites(async (url, send) => {
      if (url.startsWith(home.url)) await home.stop();
      return await send();
    });
    assert.equal(await succeed(["groups", "create", "moved"], { fetch }), notice);
    assert.equal((await admins[1].get("/api/groups/moved")).name, "moved");
    assert.equal(await succeed(LIST), "");
  });

  await t.step("KNOT_SERVER and the local audit log do not fail over", async () => {
    for (const ran of [await laptop.run(LIST, { env: { KNOT_SERVER: home.url } }), await laptop.run(["audit"])]) {
      assert.ok(ran.code === 1 && ran.stderr.includes(`Cannot reach ${home.url}`), ran.stderr);
    }
  });

  await t.step("a listener at a member's URL gets no token, even if it relays the challenge", async () => {
    const authorizations = new Set<string | null>();
    await using _listener = Deno.serve(
      { hostname: "127.0.0.1", port: home.settings.port, onListen() {} },
      (request) => {
        authorizations.add(request.headers.get("Authorization"));
        return fetch(request.url.replace(home.url, other.url));
      },
    );
    const { id } = cached().members.find(({ origin }: { origin: string }) => origin === home.url);
    const preferListener = { fallback: undefined, reachable: { [home.url]: true }, hosts: [{ space: "box", id }] };
    const cases: [string[], RegExp][] = [
      [LIST, /is unreachable; using/],
      [["forward", "ssh", "box"], /Cannot connect to space "box": .*space/i],
      [["audit"], /did not prove that it belongs to your cluster/],
    ];
    for (const [args, expected] of cases) {
      await Deno.writeTextFile(cacheFile, JSON.stringify({ ...cached(), ...preferListener }));
      assert.match((await laptop.run(args)).stderr, expected);
    }
    assert.deepEqual([...authorizations], [null]);
  });

  await t.step("a removed member is dropped from the list", async () => {
    const { id } = cached().members.find(({ origin }: { origin: string }) => origin === home.url);
    const { code, stderr } = await knot(["cluster", "forget", id, "--config", other.configFile]);
    assert.equal(code, 0, stderr);
    await succeed(LIST);
    await other.kill();
    const urls: string[] = [], { fetch: real } = systemIo();
    const failed = await laptop.run(LIST, { fetch: (url, init) => (urls.push(url), real(url, init)) });
    assert.equal(failed.code, 1);
    assert.deepEqual([...new Set(urls.map((url) => new URL(url).origin))], [other.url]);
  });
});
