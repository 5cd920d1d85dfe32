/** Establishes links: directly, by dial-back or through a relay, whichever succeeds first. */

import { type Logger, staggeredRace, withTimeout } from "../../base/mod.ts";
import { type ByteStream, closeStream, MAIN_LANE, pipe, StreamError } from "../../channels/mod.ts";
import { hasCapability, type NodeId } from "../core/mod.ts";
import { isGone, type MemberStatus } from "../node/mod.ts";
import type { Peer } from "../wire/mod.ts";
import type { AuthenticatedStream } from "./encrypted_stream.ts";
import type { EndpointListener } from "./endpoint.ts";
import { type HandshakerDeps, LinkHandshaker } from "./handshaker.ts";
import { type Link, peerDown } from "./link.ts";
import { LINK_ID_BYTES, type LinkHeader, type LinkPath } from "./link_header.ts";
import { closedByPeer } from "./link_lane.ts";
import { LinkMembers, publicKeyOf } from "./link_members.ts";
import type { LinkPool } from "./link_pool.ts";
import type { LinkSupervisor, ResumableLink } from "./resumable_link.ts";
import type { LinkChannel } from "./service.ts";

/** The service that requests a relay from a server, and the one through which the relay reaches the target. */
export const RELAY_SERVICE = "link.relay";
export const RELAYED_SERVICE = "link.relayed";

const CONNECT_TIMEOUT_MS = 10_000;
/** The head start of each path over the next: a base, plus the round trips of a WebSocket dial over TLS. */
const STAGGER_BASE_MS = 400;
const STAGGER_ROUND_TRIPS = 8;
const STAGGER_MS_MAX = 2_000;
const RELAYS_PER_ROUND = 2;
/** Bounds one attempt to connect a lane, after which the direct path is tried again. */
const LANE_RELAYS_MAX = 8;
/** While a relayed link is in use, the other paths are retried at most this often. */
const UPGRADE_INTERVAL_MS = 60_000;

/** The dependencies of a {@link Connector}. */
export interface ConnectorDeps extends HandshakerDeps {
  readonly pool: LinkPool;
  readonly log: Logger;
}

/** The part of a server that opens and accepts links. */
export class Connector implements EndpointListener, LinkSupervisor {
  readonly #deps: ConnectorDeps;
  readonly #members: LinkMembers;
  readonly #handshaker: LinkHandshaker;
  readonly #attempts = new Map<string, Promise<Link>>();
  readonly #dials = new Map<NodeId, Promise<void>>();
  readonly #lastAttemptMs = new Map<NodeId, number>();
  /** Wakes the attempts that wait for a link to a member. */
  readonly #changes = new Map<NodeId, PromiseWithResolvers<void>>();
  #isClosed = false;

  constructor(deps: ConnectorDeps) {
    this.#deps = deps;
    this.#members = new LinkMembers(deps.node);
    this.#handshaker = new LinkHandshaker(deps, this.#members);
  }

