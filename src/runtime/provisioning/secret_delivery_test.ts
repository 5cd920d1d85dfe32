import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { readdirSync } from "node:fs";
import { launch } from "../connect/mod.ts";
import { INSTALL_SECRETS, installationInput } from "./secret_delivery.ts";

/** Runs the real scripts on this machine, with a home directory and an owner of their own. */
function localSpace() {
  const HOME = Deno.makeTempDirSync(), owner = crypto.randomUUID(), directory = `/dev/shm/.knot-secrets-${owner}`;
  const env = { HOME, PATH: Deno.env.get("PATH")!, KNOT_SPACE_ID: "space", KNOT_SECRETS: "" };
  return {
    HOME,
    directory,
    install(secrets: Array<{ name: string; value: string; file?: string }>, { cutAt = Infinity, more = {} } = {}) {
      const input = installationInput(secrets.map((secret) => ({ file: "", ...secret }))).slice(0, cutAt);
      const args = ["-c", INSTALL_SECRETS, "sh", owner, "space", String(secrets.length)];
      const result = spawnSync("sh", args, {
        env: { ...env, ...more },
        input: secrets.length ? input : "",
        encoding: "utf8",
      });
      if (result.status === 0) env.KNOT_SECRETS = result.stdout.trim();
      return result;
    },
    /** Returns the output of a command, followed by its errors. */
    async run(script: string): Promise<string> {
      let output = "";
      await launch(
        ({ command: [program, ...args] }) => {
          const { stdout, stderr } = spawnSync(program, args, { env, encoding: "utf8" });
          output = stdout + stderr.slice(stderr.indexOf("\x07") + 1);
          return Promise.resolve({ output: ReadableStream.from([]) } as never);
        },
        { command: ["sh", "-c", script] },
        { spaceId: "space", shell: "sh", environment: [] },
      );
      return output;
    },
    // Deno lets only a process with all permissions touch /dev.
    [Symbol.dispose]: () => void spawnSync("rm", ["-rf", HOME, directory]),
  };
}

const onLinux = { ignore: Deno.build.os !== "linux" };
const ODD = `it's "$(echo run)" \`id\` \\n %s\n\n-é\x01 `;

Deno.test("a command gets any text unchanged, as a variable or through a link", onLinux, async () => {
  using space = localSpace();
  space.install([{ name: "A", value: ODD }, { name: "B", value: ODD, file: "~/it's $HOME/key" }]);
  assert.equal(await space.run(`printf %s "$A$B"; cat ~/it*/key`), ODD + ODD);
  assert.equal(
    await space.run("stat -c %F ~/it*/key; stat -Lc %a ~/it*/key $KNOT_SECRETS"),
    "symbolic link\n600\n600\n",
  );
});

Deno.test("a command names the remedy if a program has removed the secrets", onLinux, async () => {
  using space = localSpace();
  space.install([{ name: "A", value: "v" }]);
  await space.run(`rm -r ${space.directory}`);
  assert.match(await space.run("true"), /secrets are missing: .* does not exist. Restart the space/);
});

Deno.test("a file secret never replaces a user's file, and its link goes with its path", onLinux, async () => {
  using space = localSpace();
  await space.run("echo mine >~/taken; ln -s /nowhere ~/dangling");
  space.install(["taken", "dangling", "old", "replaced"].map((name) => ({ name, value: "v", file: `~/${name}` })));
  assert.match(
    await space.run("cat ~/taken"),
    /^mine\n.*taken is not at ~\/taken: something else.*\n.*dangling is not at/,
  );
  await space.run("rm ~/replaced; echo edited >~/replaced");
  space.install([{ name: "old", value: "v", file: "~/new" }]);
  assert.equal(await space.run("ls ~; cat ~/new"), "dangling\nnew\nreplaced\ntaken\nv");
  assert.equal(await space.run(`ls ${space.directory}/files | wc -l`), "1\n");
  space.install([]);
  assert.equal(await space.run("ls -A ~"), "dangling\nreplaced\ntaken\n");
  assert.equal(await space.run(`test -e ${space.directory} || echo gone`), "gone\n");
});

Deno.test(
  "a delivery fails without a tmpfs, and one that is cut off leaves the variables as they were",
  onLinux,
  async () => {
    using space = localSpace();
    const onDisk = space.install([{ name: "A", value: "old" }], { more: { KNOT_RUNTIME_BASE: space.HOME } });
    assert.deepEqual([onDisk.status, readdirSync(space.HOME)], [1, []]);
    space.install([{ name: "A", value: "old" }]);
    for (const cutAt of [0, 20, -6]) assert.notEqual(space.install([{ name: "A", value: "new" }], { cutAt }).status, 0);
    assert.equal(await space.run("printenv A"), "old\n");
  },
);
