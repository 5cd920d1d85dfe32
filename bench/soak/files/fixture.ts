/** Real servers with two spaces that share their owner's volume, and whose every edit is tracked. */

import assert from "node:assert/strict";
import { createTarDecoder } from "modern-tar";
import { DEADLINE_MS, shell, SPACE_PATH, untilRunning } from "../../../tests/engines/move/space.ts";
import { VOLUME_DISK_BYTES } from "../../../tests/engines/move/faults.ts";
import { type RealEngine, startEngine } from "../../../tests/support/engines/real_engine.ts";
import { snapshotFlags } from "../../../tests/support/engines/snapshots.ts";
import { type ApiClient, until } from "../../../tests/support/mod.ts";
import { NamespaceCluster } from "../../../tests/support/netns/mod.ts";

/** The index of the snapshot server. The other two are hosts, with Docker and Podman. */
export const SNAPSHOT_SERVER = 2;
/** The space that stays on the first host, and mounts the owner's volume there at /shared. */
export const SIBLING_PATH = "/api/spaces/blog";
/** The size limit of each repository. */
export const REPOSITORY_MEGABYTES = 10;
const STORAGE_FLAGS = [
  `--snapshots-max-repository-size=${REPOSITORY_MEGABYTES}MB`,
  "--snapshots-keep-hourly=1",
  "--snapshots-keep-daily=0",
  "--snapshots-keep-weekly=0",
];

/** Three servers in network namespaces. */
export interface FilesFixture extends AsyncDisposable {
  readonly cluster: NamespaceCluster;
  readonly engines: readonly RealEngine[];
  /** Holds the snapshot repositories in `snapshots`, and copies of data directories. */
  readonly directory: string;
  /** The names of the files that have been written so far. */
  readonly edits: string[];
}

/** Starts a {@link FilesFixture}. */
export async function startFilesFixture(): Promise<FilesFixture> {
  await using stack = new AsyncDisposableStack();
  const directory = stack.adopt(await Deno.makeTempDir(), (path) => Deno.remove(path, { recursive: true }));
  const engines = await Array.fromAsync(
    ["docker", "podman"] as const,
    async (name) => stack.use(await startEngine(name, { volumeDiskBytes: VOLUME_DISK_BYTES })),
  );
  const serverArgs = (index: number) =>
    index === SNAPSHOT_SERVER ? [...snapshotFlags(`${directory}/snapshots`), ...STORAGE_FLAGS] : snapshotFlags();
  const cluster = stack.use(await NamespaceCluster.start({ servers: 3, transport: "udp", engines, serverArgs }));
  const resources = stack.move();
  return { cluster, engines, directory, edits: [], [Symbol.asyncDispose]: () => resources.disposeAsync() };
}

/** Creates the sibling with the space's template, and starts it. */
export async function createSibling(api: ApiClient): Promise<void> {
  const { template_id, zone } = await api.get(SPACE_PATH);
  await api.create("/api/spaces", { name: "blog", template_id, zone });
  await api.request("POST", `${SIBLING_PATH}/start`);
}

/** Writes a new file to the space's own volume, and one each to the owner's volume of the space and its sibling. */
export async function edit({ cluster: { admins: [api] }, edits }: FilesFixture): Promise<void> {
  const [own, users] = [`edit-${edits.length}`, `edit-${edits.length + 1}`];
  const script = `echo ${own} >/work/${own}; echo ${users} >/shared/${users}; echo written`;
  await until("The space takes an edit", DEADLINE_MS, () => shell(api, script));
  const siblings = `edit-${edits.length + 2}`;
  await runInSibling(api, `echo ${siblings} >/shared/${siblings}`);
  edits.push(own, users, siblings);
}

/** Lists the edits in the space's own volume, or in both. */
export async function editsInSpace(api: ApiClient, directories = "/work"): Promise<string[]> {
  const script = `find ${directories} -name 'edit-*' -exec cat {} +; echo end`;
  return (await until("The space responds", DEADLINE_MS, () => shell(api, script))).split("\n").filter(isEdit);
}