  /**
   * Returns a link to a member, establishing one if needed.
   *
   * @throws {StreamError} `outdated` if the member runs knot 0.2, otherwise `unreachable`.
   */
  async connect(id: NodeId, { allowRelay }: { allowRelay: boolean }): Promise<Link> {
    const link = this.#existing(id, allowRelay) ?? await this.#sharedAttempt(id, allowRelay);
    this.#deps.pool.markUsed(link);
    const nowMs = this.#deps.clock.monotonicMs();
    if (link.path === "relayed" && nowMs - (this.#lastAttemptMs.get(id) ?? 0) > UPGRADE_INTERVAL_MS) {
      this.#inBackground(this.#sharedAttempt(id, false));
    }
    return link;
  }

  /** Forwards the ciphertext of a link between two other members. A path never has more than one relay. */
  async relay(incoming: LinkChannel<NodeId>): Promise<void> {
    const link = await this.connect(incoming.request, { allowRelay: false });
    const { stream } = await link.open({ service: RELAYED_SERVICE });
    await pipe(incoming.accept(), stream);
  }

  onConnection(raw: ByteStream, authenticated?: () => void): void {
    this.#inBackground(this.#accept(raw, authenticated));
  }

  onDialBackRequest(from: NodeId): void {
    const member = this.#members.find(from);
    if (member) this.#inBackground(this.#sharedDial(member, "dial_back"));
  }

  onDisconnect(id: NodeId, { mayBeAlive }: { mayBeAlive: boolean }): void {
    for (const link of this.#deps.pool.linksTo(id)) {
      if (mayBeAlive) link.onPeerDead();
      else link.multiplexer.close(peerDown());
    }
    this.#lastAttemptMs.delete(id);
    this.#wake(id);
  }

  async dialLane(link: ResumableLink, lane: number): Promise<void> {
    const member = this.#members.require(link.peer.nodeId);
    // The main lane takes whichever path works now, and the bulk lanes follow it.
    const { stream, path } = await this.#racePaths(member, {
      direct: lane === MAIN_LANE || link.path !== "relayed",
      relayed: lane === MAIN_LANE ? !isGone(member) : link.path === "relayed",
    });
    const header = { path: path === "direct" && link.path === "dial_back" ? link.path : path, linkId: link.id, lane };
    if (await this.#handshaker.sendHeader(stream, header)) return link.attach(this.#deps.pool.metered(stream), header);
    stream.reset();
    link.multiplexer.close(closedByPeer());
  }

  hasRestarted({ nodeId, bootId }: Peer): boolean {
    const member = this.#members.find(nodeId);
    return member?.state === "alive" && member.metadata?.bootId !== bootId;
  }

  onResume({ peer }: Link): void {
    this.#wake(peer.nodeId);
  }

  /** Closes all links and fails pending attempts. */
  close(): void {
    this.#isClosed = true;
    const reason = new StreamError("disconnected", "The server is shutting down");
    for (const { multiplexer } of this.#deps.pool.links) multiplexer.close(reason);
    for (const id of this.#changes.keys()) this.#wake(id);
  }

  #existing(id: NodeId, allowRelay: boolean): Link | undefined {
    const link = this.#deps.pool.best(id);
    return allowRelay || link?.path !== "relayed" ? link : undefined;
  }

  #sharedAttempt(id: NodeId, allowRelay: boolean): Promise<Link> {
    return singleFlight(this.#attempts, `${id} ${allowRelay}`, () => this.#attempt(id, allowRelay));
  }

  /** Starts one more path in each round, in the manner of Happy Eyeballs (RFC 8305). */
  async #attempt(id: NodeId, allowRelay: boolean): Promise<Link> {
    const { clock, endpoint } = this.#deps;
    const startMs = clock.monotonicMs();
    const relays = allowRelay ? this.#members.relaysTo(id) : [];
    let cause = "The connection timed out";
    for (let round = 0;; round++) {
      if (this.#isClosed) throw new StreamError("unreachable", "The server is shutting down");
      const member = this.#members.requireLinkable(id);
      this.#lastAttemptMs.set(id, startMs);
      if (clock.monotonicMs() - startMs >= CONNECT_TIMEOUT_MS) {
        const paths = "directly, by dial-back or through a relay";
        throw new StreamError("unreachable", `Server ${member.label} is not reachable ${paths}. ${cause}`);
      }
      this.#sharedDial(member, "direct").catch((error) => {
        cause = StreamError.from(error).message;
        if (round === 0) this.#wake(id);
      });
      if (round >= 1) endpoint.requestDialBack(id);
      if (round >= 2) {
        for (const relay of relays.splice(0, RELAYS_PER_ROUND)) this.#inBackground(this.#dialThrough(relay, member));
      }
      await withTimeout(clock, staggerMs(member), this.#nextChange(id));
      const link = this.#existing(id, allowRelay);
      if (link) return link;
    }
  }

  #sharedDial(member: MemberStatus, path: LinkPath): Promise<void> {
    return singleFlight(this.#dials, member.id, async () => this.#establish(await this.#dial(member), member, path));
  }

