import assert from "node:assert/strict";
import { scaffold } from "../config/mod.ts";
import { generateKey } from "./server/genkey.ts";
import { runIn } from "./run_fixture.ts";
import { VERSION } from "./version.ts";

Deno.test("knot without arguments, --help and help list the commands", async () => {
  for (const args of [[], ["--help"], ["-h"], ["help"]]) {
    const { code, stdout, stderr } = await runIn({}, ...args);
    assert.equal(code, 0);
    assert.equal(stderr, "");
    for (const command of ["server", "validate", "ping", "cluster", "admin", "connect", "users", "audit", "version"]) {
      assert.match(stdout, new RegExp(`^  ${command}\\b`, "m"));
    }
    assert.match(stdout, /Examples:/);
  }
});

Deno.test("long lists of commands are grouped under headings", async () => {
  assert.match((await runIn({}, "help")).stdout, /\nSign in:\n {2}connect <URL> .*\nWork in spaces:\n {2}spaces /s);
  assert.match((await runIn({}, "spaces", "--help")).stdout, /\nFollow operations:\n {2}wait <NAME> /);
});

Deno.test("every command has help with an example", async () => {
  const commands = ["server", "genkey", "scaffold", "validate", "ping", "cluster", "admin", "version"];
  const below = [
    "cluster members",
    "admin create-user",
    "admin set-password",
    "admin reset-totp",
    "admin check",
    "help",
  ];
  for (const command of [...commands, ...below, "completion"]) {
    const { code, stdout } = await runIn({}, ...command.split(" "), "--help");
    assert.equal(code, 0, command);
    assert.match(stdout, /Examples?:\n/, command);
  }
});

Deno.test("knot help covers nested subcommands", async () => {
  for (const path of [["server"], ["admin", "create-user"], ["cluster", "members"]]) {
    const { code, stdout } = await runIn({}, "help", ...path);
    assert.equal(code, 0);
    assert.equal(stdout, (await runIn({}, ...path, "--help")).stdout);
  }
});

Deno.test("knot version and --version print the bare version", async () => {
  for (const args of [["version"], ["--version"], ["-v"], ["-V"]]) {
    assert.deepEqual(await runIn({}, ...args), { code: 0, stdout: `${VERSION}\n`, stderr: "" });
  }
});

Deno.test("knot admin --help lists alternatives to upstream-only commands", async () => {
  const { stdout } = await runIn({}, "admin", "--help");
  assert.match(stdout, /\nTo rename a zone, .*server\.zone/);
});

Deno.test("a usage error prints a one-line hint and exits with code 2", async () => {
  const usageErrors: Array<[args: string[], line: RegExp]> = [
    [["srever"], /^knot: unknown command 'srever': did you mean server\?\n$/],
    [["help", "srever"], /^knot: unknown command 'srever'; available commands: server, .*\n$/],
    [["help", "admin", "nobody"], /^knot: unknown command 'nobody'; available commands: create-user, .*\n$/],
    [["server", "--liste", ":1"], /^knot: unknown option '--liste': did you mean --listen\?\n$/],
    [["server", "--listen"], /^knot: option '-l, --listen <ADDRESS>' argument missing: see knot server --help\n$/],
    [["users", "rm", "ann"], /^knot: unknown command 'rm': see knot users --help\n$/],
    [["users", "list", "—json"], /^knot: .*: long options start with two hyphens: --json\n$/],
    [["genkey", "x"], /^knot: too many arguments.*\n$/],
    [["cluster", "join", "s3cret"], /^knot: too many arguments.* but got 1: see knot cluster join --help\n$/],
    [["secrets", "set", "A", "--value=s3cret"], /^knot: unknown option '--value': see knot secrets set --help\n$/],
    [["scaffold"], /^knot: Specify which configuration to print: --server\n$/],
    [["admin", "create-user", "ann"], /^knot: missing required argument 'EMAIL': see knot admin create-user --help\n$/],
    [["completion", "tcsh"], /^knot: .*'tcsh'.*bash, zsh, fish.*\n$/],
  ];
  for (const [args, line] of usageErrors) {
    const { code, stdout, stderr } = await runIn({}, ...args);
    assert.equal(code, 2, args.join(" "));
    assert.equal(stdout, "");
    assert.match(stderr, line);
  }
});

