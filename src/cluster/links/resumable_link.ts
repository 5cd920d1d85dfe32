/** A link that outlives its connections, and keeps bulk streams apart from interactive traffic. */

import type { CancelTimer, Clock, Logger } from "../../base/mod.ts";
import {
  type ByteStream,
  MAIN_LANE,
  Multiplexer,
  type OpenedChannel,
  StreamError,
  wrapStream,
} from "../../channels/mod.ts";
import type { Peer } from "../wire/mod.ts";
import { type Link, type LinkOptions, peerDown } from "./link.ts";
import type { LinkPath } from "./link_header.ts";
import { type LaneTiming, LinkLane } from "./link_lane.ts";

/** Connections for bulk streams, in addition to the main one. Further bulk streams share them. Part of the protocol. */
export const BULK_LANES = 8;
/** Traffic after which the bulk lanes are connected. A link that only serves a few calls never gets that far. */
const BULK_LANES_AFTER_BYTES = 16 * 1024;

const MAIN_TIMING: LaneTiming = { heartbeatSeconds: 2, timeoutSeconds: 8 };
/** On a congested path, one record of a bulk stream can take many seconds. */
const BULK_TIMING: LaneTiming = { heartbeatSeconds: 10, timeoutSeconds: 40 };
/** Two minutes of outage, plus the time to reconnect. */
const OUTAGE_SECONDS_MAX = 135;
/** The time to replace a connection that the other end closed, for example because a proxy restarted. */
const RECONNECT_SECONDS_MAX = 10;
/** The delay after a failed attempt to connect a bulk lane. The main lane retries every second. */
const BULK_RETRY_SECONDS = 10;
/** Time allowed for notifying the peer that the link is closed. */
const LINGER_MS = 100;

/** What a {@link ResumableLink} needs from the code that establishes connections. */
export interface LinkSupervisor {
  /** Connects a lane and attaches it to the link. Called only at the end that established the link. */
  dialLane(link: ResumableLink, lane: number): Promise<void>;
  /** Checks whether gossip shows that another process has replaced the peer. */
  hasRestarted(peer: Peer): boolean;
  /** The link takes new channels again. */
  onResume(link: ResumableLink): void;
}

/** The options of a {@link ResumableLink}. */
export interface ResumableLinkOptions extends LinkOptions {
  readonly id: string;
  readonly supervisor: LinkSupervisor;
  readonly clock: Clock;
  readonly log: Logger;
}

/** A multiplexer over lanes that reconnect. During an outage its channels pause, and nothing is lost or repeated. */
export class ResumableLink implements Link {
  readonly id: string;
  readonly peer: Peer;
  readonly multiplexer: Multiplexer;
  readonly #options: ResumableLinkOptions;
  readonly #main: LinkLane;
  readonly #lanes: readonly LinkLane[];
  /** The link's age at which each lane may next be dialed. Infinite during an attempt. */
  readonly #nextDialSeconds: number[];
  /** The requests that await a response, and the link's age when each was sent. */
  readonly #opening = new Map<AbortController, number>();
  #path: LinkPath;
  #ageSeconds = 0;
  #trafficBytes = 0;
  /** Set from the failure detector's verdict until data next arrives from the peer. */
  #isPresumedDead = false;
  #isInOutage = false;
  #isClosed = false;
  #cancelTick: CancelTimer;

