import { statSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { definitionOf, formatValue, type Key, type Settings } from "../../../config/mod.ts";
import { CommandFailure, readable } from "../../failure.ts";
import type { Io } from "../../io/io.ts";
import { printWarnings } from "../../settings.ts";
import { checkInit, DIRECTORY_KEYS, type InitPlan } from "./plan.ts";
import type { SystemService } from "./system_service.ts";

/**
 * Carries out a plan, and prints what it added. The file is written after the steps that prepare the machine, so the
 * command can be repeated after any failure.
 *
 * @param options.settings further settings to add, such as the keys
 * @throws {CommandFailure} if the file has a different value for one of the settings, or a step fails
 */
export async function applyInit(
  plan: InitPlan,
  io: Io,
  { settings = {} }: { settings?: Settings } = {},
): Promise<{ restarted: boolean }> {
  const { file, service, engine } = plan;
  try {
    const isSecret = (key: Key) => definitionOf(key).secret;
    Deno.mkdirSync(dirname(file), { recursive: true, mode: 0o755 });
    // Of two commands at once, the second must see the keys of the first.
    using directory = Deno.openSync(dirname(file));
    await directory.lock(true);
    const { text, added, warnings } = checkInit(plan, io, settings);
    if (engine !== undefined && service !== undefined) {
      await service.allowEngine(engine);
      io.stdout(`The service may now use ${engine}.\n`);
    }
    for (const key of DIRECTORY_KEYS) {
      const path = plan.settings[key];
      if (path !== undefined) await prepareDirectory(resolve(plan.cwd, String(path)), service);
    }
    for (const [copy, original] of plan.copies) {
      replaceFile(copy, io.readFile(original), service);
      io.stdout(`Copied ${original} to ${copy}, where the service can read it. Repeat this when it is renewed.\n`);
    }
    const keys = Object.keys(added) as Key[];
    if (keys.length > 0) replaceFile(file, text, service);
    directory.syncSync();
    io.stdout(keys.length > 0 ? `Added to ${file}:\n` : `${file} already has these settings.\n`);
    for (const key of keys) io.stdout(`  ${key} = ${isSecret(key) ? "(secret)" : formatValue(added[key]!)}\n`);
    printWarnings(warnings, io);
  } catch (cause) {
    if (cause instanceof CommandFailure) throw cause;
    throw new CommandFailure(`Cannot write the configuration ${file}: ${readable(cause)}`, "failed", { cause });
  }
  if (engine !== undefined && service === undefined) {
    printWarnings([`--engine has no effect, because no systemd service reads ${file}`], io);
  }
  return { restarted: plan.restart && service !== undefined && await service.restart() };
}

/** Creates a directory for the server. One that already has files keeps its owner, because others may use it. */
async function prepareDirectory(path: string, service: SystemService | undefined): Promise<void> {
  if (service === undefined) return; // The server creates its directories, as the user that it runs as.
  Deno.mkdirSync(dirname(path), { recursive: true, mode: 0o755 });
  Deno.mkdirSync(path, { recursive: true, mode: 0o700 });
  if (Deno.statSync(path).uid !== service.uid) {
    if ([...Deno.readDirSync(path)].some(({ name }) => name !== "lost+found")) {
      throw new Error(`"${path}" has files of another user: name a new subdirectory, or run chown -R knot: "${path}"`);
    }
    Deno.chownSync(path, service.uid, service.gid);
  }
  await service.allowWrites(path);
}

/**
 * Atomically replaces a file that holds secrets. It keeps its owner, and ends up readable only by that owner, by its
 * group if it was before, and by the service.
 */
function replaceFile(path: string, text: string, service: SystemService | undefined): void {
  const before = statSync(path, { throwIfNoEntry: false });
  const target = before === undefined ? path : Deno.realPathSync(path);
  const unfinished = `${target}.${crypto.randomUUID()}`;
  using file = Deno.openSync(unfinished, { createNew: true, write: true, mode: 0o600 });
  try {
    Deno.writeTextFileSync(unfinished, text);
    Deno.chownSync(unfinished, before?.uid ?? null, service?.gid ?? before?.gid ?? null);
    Deno.chmodSync(unfinished, service === undefined ? 0o600 | ((before?.mode ?? 0) & 0o040) : 0o640);
    file.syncSync();
    Deno.renameSync(unfinished, target);
  } catch (error) {
    Deno.removeSync(unfinished);
    throw error;
  }
}