Deno.test("knot genkey prints the bare key into a pipe, and upstream's form at a terminal", async () => {
  const piped = await runIn({}, "genkey");
  assert.match(piped.stdout, /^[A-Za-z0-9]{32}\n$/);
  const shown = await runIn({ io: { stdoutIsTerminal: true } }, "genkey");
  assert.match(shown.stdout, /^Encryption Key: [A-Za-z0-9]{32}\n\n$/);
  assert.notEqual(piped.stdout.slice(0, 32), shown.stdout.slice(16, 48));
});

Deno.test("generateKey() discards bytes that would cause modulo bias", () => {
  let next = 255;
  const key = generateKey((length) => Uint8Array.from({ length }, () => next--));
  assert.equal(key, "9876543210zyxwvutsrqponmlkjihgfe"); // 255 to 248 are discarded, and 247 maps to the last letter.
});

Deno.test("knot scaffold --server prints the example file", async () => {
  assert.deepEqual(await runIn({}, "scaffold", "--server"), { code: 0, stdout: scaffold(), stderr: "" });
});

Deno.test("knot validate reports how a server would load the file", async () => {
  const files = {
    "/work/good.toml": "[server]\nzone = 'au'\nlisten_agent = ':3010'\n",
    "/work/bad.toml": "[server]\nzones = 'au'\nlisten = 1\n",
  };
  const good = await runIn({ files }, "validate", "good.toml");
  assert.equal(good.code, 0);
  assert.match(good.stdout, /^good\.toml is valid\.\n {2}zone {5}au\n/);
  assert.match(good.stderr, /^knot: warning: good\.toml:3: "server\.listen_agent" is unsupported/);

  const bad = await runIn({ files }, "validate", "bad.toml");
  assert.deepEqual(bad, {
    code: 2,
    stdout: "",
    stderr: 'knot: bad.toml:2: unknown key "server.zones": did you mean "zone"?\n' +
      "knot: bad.toml:3: server.listen must be a quoted string, not 1\n",
  });
  assert.equal((await runIn({ files }, "validate", "none.toml")).code, 2);
  assert.match((await runIn({}, "validate")).stdout, /^No configuration file/);
});

Deno.test("a failure is one line without a stack, and exit code 1", async () => {
  const startServer = () => Promise.reject(new Error("port 3000 is taken\nsecond line"));
  const { code, stderr } = await runIn({ startServer }, "server");
  assert.equal(code, 1);
  assert.equal(stderr, "knot: Cannot start the server: port 3000 is taken\n");

  const whole = await runIn({ startServer: () => Promise.reject(new Error('Cannot open "x": y')) }, "server");
  assert.equal(whole.stderr, 'knot: Cannot open "x": y\n');
});

Deno.test("KNOT_DEBUG=1 adds a stack trace to errors", async () => {
  const startServer = () => Promise.reject(new Error("port 3000 is taken"));
  const { stderr } = await runIn({ startServer, io: { env: { KNOT_DEBUG: "1" } } }, "server");
  assert.match(stderr, /\n {4}at .*\nCaused by: Error: port 3000 is taken\n {4}at /s);
});

Deno.test("knot completion zsh works without a prior compinit", async () => {
  const { stdout } = await runIn({}, "completion", "zsh");
  assert.match(stdout, /^\(\( \$\+functions\[compdef\] \)\) \|\| \{ autoload -U compinit && compinit \}\n/);
});

Deno.test(
  "bash completes the commands and flags of the current subcommand",
  { ignore: Deno.build.os === "windows" },
  async () => {
    const { stdout: script } = await runIn({}, "completion", "bash");
    const complete = (line: string) => {
      const run = `COMP_WORDS=(${line}); COMP_CWORD=$((\${#COMP_WORDS[@]} - 1)); _knot; echo "\${COMPREPLY[*]}"`;
      return new TextDecoder().decode(new Deno.Command("bash", { args: ["-c", script + run] }).outputSync().stdout)
        .trim();
    };
    assert.equal(complete("knot genk"), "genkey");
    assert.equal(complete("knot admin create-u"), "create-user");
    assert.equal(complete("knot spaces start shop --no-w"), "--no-wait");
  },
);

Deno.test("knot completion names every command and flag for each shell", async () => {
  for (const shell of ["bash", "zsh", "fish"]) {
    const { code, stdout } = await runIn({}, "completion", shell);
    assert.equal(code, 0);
    for (const word of ["create-user", "members", "cluster-advertise-addr"]) assert.ok(stdout.includes(word), word);
  }
});
