/** A snapshot server's store with real restic, and a restic on this machine in the role of the worker. */

import assert from "node:assert/strict";
import { type Clock, systemClock } from "../../src/base/mod.ts";
import { ResticExecutables } from "../../src/runtime/snapshots/restic/executable.ts";
import { ResticRepositories } from "../../src/runtime/snapshots/restic/repositories.ts";
import { listenRest } from "../../src/runtime/snapshots/restic/rest_server.ts";
import { DirectoryStorage, type Storage } from "../../src/runtime/snapshots/restic/storage.ts";
import { RESTIC } from "../support/engines/snapshots.ts";

/** Returns a clock on which the pauses between retries take no real time. */
export function hurriedClock(): Clock {
  let skippedMs = 0;
  return {
    ...systemClock,
    monotonicMs: () => systemClock.monotonicMs() + skippedMs,
    after(delayMs, callback) {
      if (delayMs >= 60_000) return systemClock.after(delayMs, callback);
      skippedMs += delayMs;
      return systemClock.after(0, callback);
    },
  };
}

/** Runs stock restic, and returns its output. */
export async function restic(args: string[], env: Record<string, string>): Promise<string> {
  const { success, stdout, stderr } = await new Deno.Command(RESTIC, { args: ["--no-cache", ...args], env }).output();
  assert.ok(success, new TextDecoder().decode(stderr));
  return new TextDecoder().decode(stdout);
}

/** Creates a store that uses `directory` for its inbox, and a volume that holds one file. */
export function openStore(storage: Storage, { directory, volume }: { directory: string; volume: string }) {
  const executables = new ResticExecutables({ path: RESTIC, searchPath: "", mirror: "", cacheDir: "" });
  const store = new ResticRepositories({ storage, directory, executables, signal: new AbortController().signal });
  const key = { id: crypto.randomUUID(), password: "password" }, path = `${volume}/file`;
  const inbox = new DirectoryStorage(`${directory}/inbox`);
  async function asWorker(args: string[]): Promise<string> {
    let failure: unknown;
    await using listener = await listenRest({ id: key.id, storage, inbox, reserve() {} }, (error) => failure ??= error);
    const env = { RESTIC_REPOSITORY: `rest:http+unix://${listener.path}:/`, RESTIC_PASSWORD: key.password };
    return await restic(["--no-lock", ...args], env).catch((error) => Promise.reject(failure ?? error));
  }
  async function upload(text: string): Promise<string> {
    await Deno.writeTextFile(path, text);
    return JSON.parse(await asWorker(["backup", "--json", "--quiet", path])).snapshot_id;
  }
  return {
    store,
    key,
    path,
    upload,
    save: async (text: string) => await store.admit(key, await upload(text)),
    restore: (resticId: string) => asWorker(["dump", resticId, path]),
  };
}
