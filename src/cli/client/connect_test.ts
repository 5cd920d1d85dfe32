import assert from "node:assert/strict";
import { join } from "node:path";
import { Secret, TOTP } from "otpauth";
import { systemIo } from "../io/system_io.ts";
import { cliFixture, CONNECTION } from "../../../tests/support/in_process/cli_records_fixture.ts";

const URL = "http://127.0.0.1:3000";

Deno.test("knot connect stores a token, ends its session and revokes the previous token", async () => {
  await using ann = await cliFixture();
  const kept = () => JSON.parse(ann.files.get(CONNECTION)!);
  const first = kept();
  assert.equal(first.server, URL);
  assert.match(first.token, /^knot_/);
  const prompts: string[] = [];
  const { code, stdout } = await ann.run(["connect", `${URL}/login?next=%2Fusers `], "", {
    stdinIsTerminal: true,
    readLine: () => Promise.resolve("ann@example.com"),
    readSecret: (prompt) => {
      prompts.push(prompt);
      return Promise.resolve("correct horse");
    },
  });
  assert.equal(code, 0);
  assert.match(stdout, /^Connected to http:\/\/127\.0\.0\.1:3000 as ann@example\.com\. Token saved to /);
  assert.deepEqual(prompts, ["Password: "]);
  assert.equal((await ann.server.send("GET", "/api/users", { as: first.token })).status, 401);
  assert.equal((await ann.server.send("GET", "/api/tokens", { as: kept().token })).body.length, 1);
  assert.deepEqual((await ann.server.send("GET", "/api/sessions", { as: kept().token })).body, []);
});

Deno.test("knot connect keeps the private CA of the same server, and not for another one", async () => {
  await using ann = await cliFixture();
  const connect = async (url: string, ...flags: string[]) => {
    assert.equal((await ann.run(["connect", url, ...flags], "ann@example.com\ncorrect horse\n")).code, 0);
    return JSON.parse(ann.files.get(CONNECTION)!).ca;
  };
  ann.files.set("/ca.pem", "our CA");
  assert.equal(await connect(URL, "--ca-file", "/ca.pem"), "our CA");
  assert.equal(await connect(URL), "our CA");
  assert.equal(await connect("http://localhost:3000"), undefined);
});

Deno.test("knot connect shows a new TOTP secret, and prompts for a code afterwards", async () => {
  await using ann = await cliFixture({
    connected: false,
    config: { totp: { enabled: true, window: 1, issuer: "Knot" } },
  });
  const connect = (code: string) => ann.run(["connect", URL, "--json"], `ann@example.com\ncorrect horse\n${code}\n`);
  const first = await connect("");
  assert.deepEqual(Object.keys(JSON.parse(first.stdout)), ["server", "email", "file"]);
  const [, secret] = /^Add this secret to your authenticator app\. It will not be shown again: (\w+)\n$/.exec(
    first.stderr,
  )!;
  assert.equal((await connect("")).code, 1);
  const code = new TOTP({ secret: Secret.fromBase32(secret) }).generate({ timestamp: ann.server.clock.wallMs() });
  assert.equal((await connect(code)).code, 0);
});

Deno.test("scripts can supply their own token, including a scoped one", async () => {
  await using ann = await cliFixture();
  const { stdout } = await ann.run(["tokens", "create", "script", "--set", "scopes=users", "--json"]);
  const env = { KNOT_SERVER: `${URL}/`, KNOT_TOKEN: JSON.parse(stdout).token_id };
  const listed = await ann.run(["users", "list"], "", { env, home: undefined });
  assert.match(listed.stdout, /\nann /, listed.stderr);
  assert.equal((await ann.run(["groups", "create", "dev"], "", { env })).code, 1);
});

Deno.test("commands suggest a remedy if the connection is missing or invalid", async () => {
  await using ann = await cliFixture({ connected: false });
  const expectOutput = async (args: string[], expected: number, line: RegExp, more = {}, input?: string) => {
    const { code, stderr } = await ann.run(args, input, more);
    assert.equal(code, expected, stderr);
    assert.match(stderr, line);
  };
  await expectOutput(["users", "list"], 2, /Not connected: run knot connect URL, or set KNOT_SERVER and KNOT_TOKEN/);
  await expectOutput(["connect", URL], 1, /invalid email, password or TOTP code/, {}, "ann@example.com\nwrong\n");
  await expectOutput(["connect", URL], 2, /must contain the email and password, one per line/, {}, "ann@example.com\n");
  await expectOutput(["connect", "knot1:3000"], 2, /must be a URL/);
  ann.files.set(CONNECTION, JSON.stringify({ server: URL, token: "knot_old" }));
  await expectOutput(["users", "list"], 1, /no longer accepts the token\. Run knot connect http/);
  await expectOutput(["users", "list"], 2, /No token for https:\/\/other/, { env: { KNOT_SERVER: "https://other" } });
  assert.equal(ann.requests.some(({ call }) => call.includes("other")), false);
});

Deno.test("a redirect is reported with its target", async () => {
  await using ann = await cliFixture();
  await using proxy = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    (request) => Response.redirect(request.url.replace(/^http:..[^/]+/, "https://knot.example"), 301),
  );
  const server = `http://127.0.0.1:${proxy.addr.port}`;
  const env = { KNOT_SERVER: server, KNOT_TOKEN: "knot_x" };
  for (const args of [["connect", server], ["groups", "create", "devs"], ["ping"]]) {
    const { code, stderr } = await ann.run(args, "", { env, fetch: systemIo().fetch });
    assert.deepEqual([code, stderr], [
      1,
      `knot: ${server} redirects to https://knot.example. Use that URL if you trust it\n`,
    ]);
  }
});

Deno.test(
  "the connection file and its directory are private to the user",
  { ignore: Deno.build.os === "windows" },
  async () => {
    const home = await Deno.makeTempDir({ prefix: "knot-home-" });
    try {
      const directory = join(home, ".config", "knot");
      const { writePrivateFile } = systemIo();
      for (const text of ["one", "two"]) writePrivateFile(join(directory, "connection.json"), text);
      assert.equal(await Deno.readTextFile(join(directory, "connection.json")), "two");
      assert.equal((await Deno.stat(join(directory, "connection.json"))).mode! & 0o777, 0o600);
      assert.equal((await Deno.stat(directory)).mode! & 0o777, 0o700);
      assert.equal([...Deno.readDirSync(directory)].length, 1);
    } finally {
      await Deno.remove(home, { recursive: true });
    }
  },
);
