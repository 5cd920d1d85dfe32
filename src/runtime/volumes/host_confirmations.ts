/**
 * Lets a server ask a space's host whether the files of a copy still exist there. A source asks before it deletes the
 * originals that a move left behind, and a target asks before it deletes the partial copy of a failed move. The host
 * responds with the lineage of the space's volumes, in which the asking server looks for its move attempt.
 */

import { z } from "zod";
import { type Clock, withTimeout } from "../../base/mod.ts";
import type { Links } from "../../cluster/links/mod.ts";
import type { Node } from "../../cluster/node/mod.ts";
import { findSpace, hostStateOf } from "../../model/spaces/mod.ts";
import type { DriverRegistry } from "../drivers/mod.ts";
import type { VolumeCopies } from "./copies.ts";
import type { VolumeCopy } from "./copy_plan.ts";
import { SpaceLocator } from "./space_locator.ts";
import type { VolumeLedger } from "./ledger.ts";
import type { VolumeLosses } from "./losses.ts";

const LINEAGE_SERVICE = "volumes.lineage";
const QUERY_TIMEOUT_MS = 30_000;

/** The move attempts that each of a space's volumes descends from, by binding. */
const Lineage = z.record(z.string(), z.array(z.string()));
type Lineage = z.output<typeof Lineage>;

/** Dependencies of {@link HostConfirmations}. */
export interface HostConfirmationsDeps {
  readonly node: Node;
  readonly nodeId: string;
  readonly ledger: VolumeLedger;
  readonly drivers: DriverRegistry;
  readonly copies: VolumeCopies;
  readonly losses: VolumeLosses;
  readonly links: Pick<Links, "call" | "serveCall">;
  readonly clock: Clock;
}

/**
 * Sends the query, and serves it to other servers. Responses are kept only in memory, so a restarted server must ask
 * again before it deletes anything.
 */
export class HostConfirmations {
  readonly #deps: HostConfirmationsDeps;
  /** The last response about each copy: the host that gave it, and the volumes that it confirmed. */
  readonly #responses = new Map<string, { readonly hostId: string; readonly names: readonly string[] }>();

  constructor(deps: HostConfirmationsDeps) {
    this.#deps = deps;
    deps.links.serveCall(LINEAGE_SERVICE, z.string(), (spaceId) => this.#lineageInUse(spaceId));
  }

  /**
   * Asks the host about a retained or aborted copy. A host that fails, or that runs an earlier release, confirms
   * nothing. Returns `failed` if a host that is still a member gave no response.
   */
  async refresh(copy: VolumeCopy): Promise<"done" | "failed"> {
    const { node, nodeId, links, clock } = this.#deps;
    const space = new SpaceLocator(this.#deps).current(copy.space_id);
    const attempt = copy.stage === "retained" ? copy.verified_as : copy.transfer_id;
    const hostState = space && attempt !== undefined ? hostStateOf(node, space) : undefined;
    if (!space || attempt === undefined || hostState !== "reachable") {
      this.forget(copy);
      return hostState === "unreachable" ? "failed" : "done";
    }
    const { space_id, node_id: hostId } = space;
    const response = hostId === nodeId ? this.#lineageInUse(space_id) : links.call(hostId, LINEAGE_SERVICE, space_id);
    const lineage = Lineage.safeParse(await withTimeout(clock, QUERY_TIMEOUT_MS, response.catch(() => {})));
    const names = Object.entries(copy.volumes).filter(([binding]) => lineage.data?.[binding]?.includes(attempt));
    this.#responses.set(copy.id, { hostId, names: names.map(([, name]) => name) });
    return lineage.success ? "done" : "failed";
  }

  /** Checks that the space's host is alive, and that its last response confirmed one of a copy's volumes. */
  isConfirmed(copy: VolumeCopy, name: string): boolean {
    const response = this.#responses.get(copy.id);
    const space = response?.names.includes(name) && new SpaceLocator(this.#deps).current(copy.space_id);
    return !!space && space.node_id === response?.hostId && hostStateOf(this.#deps.node, space) === "reachable";
  }

  forget({ id }: VolumeCopy): void {
    this.#responses.delete(id);
  }

  /**
   * Returns the lineage of a hosted space's volumes. It is empty until the space has run on them, and omits volumes
   * that the runtime no longer has.
   */
  async #lineageInUse(spaceId: string): Promise<Lineage> {
    const { node, nodeId, ledger, drivers, copies, losses } = this.#deps;
    const engine = ledger.get(spaceId)?.engine;
    if (engine === undefined) return {};
    await losses.check(drivers.require(engine));
    const entry = ledger.get(spaceId), space = findSpace(node, spaceId);
    if (!entry || entry.has_departed || space?.node_id !== nodeId || copies.awaitsFirstRun(spaceId)) return {};
    return ledger.lineageOf(entry, space);
  }
}
