import { existsSync } from "node:fs";
import { resolve } from "node:path";
import type { Command } from "commander";
import { writeDurableFile } from "../../../base/mod.ts";
import {
  addSettings,
  type Key,
  loadConfig,
  readConfigFile,
  readEnvironment,
  readFlags,
  type Settings,
  SYSTEM_FILE,
} from "../../../config/mod.ts";
import { CommandFailure, readable } from "../../failure.ts";
import type { Io } from "../../io/io.ts";
import { generateKey } from "../../server/genkey.ts";
import { websocketAddress } from "../../server/init/questions.ts";
import { flagsOf } from "../../settings.ts";
import { finishJoin, parseToken, redeem } from "./redeem.ts";

/**
 * Redeems `KNOT_JOIN_TOKEN` before a server starts, unless the server has a cluster key already. Unlike
 * `knot cluster join`, it writes only the cluster's settings, so that a container's variables stay its own.
 *
 * @returns messages for the log
 */
export async function joinAtStart(tokenText: string, command: Command, io: Io): Promise<readonly string[]> {
  const flags = flagsOf(command), named = (flags.config as string | undefined) ?? (io.env.KNOT_CONFIG || undefined);
  const found = readConfigFile({ ...io, named });
  const file = resolve(io.cwd, named ?? found.file ?? SYSTEM_FILE);
  const given = [...found.given, ...readEnvironment(io.env).given, ...readFlags(flags).given];
  const own: Settings = Object.fromEntries(given.map(({ key, value }) => [key, value]));
  if (own["server.cluster.key"]) return [];

  const token = parseToken(tokenText), url = URL.parse(String(own["server.url"]));
  const advertiseAddr = String(own["server.cluster.advertise_addr"] || (url ? websocketAddress(url) : ""));
  if (advertiseAddr === "") {
    throw new CommandFailure("KNOT_JOIN_TOKEN needs KNOT_URL or KNOT_CLUSTER_ADVERTISE_ADDR", "usage");
  }
  const loaded = loadConfig({
    ...io,
    nowMs: io.nowMs(),
    // The configuration is validated before the invitation is spent, so the key is a placeholder.
    flags: { ...flags, config: file, "cluster-key": generateKey(), "cluster-advertise-addr": advertiseAddr },
    readFile: (path, onOwnership) => path === file && !existsSync(file) ? "" : io.readFile(path, onOwnership),
  });
  if (loaded.kind === "invalid") throw new CommandFailure(loaded.problems, "usage");
  const { server } = loaded.config;
  const config = { ...loaded.config, server: { ...server, dataDir: resolve(io.cwd, server.dataDir) } };
  const caCerts = server.tls.caFile === "" ? [] : [io.readFile(server.tls.caFile)];
  const { settings, paths } = await redeem(token, { file, config, own, caCerts });
  const missing = Object.entries({ ...settings, "server.cluster.advertise_addr": advertiseAddr })
    .filter(([key]) => own[key as Key] === undefined);
  try {
    await writeDurableFile(file, addSettings(existsSync(file) ? io.readFile(file) : "", Object.fromEntries(missing)));
  } catch (cause) {
    const remedy = "Mount a writable volume on its directory, and start again with the same token";
    throw new CommandFailure(`Cannot write ${file}: ${readable(cause)}. ${remedy}`, "failed", { cause });
  }
  await finishJoin(file);
  return [...paths, `Wrote the cluster's settings to ${file}. Keep that file: the token is spent.`];
}