  async #dialThrough(relay: MemberStatus, target: MemberStatus): Promise<void> {
    const secured = await this.#dial(target, relay);
    if (this.#existing(target.id, true)) secured.stream.reset();
    else await this.#establish(secured, target, "relayed");
  }

  /** Opens an authenticated connection, directly or through a relay. */
  async #dial(member: MemberStatus, relay?: MemberStatus): Promise<AuthenticatedStream> {
    const relayLink = relay && await this.connect(relay.id, { allowRelay: false });
    const raw = relayLink
      ? (await relayLink.open({ service: RELAY_SERVICE, request: member.id })).stream
      : await this.#deps.endpoint.dial(member.metadata!, publicKeyOf(member)!);
    return await this.#handshaker.initiate(raw, member);
  }

  /** Returns the first connection that one of the allowed paths yields. */
  async #racePaths(
    member: MemberStatus,
    allowed: { direct: boolean; relayed: boolean },
  ): Promise<{ stream: ByteStream; path: LinkPath }> {
    const relays = allowed.relayed ? this.#members.relaysTo(member.id).slice(0, LANE_RELAYS_MAX) : [];
    const attempts = (allowed.direct ? [undefined, ...relays] : relays).map((relay) => ({
      headStartMs: staggerMs(member),
      run: async (lost: AbortSignal) => {
        const { stream } = await this.#dial(member, relay);
        if (lost.aborted) stream.reset();
        else lost.addEventListener("abort", () => stream.reset());
        return { stream, path: relay ? "relayed" : "direct" } as const;
      },
    }));
    return (await staggeredRace(this.#deps.clock, attempts)).value;
  }

  async #establish(secured: AuthenticatedStream, member: MemberStatus, path: LinkPath): Promise<void> {
    const linkId = hasCapability(member.metadata, "link_lanes") ? this.#deps.entropy(LINK_ID_BYTES).toHex() : undefined;
    await this.#handshaker.sendHeader(secured.stream, { path, linkId });
    this.#add(secured, { path, linkId }, "client");
  }

  async #accept(raw: ByteStream, authenticated?: () => void): Promise<void> {
    const { pool } = this.#deps;
    const { peer, stream, header } = await this.#handshaker.accept(raw);
    authenticated?.();
    const { path, linkId, lane } = header;
    if (lane === undefined) return this.#add({ peer, stream }, header, "server");
    const link = pool.resumable(peer.nodeId, linkId);
    await this.#handshaker.respond(stream, { hasLink: link !== undefined });
    if (link) link.attach(pool.metered(stream), { lane, path });
    else await closeStream(stream);
  }

  #add(secured: AuthenticatedStream, header: LinkHeader, role: "client" | "server"): void {
    // The member may have been removed during the handshake.
    if (this.#isClosed || !this.#members.find(secured.peer.nodeId)) return secured.stream.reset();
    this.#deps.pool.add(secured, header, { role, supervisor: this });
    this.#wake(secured.peer.nodeId);
  }

  #nextChange(id: NodeId): Promise<void> {
    const change = this.#changes.get(id) ?? Promise.withResolvers<void>();
    this.#changes.set(id, change);
    return change.promise;
  }

  #wake(id: NodeId): void {
    this.#changes.get(id)?.resolve();
    this.#changes.delete(id);
  }

  #inBackground(attempt: Promise<unknown>): void {
    attempt.catch((error) => this.#deps.log.debug("Link attempt failed", { reason: StreamError.from(error).message }));
  }
}

function staggerMs({ roundTripMs = 0 }: MemberStatus): number {
  return Math.min(STAGGER_BASE_MS + STAGGER_ROUND_TRIPS * roundTripMs, STAGGER_MS_MAX);
}

/** Shares one pending call among all callers with the same key. */
function singleFlight<T>(pending: Map<string, Promise<T>>, key: string, start: () => Promise<T>): Promise<T> {
  const call = pending.get(key) ?? start().finally(() => pending.delete(key));
  pending.set(key, call);
  return call;
}