/** Lists the edits in the owner's volume that the sibling mounts. */
export async function editsInSibling(api: ApiClient): Promise<string[]> {
  return (await runInSibling(api, "find /shared -name 'edit-*' -exec cat {} +")).split("\n").filter(isEdit);
}

/** Checks that a user can still get every edit: from a space, or by downloading an unused volume. */
export async function assertEditsExist({ cluster: { admins }, edits }: FilesFixture): Promise<void> {
  const missing = new Set(edits);
  for (const name of await editsInSpace(admins[0], "/work /shared")) missing.delete(name);
  for (const name of await editsInSibling(admins[0])) missing.delete(name);
  for (const api of admins) {
    const { volumes }: { volumes: { name: string; reason: string }[] } = await api.get("/api/volumes/unused");
    // Those that can expire do not count.
    for (const { name } of volumes.filter(({ reason }) => !["moved", "move_aborted"].includes(reason))) {
      if (missing.size > 0) { for (const found of await editsInVolume(api, name)) missing.delete(found); }
    }
  }
  assert.deepEqual([...missing], [], "Edits are neither in a space nor in a volume that is kept");
}

/** Waits until the servers agree and nothing is in progress, undeletes the space if necessary, and starts it. */
export async function settle({ cluster }: FilesFixture): Promise<void> {
  await cluster.allAlive(DEADLINE_MS);
  await until("The servers agree on a running space", DEADLINE_MS, async () => {
    const views = await Promise.all(cluster.admins.map(viewOf));
    assert.equal(new Set(views.map((view) => JSON.stringify(view))).size, 1, JSON.stringify(views));
    const [{ state, phases }] = views;
    assert.ok(phases.every((phase) => [undefined, "done", "failed", "cancelled"].includes(phase)), phases.join());
    if (state === undefined) await undelete(cluster.admins);
    else if (state === "stopped" || state === "failed") await cluster.admins[0].request("POST", `${SPACE_PATH}/start`);
    return state === "running";
  });
  await untilRunning(cluster.admins[0]);
}

/** Undeletes the space on the server that has its volumes, and returns whether one did. */
export async function undelete(admins: readonly ApiClient[]): Promise<boolean> {
  for (const api of admins) {
    const { spaces: [deleted] } = await api.get("/api/spaces/deleted");
    if (deleted) return (await api.request("POST", `/api/spaces/${deleted.space_id}/undelete`)).status === 201;
  }
  return false;
}

function runInSibling(api: ApiClient, script: string): Promise<string> {
  return until("The sibling responds", DEADLINE_MS, async () => {
    const input = { command: "sh", args: ["-ec", `${script}; echo end`] };
    const { body } = await api.request("POST", `${SIBLING_PATH}/run-command`, input);
    assert.ok(body.success, JSON.stringify(body));
    return body.output;
  });
}

async function viewOf(api: ApiClient): Promise<{ id?: string; state?: string; host?: string; phases: string[] }> {
  const [space, ...tasks] = await Promise.all(
    ["", "/move", "/restore", "/snapshot"].map(async (path) => {
      const { status, body } = await api.request("GET", SPACE_PATH + path);
      assert.ok(status === 200 || status === 404, body.error);
      return body;
    }),
  );
  return { id: space.space_id, state: space.state, host: space.node_id, phases: tasks.map(({ phase }) => phase) };
}

async function editsInVolume({ url, token }: ApiClient, name: string): Promise<string[]> {
  const headers = { Authorization: `Bearer ${token}` };
  const response = await fetch(`${url}/api/volumes/unused/${name}/download`, { headers });
  if (!response.ok) throw new Error(`Cannot download volume ${name}: ${await response.text()}`);
  const found: string[] = [];
  for await (const { header, body } of response.body!.pipeThrough(createTarDecoder())) {
    const text = await new Response(body).text();
    if (header.name.startsWith("volume/edit-")) found.push(text.trim());
  }
  return found;
}

function isEdit(line: string): boolean {
  return line.startsWith("edit-");
}
