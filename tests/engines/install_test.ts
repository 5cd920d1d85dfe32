import assert from "node:assert/strict";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { ROOT, runProgram } from "../../tools/build/subprocess.ts";
import { Cluster, knot, KnotProcess, until } from "../support/mod.ts";
import { startEngine } from "../support/engines/real_engine.ts";
import { createSpace } from "../support/engines/space_with_terminal.ts";
import { SystemTerminal } from "../support/engines/system_terminal.ts";

const DOWNLOAD_BYTES = 1024 ** 3;
const MEMORY_LIMIT_BYTES = 500e6;
const DOWNLOAD_TIMEOUT_MS = 300_000;

/** Installs the current commit from a clone, then deletes the clone. */
async function installFromClone(directory: string): Promise<string> {
  const clone = join(directory, "clone");
  await runProgram("git", ["clone", "--depth=1", pathToFileURL(ROOT).href, clone]);
  const env = { DENO_INSTALL_ROOT: directory };
  const { success, stderr } = await new Deno.Command(Deno.execPath(), {
    args: ["task", "install", "--form=self-extracting"],
    cwd: clone,
    env,
  }).output();
  assert.ok(success, new TextDecoder().decode(stderr));
  await Deno.remove(clone, { recursive: true });
  return join(directory, "bin", "knot");
}

/** Waits for `client` to exit, and kills both processes if their combined peak resident memory exceeds the limit. */
async function enforceMemoryLimit(client: KnotProcess, server: KnotProcess): Promise<number> {
  const peakOf = async ({ pid }: KnotProcess) => {
    const status = await Deno.readTextFile(`/proc/${pid}/status`).catch(() => "");
    return Number(/^VmHWM:\s+(\d+)/m.exec(status)?.[1] ?? 0) * 1024;
  };
  let peakBytes = 0;
  await until("the download ends", DOWNLOAD_TIMEOUT_MS, async () => {
    peakBytes = Math.max(peakBytes, await peakOf(client) + await peakOf(server));
    if (peakBytes > MEMORY_LIMIT_BYTES) [client, server].forEach((process) => process.signal("SIGKILL"));
    return client.ended !== undefined;
  });
  return peakBytes;
}

Deno.test("knot installed from a clone works after the clone is deleted", async (test) => {
  await using cleanup = new AsyncDisposableStack();
  const directory = await Deno.makeTempDir({ prefix: "knot-install-" });
  cleanup.defer(() => Deno.remove(directory, { recursive: true }));
  const binary = await installFromClone(directory);
  await using engine = await startEngine("podman");

  await using cluster = await Cluster.start({ servers: 1, transport: "wss", binary, engine });
  const [host] = cluster.servers, [admin] = await cluster.signIn();
  await host.stop(); // Hashing the password has raised this process's peak memory.
  await host.start();
  await host.ready();
  await createSpace(admin);
  const env = {
    KNOT_SERVER: host.url,
    KNOT_TOKEN: admin.token!,
    KNOT_CA_FILE: host.settings.certificates?.caFile ?? "",
  };
  const spaces = async (...args: string[]) => {
    const { code, stderr } = await knot(["spaces", ...args], { binary, env });
    assert.equal(code, 0, stderr);
  };
  await spaces("start", "web-shop");

  await test.step("knot spaces shell opens a shell", async () => {
    await using terminal = new SystemTerminal(`${binary} spaces shell web-shop; echo "code $?"`, {
      ...env,
      XDG_CACHE_HOME: directory,
    });
    await terminal.waitForOutput(/ # /);
    await terminal.type("exit $((6 * 7))\r");
    await terminal.waitForOutput(/code 42/);
  });

  await test.step("a 1 GiB download keeps server and CLI together under 500 MB", async () => {
    await spaces("exec", "web-shop", "--", "truncate", "-s", String(DOWNLOAD_BYTES), "/tmp/large");
    const copy = new KnotProcess(["spaces", "cp", "web-shop:/tmp/large", directory], { binary, env });
    cleanup.defer(() => copy.signal("SIGKILL"));
    console.log(`Peak resident memory: ${Math.round(await enforceMemoryLimit(copy, host.process) / 1e6)} MB`);
    assert.equal(copy.ended?.code, 0, copy.lines.join("\n"));
    assert.equal((await Deno.stat(join(directory, "large"))).size, DOWNLOAD_BYTES);
  });
});