  constructor(stream: ByteStream, options: ResumableLinkOptions) {
    const { clock, multiplexer: { role } } = this.#options = options;
    this.id = options.id;
    this.peer = options.peer;
    this.#path = options.path;
    this.#main = new LinkLane(role, MAIN_TIMING, () => this.#onMainConnected());
    const lanes = Array.from({ length: BULK_LANES }, () => new LinkLane(role, BULK_TIMING));
    this.#lanes = [this.#main, ...lanes];
    this.#nextDialSeconds = this.#lanes.map(() => 0);
    this.attach(stream, { lane: MAIN_LANE, path: options.path });
    this.multiplexer = new Multiplexer(this.#main, { ...options.multiplexer, lanes });
    this.#cancelTick = clock.after(1_000, () => this.#tick());
    void this.multiplexer.closed.then(() => {
      this.#isClosed = true;
      this.#cancelTick();
      clock.after(LINGER_MS, () => this.#lanes.forEach((lane) => lane.disconnect()));
    });
  }

  get path(): LinkPath {
    return this.#path;
  }

  get isPaused(): boolean {
    return this.#isPresumedDead || !this.#main.isAttached;
  }

  get connectionCount(): number {
    return this.#lanes.filter(({ isConnected }) => isConnected).length;
  }

  async open(request: unknown, { signal }: { readonly signal?: AbortSignal } = {}): Promise<OpenedChannel> {
    const opening = new AbortController();
    const cancel = (): void => opening.abort(signal?.reason);
    if (signal?.aborted) cancel();
    signal?.addEventListener("abort", cancel);
    this.#opening.set(opening, this.#ageSeconds);
    try {
      return await this.multiplexer.open(request, opening);
    } finally {
      this.#opening.delete(opening);
      signal?.removeEventListener("abort", cancel);
    }
  }

  onPeerDead(): void {
    if (this.#main.wasClosedByPeer) this.multiplexer.close(peerDown());
    this.#isPresumedDead = true;
  }

  /** Continues a lane on a new connection, and takes ownership of that. */
  attach(stream: ByteStream, { lane, path }: { lane: number; path: LinkPath }): void {
    if (this.#isClosed || lane > BULK_LANES) return stream.reset();
    if (lane === MAIN_LANE) this.#path = path;
    this.#lanes[lane].attach(lane === MAIN_LANE ? this.#watchTraffic(stream) : stream);
  }

  #watchTraffic(stream: ByteStream): ByteStream {
    const count = (bytes: number): void => {
      if (this.#trafficBytes >= BULK_LANES_AFTER_BYTES) return;
      this.#trafficBytes += bytes;
      if (this.#trafficBytes >= BULK_LANES_AFTER_BYTES) this.#dialMissingLanes();
    };
    return wrapStream(stream, {
      read: async () => {
        const chunk = await stream.read();
        this.#isPresumedDead = false;
        count(chunk?.length ?? 0);
        return chunk;
      },
      write: (chunk) => {
        count(chunk.length);
        return stream.write(chunk);
      },
    });
  }

  #tick(): void {
    this.#cancelTick = this.#options.clock.after(1_000, () => this.#tick());
    this.#ageSeconds++;
    for (const lane of this.#lanes) lane.tick();
    const failure = this.#failure();
    if (failure) return this.multiplexer.close(failure);
    const { silentSeconds } = this.#main;
    if (silentSeconds > MAIN_TIMING.timeoutSeconds && !this.#isInOutage) this.#beginOutage();
    const isVerdictPlausible = this.#isPresumedDead && silentSeconds > MAIN_TIMING.heartbeatSeconds;
    if (this.isPaused && (this.#isInOutage || isVerdictPlausible)) this.#failRecentRequests();
    this.#dialMissingLanes();
  }

  /** Returns the reason to abandon the link, if there is one. */
  #failure(): StreamError | undefined {
    const main = this.#main;
    if (main.wasClosedByPeer && main.silentSeconds > RECONNECT_SECONDS_MAX) return peerDown();
    if (this.isPaused && this.#options.supervisor.hasRestarted(this.peer)) return peerDown();
    // A bulk lane last received data up to one heartbeat before the outage.
    const isStuck = ({ hasUndeliveredData, silentSeconds }: LinkLane): boolean =>
      hasUndeliveredData && silentSeconds > OUTAGE_SECONDS_MAX + BULK_TIMING.heartbeatSeconds;
    if (main.silentSeconds > OUTAGE_SECONDS_MAX || this.#lanes.some(isStuck)) {
      return new StreamError("disconnected", "The other server was unreachable for more than two minutes");
    }
  }

  #beginOutage(): void {
    this.#isInOutage = true;
    this.#options.log.warn("Link paused: the other server does not respond", { member: this.peer.nodeId });
    // The bulk lanes share the path, and would take longer to notice.
    for (const lane of this.#lanes) if (lane !== this.#main) lane.disconnect();
  }

  #onMainConnected(): void {
    const { log, supervisor } = this.#options;
    if (this.#isInOutage) log.info("Link resumed", { member: this.peer.nodeId, path: this.#path });
    this.#isInOutage = false;
    this.multiplexer.remeasure();
    supervisor.onResume(this);
    this.#dialMissingLanes();
  }

  /** Fails the requests sent since data last arrived. Earlier ones are being served, and wait like streams. */
  #failRecentRequests(): void {
    const lastHeardSeconds = this.#ageSeconds - this.#main.silentSeconds;
    for (const [opening, sentSeconds] of this.#opening) {
      if (sentSeconds >= lastHeardSeconds) {
        opening.abort(new StreamError("unreachable", "The other server does not respond"));
      }
    }
  }

  #dialMissingLanes(): void {
    const { multiplexer: { role }, supervisor, log } = this.#options;
    if (role !== "client" || this.#isClosed) return;
    const needsBulkLanes = this.#main.isConnected && this.#trafficBytes >= BULK_LANES_AFTER_BYTES;
    for (const [lane, { isAttached }] of this.#lanes.entries()) {
      if (isAttached || this.#ageSeconds < this.#nextDialSeconds[lane] || (lane !== MAIN_LANE && !needsBulkLanes)) {
        continue;
      }
      this.#nextDialSeconds[lane] = Infinity;
      supervisor.dialLane(this, lane).then(() => this.#nextDialSeconds[lane] = 0, (error) => {
        log.debug("Cannot connect a lane", { member: this.peer.nodeId, lane, reason: StreamError.from(error).message });
        this.#nextDialSeconds[lane] = lane === MAIN_LANE ? 0 : this.#ageSeconds + BULK_RETRY_SECONDS;
      });
    }
  }
}
