/** The rules that hold for every command. A new command must follow them, or be listed here with its reason. */
import assert from "node:assert/strict";
import { fleetFixture } from "../../tests/support/in_process/fleet_fixture.ts";
import { listCommands } from "../../tools/cli_reference.ts";
import { runIn } from "./run_fixture.ts";

const commands = (await listCommands()).filter(({ command }) => command.commands.length === 0);
const flags = commands.flatMap(({ path, command }) =>
  command.options.filter(({ hidden }) => !hidden).map((option) => ({ path, option }))
);
const pathsWithout = (flag: string) =>
  commands.filter(({ command }) => !command.options.some(({ long }) => long === flag)).map(({ path }) => path);

Deno.test("every command has --json, unless its output is a stream, a file or a dialog", () => {
  const exempt = /^(server|init|cluster join|scaffold|help|completion|mcp|forward \w+|spaces (exec|shell|cp))$/;
  assert.deepEqual(pathsWithout("--json").filter((path) => !exempt.test(path)), []);
});

Deno.test("every command that deletes, replaces or revokes has -y and --yes", () => {
  const destructive =
    / (delete|update|rebuild|restore|revert|unshare|transfer|forget|leave|revoke|rotate-key|reset-totp)$/;
  // `admin restore` only fills an empty directory.
  assert.deepEqual(pathsWithout("--yes").filter((path) => destructive.test(path)), ["admin restore"]);
  assert.deepEqual(
    flags.filter(({ option }) => option.long === "--yes" && option.short !== "-y").map(({ path }) => path),
    [],
  );
});

Deno.test("the help shows one name for each concept", () => {
  const former = ["--node", "--to", "--from", "--host", "--actor", "--times", "--stdin", "--opinions"];
  const wrong = flags.filter(({ option }) =>
    former.includes(option.long!) || (option.flags.endsWith("<SERVER>") && option.long !== "--server")
  );
  assert.deepEqual(wrong.map(({ path, option }) => `${path} ${option.flags}`), []);
  const operands = commands.flatMap(({ command }) => command.registeredArguments.map((argument) => argument.name()));
  assert.deepEqual(operands.filter((name) => name === "NODE" || name !== name.toUpperCase()), []);
});

Deno.test("in the help, backup means the database and restore never means undelete", () => {
  for (const { path, command } of commands) {
    const help = command.helpInformation();
    if (path.startsWith("spaces ")) assert.doesNotMatch(help, /back ?up/i, path);
    if (/ (delete|deleted|undelete|revert)$/.test(path)) assert.doesNotMatch(help, /restor/i, path);
  }
});

Deno.test("a help with headings has every command under one of them", async () => {
  for (const path of [[], ["spaces"], ["cluster"], ["admin"]]) {
    const { stdout } = await runIn({}, ...path, "--help");
    assert.doesNotMatch(stdout, /^Commands:\n {2}(?!help )/m);
  }
});

Deno.test("a destructive command asks on a terminal, also with --json, but neither with --yes nor in a script", async () => {
  await using fleet = await fleetFixture();
  await fleet.addSpaces("root", { web: "running", old: "stopped" });
  await fleet.addTemplate("other");
  await fleet.knot("root", "tokens create ci");
  const lines = [
    "users delete ben",
    "tokens delete ci",
    "users service-password --generate",
    "spaces delete old",
    "spaces edit old --template other",
    "spaces update web",
    "spaces rebuild web",
    "spaces unshare web",
    "spaces import web home.tar",
    "spaces restore web --undo",
    "spaces git-key --rotate",
    "spaces git-credentials delete example.com",
    "admin set-password ann",
    "admin reset-totp ann",
    "admin reseal --accept-loss",
  ];
  for (const line of lines) {
    for (const json of line === "spaces update web" ? [""] : ["", " --json"]) {
      const { code, stdout, stderr } = await fleet.knot("root", line + json, { answer: "n" });
      assert.deepEqual([code, stdout], [1, ""], line);
      assert.match(stderr, /\[y\/N\] knot: Nothing was changed\n$/, line);
    }
  }
  const ran = [
    await fleet.knot("root", "users delete ben --json", { answer: "y" }),
    await fleet.knot("root", "tokens delete ci --json -y", { answer: "n" }),
    await fleet.knot("root", "spaces delete old --json"),
    await fleet.knot("root", "spaces update web --force --json"),
    await fleet.knot("root", "spaces stop web --json"),
    await fleet.knot("root", "spaces start web --json"),
    await fleet.knot("root", "spaces stop web --json", { answer: "n" }),
    await fleet.knot("root", "spaces undelete old --json"),
  ];
  assert.deepEqual(ran.filter(({ code }) => code !== 0), []);
  assert.deepEqual(ran.map(({ stdout }) => JSON.parse(stdout)).slice(3).map((json) => json[0]?.result ?? json.name), [
    "updated",
    "stopped",
    "web",
    "stopped",
    "old",
  ]);
});

