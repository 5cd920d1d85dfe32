/** The established links of a server. */

import type { Clock, Logger } from "../../base/mod.ts";
import { type ByteStream, type IncomingChannel, StreamError, wrapStream } from "../../channels/mod.ts";
import type { NodeId } from "../core/mod.ts";
import type { AuthenticatedStream } from "./encrypted_stream.ts";
import { type Link, type LinkOptions, singleConnectionLink } from "./link.ts";
import type { LinkHeader } from "./link_header.ts";
import { type LinkSupervisor, ResumableLink } from "./resumable_link.ts";

const CHANNELS_MAX = 8_192;
/** A session keeps the window of its largest bulk stream, up to 4 MiB, for as long as it stays open. */
const WINDOW_POOL_BYTES = 128 * 1024 * 1024;
/** An idle link takes no new channels well before either end closes it, so that closing never races with opening. */
const IDLE_RETIRE_MS = 4 * 60_000;
const IDLE_CLOSE_MS = 5 * 60_000;
const IDLE_CHECK_MS = 10_000;

/** The dependencies of a {@link LinkPool}. */
export interface LinkPoolDeps {
  readonly clock: Clock;
  readonly log: Logger;
  onChannel(incoming: IncomingChannel, from: NodeId): void | Promise<void>;
}

/** A set of links. Concurrent attempts can leave several to one peer; the unused ones expire. */
export class LinkPool {
  readonly traffic = { sentBytes: 0, receivedBytes: 0 };
  readonly #deps: LinkPoolDeps;
  readonly #lastUsedMs = new WeakMap<Link, number>();
  #links: readonly Link[] = [];

  constructor(deps: LinkPoolDeps) {
    this.#deps = deps;
  }

  /** All links, newest first. */
  get links(): readonly Link[] {
    return this.#links;
  }

  /** Returns the links to a member, newest first. */
  linksTo(id: NodeId): Link[] {
    return this.#links.filter(({ peer }) => peer.nodeId === id);
  }

  /** Finds one of a member's links by its ID. */
  resumable(id: NodeId, linkId: string | undefined): ResumableLink | undefined {
    return this.linksTo(id).filter((link) => link instanceof ResumableLink).find((link) => link.id === linkId);
  }

  /** Returns the newest usable link to a member, preferring one without a relay. */
  best(id: NodeId): Link | undefined {
    const usable = this.linksTo(id).filter((link) => !link.isPaused && this.#idleMs(link) < IDLE_RETIRE_MS);
    return usable.find(({ path }) => path !== "relayed") ?? usable.at(0);
  }

  /** Starts multiplexing over an authenticated stream. */
  add(
    { peer, stream }: AuthenticatedStream,
    { path, linkId }: LinkHeader,
    { role, supervisor }: { role: "client" | "server"; supervisor: LinkSupervisor },
  ): void {
    const { clock, log } = this.#deps;
    for (const other of this.linksTo(peer.nodeId)) {
      if (other.peer.bootId !== peer.bootId) {
        other.multiplexer.close(new StreamError("disconnected", "The other server restarted"));
      }
    }
    const onChannel = (incoming: IncomingChannel): void | Promise<void> => {
      this.markUsed(link);
      return this.#deps.onChannel(incoming, peer.nodeId);
    };
    const options: LinkOptions = {
      peer,
      path,
      multiplexer: { role, maxChannels: CHANNELS_MAX, windowPoolBytes: WINDOW_POOL_BYTES, onChannel },
    };
    const link = linkId === undefined
      ? singleConnectionLink(this.metered(stream), options)
      : new ResumableLink(this.metered(stream), { ...options, id: linkId, supervisor, clock, log });
    const { multiplexer } = link;
    this.markUsed(link);
    const closeIfIdle = (): void => {
      if (this.#idleMs(link) >= IDLE_CLOSE_MS) multiplexer.close();
      else cancelIdleCheck = clock.after(IDLE_CHECK_MS, closeIfIdle);
    };
    let cancelIdleCheck = clock.after(IDLE_CHECK_MS, closeIfIdle);
    this.#links = [link, ...this.#links];
    log.info("Link established", { member: peer.nodeId, path });
    void multiplexer.closed.then((reason) => {
      cancelIdleCheck();
      this.#links = this.#links.filter((other) => other !== link);
      log.info("Link closed", { member: peer.nodeId, path, reason: reason.message });
    });
  }

  /** Restarts a link's idle time. */
  markUsed(link: Link): void {
    this.#lastUsedMs.set(link, this.#deps.clock.monotonicMs());
  }

  /** Wraps a connection so that its bytes count toward {@link traffic}. */
  metered(stream: ByteStream): ByteStream {
    return wrapStream(stream, {
      read: async () => {
        const chunk = await stream.read();
        this.traffic.receivedBytes += chunk?.length ?? 0;
        return chunk;
      },
      write: (chunk) => {
        this.traffic.sentBytes += chunk.length;
        return stream.write(chunk);
      },
    });
  }

  #idleMs(link: Link): number {
    if (link.multiplexer.channelCount > 0) this.markUsed(link);
    return this.#deps.clock.monotonicMs() - this.#lastUsedMs.get(link)!;
  }
}
