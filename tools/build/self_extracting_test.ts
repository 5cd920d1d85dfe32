import assert from "node:assert/strict";
import { dirname, join } from "node:path";
import { ENTRY_FILE } from "./bundle.ts";
import { writeSelfExtracting } from "./self_extracting.ts";

/** Builds an executable whose runtime prints its own path and its arguments, one per line. */
async function fixture() {
  const root = await Deno.makeTempDir({ prefix: "knot launcher " });
  const [bundleDir, runtime, output] = ["bundles", "runtime", "executable"].map((name) => join(root, name));
  await Deno.mkdir(bundleDir);
  await Deno.writeTextFile(join(bundleDir, ENTRY_FILE), "");
  await Deno.writeTextFile(runtime, `#!/bin/sh\nprintf '%s\\n' "$0" "$@"\nexit 7\n`, { mode: 0o755 });
  await writeSelfExtracting(bundleDir, { output, runtime });
  return {
    root,
    output,
    async run(env: Record<string, string>, ...args: string[]) {
      const options = { args: [output, ...args], env: { PATH: Deno.env.get("PATH")!, TMPDIR: root, ...env } };
      const { code, stdout, stderr } = await new Deno.Command("sh", { ...options, clearEnv: true }).output();
      return { code, lines: new TextDecoder().decode(stdout).split("\n"), stderr: new TextDecoder().decode(stderr) };
    },
    [Symbol.asyncDispose]: () => Deno.remove(root, { recursive: true }),
  };
}

Deno.test("concurrent first starts share one private copy and pass on arguments and exit code", async () => {
  await using knot = await fixture();
  const results = await Promise.all(Array.from({ length: 6 }, () => knot.run({ HOME: knot.root }, "a b", "*")));
  for (const { code, lines, stderr } of results) {
    assert.deepEqual([code, lines.slice(-3, -1), stderr], [7, ["a b", "*"], ""]);
  }
  assert.equal([...Deno.readDirSync(join(knot.root, ".cache", "knot"))].length, 1);
  assert.equal(Deno.statSync(dirname(results[0].lines[0])).mode! & 0o777, 0o700);
});

Deno.test("a user without a home extracts into the temporary directory, and again after a cleanup", async () => {
  await using knot = await fixture();
  const { lines: [runtime] } = await knot.run({ HOME: join(knot.root, "missing") });
  assert.equal(dirname(dirname(runtime)), join(knot.root, `knot-cache-${Deno.uid()}`));
  await Deno.remove(runtime);
  assert.equal((await knot.run({})).code, 7);
});

Deno.test("a symbolic link in place of the cache directory is rejected", async () => {
  await using knot = await fixture();
  await Deno.symlink(knot.root, join(knot.root, `knot-cache-${Deno.uid()}`));
  const { code, stderr } = await knot.run({});
  assert.equal(code, 1);
  assert.match(stderr, /cache directory.*XDG_CACHE_HOME/);
});

Deno.test("a truncated executable fails and caches nothing", async () => {
  await using knot = await fixture();
  await Deno.truncate(knot.output, Deno.statSync(knot.output).size - 4);
  const { code, stderr } = await knot.run({ XDG_CACHE_HOME: knot.root });
  assert.equal(code, 1);
  assert.match(stderr, /Cannot extract/);
  assert.deepEqual([...Deno.readDirSync(join(knot.root, "knot"))], []);
});

Deno.test("only a server loads its code in advance, and so survives the removal of its cache", async () => {
  const root = await Deno.makeTempDir();
  await using stack = new AsyncDisposableStack();
  stack.defer(() => Deno.remove(root, { recursive: true }));
  const [bundleDir, runtime, output] = ["bundles", "runtime", "executable"].map((name) => join(root, name));
  await Deno.mkdir(bundleDir);
  await Deno.writeTextFile(join(bundleDir, "late.js"), 'console.log("loaded");');
  await Deno.writeTextFile(
    join(bundleDir, ENTRY_FILE),
    'Deno.removeSync(import.meta.dirname, { recursive: true }); await import("./late.js");',
  );
  await Deno.writeTextFile(runtime, `#!/bin/sh\nexec '${Deno.execPath()}' "$@"\n`, { mode: 0o755 });
  await writeSelfExtracting(bundleDir, { output, runtime });
  const run = (command: string) =>
    new Deno.Command("sh", { args: [output, command], env: { XDG_CACHE_HOME: root } }).output();
  assert.equal(new TextDecoder().decode((await run("server")).stdout), "loaded\n");
  assert.match(new TextDecoder().decode((await run("version")).stderr), /late\.js/);
});
