import assert from "node:assert/strict";
import { silentLogger, systemClock } from "../../src/base/mod.ts";
import { closeStream } from "../../src/channels/mod.ts";
import { createTool, memoryFile } from "../../src/runtime/connect/agent/tools.ts";
import { Agents, ensureTool, type LocalSpace } from "../../src/runtime/connect/mod.ts";
import { runScript, scriptOutput } from "../../src/runtime/drivers/mod.ts";
import { openEngine } from "../../src/runtime/drivers/docker/open_engine.ts";
import type { Command, ToolArchive } from "../../src/runtime/drivers/mod.ts";
import { until } from "../support/mod.ts";
import { startEngine, TEST_IMAGE } from "../support/engines/real_engine.ts";
import { DEADLINE_MS } from "../support/engines/ssh_client.ts";
import { engineRequest, importImage } from "../support/engines/ssh_fixture.ts";

const TOOLS = { Binds: ["knot-tools:/.knot:ro,nocopy"] };

for (const name of ["docker", "podman"] as const) {
  Deno.test(`the agent is injected into ${name} containers`, async (t) => {
    await using real = await startEngine(name);
    using engine = openEngine(real);
    await using stack = new AsyncDisposableStack();
    const createAgents = (runtimeDir = "") => {
      const config = { runtimeDir, runtimeMirror: "", cacheDir: "" };
      return stack.adopt(new Agents({ config, clock: systemClock, log: silentLogger }), (agents) => agents.close());
    };
    const agents = createAgents();
    const startSpace = async (options: object, { viaExec = false } = {}): Promise<LocalSpace> => {
      const body = JSON.stringify({ Image: TEST_IMAGE, Cmd: ["sleep", "1000"], StopSignal: "SIGKILL", ...options });
      const { Id: id } = JSON.parse(await engineRequest(real, "/containers/create", body));
      await engine.start(id);
      return {
        space: { name: "box" },
        instance: { id, spaceId: id },
        driver: {
          exec: (_: unknown, command: Command) => engine.run(id, command),
          ...!viaExec && { installTool: (_: unknown, tool: ToolArchive) => engine.installTool(id, tool) },
        },
        exec: ({ command }) => engine.run(id, { command: [command].flat() }),
      } as LocalSpace;
    };

    await t.step("musl and unprivileged read-only containers share one concurrent installation", async () => {
      const spaces = [
        await startSpace({ Image: await importImage(real, "musl"), HostConfig: TOOLS, Env: ["DENO_V8_FLAGS=--help"] }),
        await startSpace({ User: "12345", HostConfig: { ...TOOLS, ReadonlyRootfs: true, CapDrop: ["ALL"] } }),
      ];
      await Promise.all(spaces.map((space) => assertAgentWorks(agents, space)));
      assert.match((await runScript(spaces[0].exec, "touch /.knot/file", { operation: "write" })).stderr, /Read-only/);
      assert.equal((await engine.containers({})).length, spaces.length);
    });

    await t.step("a container without the volume gets a copy, and a killed agent restarts", async () => {
      const space = await startSpace({ User: "12345" });
      await assertAgentWorks(agents, space);
      await scriptOutput(space.exec, "kill -9 $(pidof knot-agent)", { operation: "kill the agent" });
      await until("the agent restarts", DEADLINE_MS, () => assertAgentWorks(agents, space).then(() => true));
    });

    await t.step("the volume keeps the last two versions of each tool, and a removed one can return", async () => {
      const space = await startSpace({ HostConfig: TOOLS });
      const install = async (name: string, version: string) => {
        await ensureTool(space, createTool(name, [memoryFile("version", new TextEncoder().encode(`${version}\n`))]));
        return await scriptOutput(space.exec, "sort /.knot/*/version | xargs", { operation: "list the versions" });
      };
      await install("other", "x");
      await install("tool", "1");
      assert.equal(await install("tool", "2"), "1 2 x");
      assert.equal(await install("tool", "3"), "2 3 x");
      assert.equal(await install("tool", "1"), "1 3 x");
    });

    if (name === "podman") return; // The remaining steps do not depend on the engine.

    await t.step("a driver without installTool installs through exec", async () => {
      const HostConfig = { ReadonlyRootfs: true, Tmpfs: { "/.knot": "exec,mode=1777" } };
      await assertAgentWorks(agents, await startSpace({ User: "12345", HostConfig }, { viaExec: true }));
    });

    await t.step("a configured runtime without libraries uses the image's glibc, or reports its absence", async () => {
      const directory = stack.adopt(await Deno.makeTempDir(), (path) => Deno.remove(path, { recursive: true }));
      await Deno.mkdir(`${directory}/${Deno.build.arch}`);
      await Deno.symlink(Deno.execPath(), `${directory}/${Deno.build.arch}/deno`);
      const configured = createAgents(directory);
      await assertAgentWorks(
        configured,
        await startSpace({ Image: await importImage(real, "glibc"), HostConfig: TOOLS }),
      );
      await assert.rejects(configured.of(await startSpace({ HostConfig: TOOLS })).ports(), /must provide glibc/);
    });
  });
}

async function assertAgentWorks(agents: Agents, space: LocalSpace): Promise<void> {
  const agent = agents.of(space);
  await assert.rejects(agent.dial({ port: 7000 }), { code: "connection_refused" });
  const listener = await agent.listen({ port: 7000 });
  assert.deepEqual(await agent.ports(), [7000]);
  const outgoing = await agent.dial({ port: 7000 });
  const { value: incoming } = await listener.connections[Symbol.asyncIterator]().next();
  await outgoing.write(Uint8Array.of(1, 2));
  assert.deepEqual([...await incoming.read()], [1, 2]);
  await closeStream(outgoing);
  listener.close();
}
