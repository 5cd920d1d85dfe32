/** Reads and writes whole volumes through a helper container. */

import { z } from "zod";
import { DriverError } from "../driver.ts";
import { scriptOutput, scriptTest } from "../script.ts";
import { type EngineClient, ignoreStatus } from "./client.ts";
import type { Engine, HelperSpec } from "./engine.ts";
import { commandCalls } from "./process.ts";
import { withoutDevices } from "./without_devices.ts";

const MOUNT_POINT = "/volume";
/** Bounds the reading or writing of an archive, and the life of a helper whose server has crashed. */
const ARCHIVE_TIMEOUT_MS = 12 * 3_600_000;
const SYNC_TIMEOUT_MS = 10 * 60_000;
/** The label of a helper container. Its value is the name of the volume. */
export const HELPER_LABEL = "knot.volume-helper";

const Identified = z.object({ Id: z.string() });

/** Creates the calls that read and write volumes as tar archives. */
export function volumeArchiveCalls(client: EngineClient): Pick<Engine, "readVolume" | "writeVolume"> {
  return {
    async readVolume(spec) {
      const operation = `read volume "${spec.name}"`;
      await using resources = new AsyncDisposableStack();
      const id = await startHelper(client, spec, resources);
      const archive = client.name === "podman" ? await runTar(client, id, spec) : await client.open({
        operation,
        path: `/containers/${id}/archive`,
        query: { path: MOUNT_POINT },
        bodyTimeoutMs: ARCHIVE_TIMEOUT_MS,
        signal: spec.signal,
      });
      const owned = resources.move();
      return ReadableStream.from((async function* () {
        await using _helper = owned;
        yield* archive;
      })());
    },

    async writeVolume(spec, archive) {
      const operation = `write volume "${spec.name}"`;
      await using resources = new AsyncDisposableStack();
      const id = await startHelper(client, spec, resources);
      // By default, Podman gives the files to the container's user.
      const query = { path: "/", copyUIDGID: "false" };
      await client.done({
        operation,
        method: "PUT",
        path: `/containers/${id}/archive`,
        query,
        body: client.idRange === undefined ? archive : ReadableStream.from(withoutDevices(archive)),
        timeoutMs: ARCHIVE_TIMEOUT_MS,
        signal: spec.signal,
      });
      await scriptOutput((command) => commandCalls(client).run(id, command), `sync -f ${MOUNT_POINT} || sync`, {
        operation: `flush volume "${spec.name}" with the image's "sync"`,
        timeoutMs: SYNC_TIMEOUT_MS,
      });
    },
  };
}

/** Archives with the image's `tar`, because Podman's archive API reports the container's user as every file's owner. */
async function runTar(
  client: EngineClient,
  id: string,
  { name, signal }: HelperSpec,
): Promise<AsyncIterable<Uint8Array>> {
  const { run } = commandCalls(client), operation = `read volume "${name}"`;
  if (!await scriptTest((command) => run(id, command), "command -v tar >/dev/null", { operation })) {
    throw new DriverError("rejected", `Cannot ${operation} from Podman: the image has no "tar"`);
  }
  // GNU tar exits with 1 if a file of a running space changes while it is read.
  const script = 'tar -c -f - -C / "$0" || { [ $? = 1 ] && tar --version | grep -q GNU; }';
  const process = await run(id, { command: ["sh", "-c", script, MOUNT_POINT.slice(1)] });
  return (async function* () {
    for await (const { stream, bytes } of process.output) {
      signal.throwIfAborted();
      if (stream === "stdout") yield bytes;
    }
    const code = await process.exitCode();
    if (code !== 0) throw new DriverError("transient", `Cannot ${operation}: tar exited with code ${code}`);
  })();
}

/** Removes a volume's helpers, including any that a crash left behind. */
export async function removeVolumeHelpers(client: EngineClient, name: string): Promise<void> {
  const operation = `remove the helper container of volume "${name}"`;
  const query = { all: "true", filters: JSON.stringify({ label: [`${HELPER_LABEL}=${name}`] }) };
  for (const { Id } of await client.json(z.array(Identified), { operation, path: "/containers/json", query })) {
    await ignoreStatus(
      [404],
      client.done({ operation, method: "DELETE", path: `/containers/${Id}`, query: { force: "true", v: "true" } }),
    );
  }
}

/** Starts a helper and adds its removal to `resources`. Podman only reaches a volume's root in a running container. */
async function startHelper(
  client: EngineClient,
  { name, image }: HelperSpec,
  resources: AsyncDisposableStack,
): Promise<string> {
  const operation = `start a helper container for volume "${name}"`;
  // Mounting a missing volume would create it empty.
  await client.done({ operation, path: `/volumes/${encodeURIComponent(name)}` });

  const body = {
    Image: image,
    User: "0",
    WorkingDir: "/",
    Entrypoint: ["sh"],
    Cmd: ["-c", `sleep ${ARCHIVE_TIMEOUT_MS / 1000}`],
    StopSignal: "SIGKILL",
    Healthcheck: { Test: ["NONE"] },
    Labels: { [HELPER_LABEL]: name },
    HostConfig: { Binds: [`${name}:${MOUNT_POINT}:nocopy`], NetworkMode: "none" },
  };
  const { Id } = await client.json(Identified, { operation, method: "POST", path: "/containers/create", body });
  // Only this helper is removed, because exports can overlap. A leftover goes when the volume is removed.
  const query = { force: "true", v: "true" };
  resources.defer(() => client.done({ operation, method: "DELETE", path: `/containers/${Id}`, query }).catch(() => {}));
  await client.done({ operation, method: "POST", path: `/containers/${Id}/start` });
  return Id;
}
