/** The facts that only a server itself knows. They are too large to gossip, so other members request them over a link. */

import { z } from "zod";
import { type Clock, printable, withTimeout } from "../../base/mod.ts";
import { StreamError } from "../../channels/mod.ts";
import type { Links } from "../../cluster/links/mod.ts";
import { isGone, type MemberStatus } from "../../cluster/node/mod.ts";
import { type DiskUsage, DRIVER_TITLES, type DriverRegistry } from "../drivers/mod.ts";

const SERVICE = "server.facts";
/** A page waits this long, also for a disk that hangs. */
const TIMEOUT_MS = 3_000;

/** A server's disks, drivers and scheduled backups. */
const ServerFacts = z.object({
  /** `usage` is null if the directory cannot be measured. */
  disks: z.array(z.object({
    purpose: z.string(),
    path: z.string(),
    usage: z.object({ freeBytes: z.number(), totalBytes: z.number() }).nullable(),
  })),
  /** The available drivers, each with the job keys whose limits it does not enforce. */
  drivers: z.array(z.object({ title: z.string(), ignoredLimits: z.array(z.string()) })),
  /** The time of the newest scheduled backup, 0 before the first one, and null if they are off. */
  lastBackupMs: z.number().nullable(),
});
/** A server's disks, drivers and scheduled backups. */
export type ServerFacts = z.output<typeof ServerFacts>;

/** A server's facts, or a sentence that says why they are unknown. */
export type FactsOutcome =
  | { readonly kind: "known"; readonly facts: ServerFacts }
  | { readonly kind: "unknown"; readonly reason: string };

/** Dependencies of {@link FactsReader}. */
export interface FactsDeps {
  readonly links: Pick<Links, "call" | "serveCall">;
  readonly drivers: Pick<DriverRegistry, "available">;
  /** The directories of this server by purpose, such as "Database". An unused one is "". */
  readonly directories: Readonly<Record<string, string>>;
  readonly measure: (path: string) => Promise<DiskUsage | undefined>;
  /** Undefined if scheduled backups are off. */
  readonly backups: { readonly lastSuccessMs: number } | undefined;
  readonly clock: Clock;
}

/** Reads the facts of any member, and serves those of this server. The caller checks the user's permission. */
export class FactsReader {
  readonly #deps: FactsDeps;

  constructor(deps: FactsDeps) {
    this.#deps = deps;
    deps.links.serveCall(SERVICE, z.object({}), () => this.#ownFacts());
  }

  /** Reads a member's facts. Never rejects. */
  async read(member: MemberStatus): Promise<FactsOutcome> {
    const { links, clock } = this.#deps;
    const unknown = (reason: string) => ({ kind: "unknown", reason }) as const;
    if (isGone(member)) return unknown("The server is unreachable");
    try {
      const request: Promise<unknown> = member.self ? this.#ownFacts() : links.call(member.id, SERVICE, {});
      const response = await withTimeout(clock, TIMEOUT_MS, request);
      if (response === undefined) return unknown(`The server did not respond within ${TIMEOUT_MS / 1_000} s`);
      return { kind: "known", facts: ServerFacts.parse(response) };
    } catch (error) {
      const { code, message } = StreamError.from(error);
      return code === "unsupported" || code === "outdated"
        ? unknown(`The server runs knot ${member.metadata?.version}, and reports more from 0.5 on`)
        : unknown(`The request to the server failed: ${printable(message)}`);
    }
  }

  async #ownFacts(): Promise<ServerFacts> {
    const { directories, drivers: { available }, measure, backups } = this.#deps;
    const paths = [
      ...Object.entries(directories),
      ...available.flatMap(({ name, storageDirectory = "", layerDirectory = "" }) => [
        [`${DRIVER_TITLES[name]} volumes`, storageDirectory],
        [`${DRIVER_TITLES[name]} images`, layerDirectory],
      ]),
    ].filter(([, path]) => path !== "");
    return {
      disks: await Promise.all(
        paths.map(async ([purpose, path]) => ({ purpose, path, usage: await measure(path) ?? null })),
      ),
      drivers: available.map(({ name, ignoredLimits = [] }) => ({
        title: DRIVER_TITLES[name],
        ignoredLimits: [...ignoredLimits],
      })),
      lastBackupMs: backups?.lastSuccessMs ?? null,
    };
  }
}