Deno.test("stop and restart ask only if a scheduler discards the space's files", async () => {
  const env = { KNOT_SERVER: "http://127.0.0.1:3000", KNOT_TOKEN: "t" };
  for (const action of ["stop", "restart"]) {
    for (const [platform, exitCode] of [["docker", 0], ["nomad", 1], ["kubernetes", 1]] as const) {
      const fetch = () => Promise.resolve(Response.json({ platform, state: "running" }));
      const { code } = await runIn({ io: { env, fetch, stdinIsTerminal: true } }, "spaces", action, "web", "--no-wait");
      assert.equal(code, exitCode, `${action} on ${platform}`);
    }
  }
});

Deno.test("a former flag has the effect of the one that replaced it", async () => {
  const requestOf = async (line: string) => {
    const urls: string[] = [];
    const fetch = (url: string) => (urls.push(url), Promise.resolve(new Response(null, { status: 500 })));
    await runIn({ io: { fetch, env: { KNOT_SERVER: "http://127.0.0.1:3000", KNOT_TOKEN: "t" } } }, ...line.split(" "));
    return urls.join();
  };
  for (const flag of ["--node", "--server"]) {
    assert.match(await requestOf(`spaces move web ${flag} knot2`), /node_id=knot2/);
    assert.match(await requestOf(`spaces recover ${flag} knot2`), /node_id=knot2/);
  }
  for (const given of ["--actor ann --from 2027 --to 2028", "--user ann --since 2027 --until 2028"]) {
    assert.match(await requestOf(`audit --all-servers ${given}`), /actor=ann.*from=2027&to=2028/);
  }
  assert.equal((await runIn({}, "cluster", "drain", "knot1", "--to", "knot2", "--status")).code, 2);
});

Deno.test("Ctrl-C says that the work continues, and how to cancel it", async () => {
  await using fleet = await fleetFixture();
  await fleet.addSpaces("ann", { web: "new" });
  let listeners = 0;
  const onInterrupt = (listener: () => void) => (listeners++, listener(), () => void listeners--);
  const stderrOf = async (line: string) => (await fleet.knot("ann", line, { io: { onInterrupt } })).stderr;
  assert.match(await stderrOf("spaces start web"), /continues to start.*cancel it with knot spaces stop web\n/);
  assert.match(await stderrOf("spaces wait web"), /continues.*knot spaces cancel web/);
  assert.equal(listeners, 0);
});

Deno.test("an error names a no-break space or a curly quote in arguments and files", async () => {
  const files = {
    "/work/space.toml": "# “A comment”\n[server]\nzone =\u00a0'eu'\n",
    "/work/quote.toml": "[server]\nzone = “eu”\n",
    "/work/other.toml": "# “A comment”\n[server]\nzone = eu\n",
    "/work/key.yaml": "max_spaces:\u00a05\n",
    "/work/quote.yaml": 'name: "team”\nmax_spaces: 5\n',
  };
  const env = { KNOT_SERVER: "http://127.0.0.1:3000", KNOT_TOKEN: "t" };
  const stderrOf = async (...args: string[]) => (await runIn({ files, io: { env } }, ...args)).stderr;
  assert.match(await stderrOf("validate", "space.toml"), /Line 3 has a no-break space \(U\+00A0\)/);
  assert.match(await stderrOf("validate", "quote.toml"), /Line 2 has a curly quote \(U\+201C\)/);
  assert.doesNotMatch(await stderrOf("validate", "other.toml"), /curly/);
  assert.match(await stderrOf("groups", "create", "team", "-f", "key.yaml"), /Line 1 has a no-break space/);
  assert.match(await stderrOf("groups", "create", "team", "-f", "quote.yaml"), /Line 1 has a curly quote/);
  assert.match(await stderrOf("spaces", "list", "--zone\u00a0eu"), /Argument 3 has a no-break space/);
  assert.match(await stderrOf("server", "--listen", "“:3000”"), /Argument 3 has a curly quote/);
});
