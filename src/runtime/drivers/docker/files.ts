import { Buffer } from "node:buffer";
import { posix } from "node:path";
import { z } from "zod";
import { DriverError } from "../driver.ts";
import { type EngineClient, ignoreStatus } from "./client.ts";
import type { Engine } from "./engine.ts";

/** 10 GB at 3 MB/s. */
const COPY_TIMEOUT_MS = 60 * 60 * 1000;

/** The directory bit of Go's `os.FileMode`. Podman reports a link's own mode, and adds `isDir`. */
const DIRECTORY_BIT = 2 ** 31;
const STAT = z.object({ mode: z.number(), isDir: z.boolean().optional() });
const MOUNTED = z.object({
  State: z.object({ Running: z.boolean() }),
  HostConfig: z.object({ Tmpfs: z.record(z.string(), z.string()).nullish() }),
  Mounts: z.array(z.object({ Destination: z.string() })),
});

/** Implements the engine's archive endpoints. */
export function fileCalls(client: EngineClient): Pick<Engine, "readFiles" | "isDirectory" | "writeFiles"> {
  return {
    async readFiles(id, path) {
      const operation = `read "${path}"`;
      await requireReachable(client, { id, path, operation });
      return await client.open({
        operation,
        path: `/containers/${id}/archive`,
        query: { path },
        bodyTimeoutMs: COPY_TIMEOUT_MS,
      });
    },

    async isDirectory(id, path) {
      const operation = `inspect "${path}"`;
      const call = {
        operation,
        method: "HEAD",
        path: `/containers/${id}/archive`,
        query: { path: `${path}/` },
      } as const;
      const headers = await ignoreStatus([404, 500], client.head(call)); // Docker responds with 500 for a file.
      const stat = headers?.get("X-Docker-Container-Path-Stat");
      if (!stat) return false;
      const { mode, isDir = mode >= DIRECTORY_BIT } = client.parse(STAT, Buffer.from(stat, "base64").toString(), call);
      return isDir;
    },

    async writeFiles(id, directory, archive, { ignoresMounts = false } = {}) {
      const operation = `write to "${directory}"`;
      if (!ignoresMounts) await requireReachable(client, { id, path: directory, operation });
      const path = `/containers/${id}/archive`;
      // Unlike Docker, Podman replaces the archive's owners unless `copyUIDGID` is false.
      const query = { path: directory, noOverwriteDirNonDir: "true", copyUIDGID: "false" };
      await client.done({ operation, method: "PUT", path, query, body: archive, timeoutMs: COPY_TIMEOUT_MS });
    },
  };
}

/** Rejects the paths whose mounts an engine silently skips: a tmpfs in Docker, and volumes of a stopped Podman container. */
async function requireReachable(
  client: EngineClient,
  { id, path, operation }: { id: string; path: string; operation: string },
): Promise<void> {
  const { State, Mounts, HostConfig } = await client.json(MOUNTED, { operation, path: `/containers/${id}/json` });
  if (client.name === "docker") {
    const tmpfs = ["/dev/shm", ...Object.keys(HostConfig.Tmpfs ?? {})];
    const [innermost] = [...Mounts.map(({ Destination }) => Destination), ...tmpfs].filter((mount) =>
      !/^\.\.(\/|$)/.test(posix.relative(mount, path))
    ).sort((a, b) => b.length - a.length);
    if (!tmpfs.includes(innermost)) return;
    throw new DriverError(
      "rejected",
      `Docker cannot copy files in the tmpfs "${innermost}": use scp, or exec with tar`,
    );
  }
  const isAbove = ({ Destination }: { Destination: string }) => !/^(\.\.|$)/.test(posix.relative(path, Destination));
  if (State.Running || !Mounts.some(isAbove)) return;
  throw new DriverError(
    "rejected",
    `Podman reaches the volumes in "${path}" only while the space runs: start it first`,
  );
}
