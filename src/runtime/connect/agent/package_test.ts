import assert from "node:assert/strict";
import { systemClock } from "../../../base/mod.ts";
import type { Command, ToolArchive } from "../../drivers/mod.ts";
import type { LocalSpace } from "../connection.ts";
import { Agents } from "./agents.ts";
import { buildAgentPackage } from "./package.ts";

const LIBRARIES = "ld.so libc.so.6 libm.so.6 libdl.so.2 librt.so.1 libpthread.so.0 libgcc_s.so.1".split(" ");
const ignore = Deno.build.os !== "linux";

/** Creates a `server.agent_runtime_dir` whose runtime is an ELF header without a loader. */
async function runtimeDirectory() {
  const runtimeDir = await Deno.makeTempDir(), directory = `${runtimeDir}/testarch`;
  await Deno.mkdir(directory);
  await Deno.writeTextFile(`${directory}/deno`, "\x7fELF\x02\x01".padEnd(64, "\0"));
  for (const name of LIBRARIES) await Deno.writeTextFile(`${directory}/${name}`, "old");
  const config = { runtimeDir, runtimeMirror: "", cacheDir: "" };
  return { directory, config, [Symbol.asyncDispose]: () => Deno.remove(runtimeDir, { recursive: true }) };
}

Deno.test("after an update of the host's C library, the next installation has the new one", { ignore }, async () => {
  await using runtime = await runtimeDirectory();
  const installed: { id: string; archive: string }[] = [];
  /** Runs in a space that has the architecture "testarch" and nothing else, so no agent starts. */
  const exec = ({ command }: Command) => {
    const isBridge = command.includes("knot-bridge"), answer = command.includes("uname -m") ? "testarch" : "no";
    const output = isBridge ? [] : [{ stream: "stdout", bytes: new TextEncoder().encode(answer) }];
    const exitCode = () => Promise.resolve(isBridge ? 127 : 0);
    const ignored = () => Promise.resolve();
    return Promise.resolve({
      output: ReadableStream.from(output),
      exitCode,
      write: ignored,
      closeInput: ignored,
      close() {},
    });
  };
  const driver = {
    exec: (_instance: unknown, command: Command) => exec(command),
    installTool: async (_instance: unknown, { id, pack }: ToolArchive) =>
      void installed.push({ id, archive: await new Response(pack(".")).text() }),
  };
  const log = { debug() {}, info() {}, error() {}, warn() {} };
  const agents = new Agents({ config: runtime.config, clock: systemClock, log });
  const install = (id: string) =>
    assert.rejects(
      agents.ensure({ space: { name: id }, instance: { id, spaceId: id }, driver, exec } as unknown as LocalSpace),
    );
  await install("first");
  await install("second");
  await Deno.writeTextFile(`${runtime.directory}/libc.so.6`, "the updated library");
  await install("third");
  assert.deepEqual(
    installed.map(({ id, archive }) => [id === installed[0].id, archive.includes("the updated library")]),
    [
      [true, false],
      [true, false],
      [false, true],
    ],
  );
});

Deno.test("the agent starts with its hard limit on open files as the soft one", { ignore }, async () => {
  await using runtime = await runtimeDirectory();
  const { startScript } = await buildAgentPackage("testarch", runtime.config);
  const directory = runtime.config.runtimeDir;
  await Deno.writeTextFile(`${directory}/knot-agent`, "#!/bin/sh\nulimit -Sn\n", { mode: 0o755 });
  const args = ["-c", `ulimit -Sn 100; ulimit -Hn 200; ${startScript}`, "sh", directory, "name"];
  assert.equal(new TextDecoder().decode((await new Deno.Command("sh", { args }).output()).stdout), "200\n");
});
