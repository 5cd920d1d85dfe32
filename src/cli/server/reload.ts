import type { Command } from "commander";
import { configureLog, logger } from "../../base/mod.ts";
import type { KnotConfig } from "../../config/mod.ts";
import { CommandFailure, readable } from "../failure.ts";
import type { Io } from "../io/io.ts";
import { readConfig } from "../settings.ts";

interface ReloadableServer {
  /** Absent until startup completes. */
  readonly running?: { renewCertificates(): boolean; useOidcClientSecret?(secret: string): void };
}

/** The running server and the configuration it started with. */
interface Reloaded {
  readonly command: Command;
  readonly io: Io;
  readonly started: KnotConfig;
  readonly serverState: ReloadableServer;
}

/** Handles SIGHUP by reloading log settings, certificates and the OpenID Connect client secret. Never throws. */
export async function reload({ command, io, started, serverState }: Reloaded): Promise<void> {
  const log = logger("config");
  try {
    const { config, warnings } = readConfig(command, io);
    await configureLog({ level: config.log.level, format: config.log.format });
    for (const warning of warnings) log.warn("Configuration warning", { warning });
    const changed = changedKeys(started.server, config.server, "server");
    // The secret of another client must not be sent to the provider in use.
    const isSameClient = !changed.includes("server.oidc.issuer") && !changed.includes("server.oidc.client_id");
    if (isSameClient) serverState.running?.useOidcClientSecret?.(config.server.oidc.clientSecret);
    const needRestart = changed.filter((key) => key !== "server.oidc.client_secret" || !isSameClient);
    if (needRestart.length > 0) log.warn("Some configuration changes require a restart", { keys: needRestart });
    renewCertificates(serverState);
    log.info("Reloaded the configuration", { logLevel: config.log.level, logFormat: config.log.format });
  } catch (error) {
    const problems = error instanceof CommandFailure ? error.message.split("\n") : [readable(error)];
    log.error("Cannot reload the configuration; keeping the previous one", { problems });
  }
}

function renewCertificates({ running }: ReloadableServer): void {
  const log = logger("config");
  try {
    if (running?.renewCertificates()) log.info("Loaded the renewed certificate");
  } catch (error) {
    log.error("Cannot load the renewed certificate; keeping the previous one", { reason: readable(error) });
  }
}

/** Lists the changed keys, without their possibly secret values. */
function changedKeys(before: object, after: object, path: string): string[] {
  const read = (of: object, name: string): unknown => (of as Record<string, unknown>)[name];
  return Object.keys(after).flatMap((name) => {
    const [old, now] = [read(before, name), read(after, name)];
    const key = `${path}.${name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`)}`;
    const isSection = typeof now === "object" && now !== null && !Array.isArray(now);
    if (isSection) return changedKeys((old ?? {}) as object, now, key);
    return JSON.stringify(old) === JSON.stringify(now) ? [] : [key];
  });
}
