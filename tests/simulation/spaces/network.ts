/** Links on a virtual clock. */

import { type ByteStream, type OpenedChannel, StreamError, streamPair } from "../../../src/channels/mod.ts";
import { type LinkService, validatedService } from "../../../src/cluster/links/mod.ts";
import type { MoveLinks } from "../../../src/runtime/moves/mod.ts";
import type { VirtualClock } from "../virtual_clock.ts";

const LATENCY_MS = 150;

/** A network in which servers can be isolated from all others. */
export class SimulatedNetwork {
  readonly isolated = new Set<string>();
  readonly #clock: VirtualClock;
  readonly #services = new Map<string, LinkService>();
  readonly #channels = new Map<ByteStream, readonly string[]>();

  constructor(clock: VirtualClock) {
    this.#clock = clock;
  }

  /** Returns a server's links. */
  linksOf(nodeId: string): MoveLinks {
    const serve: MoveLinks["serve"] = (service, schema, handler) =>
      void this.#services.set(`${nodeId} ${service}`, validatedService(service, schema, handler));
    return {
      serve,
      serveCall: (service, schema, handler) =>
        serve(service, schema, async (call, from) => call.accept(await handler(call.request, from)).reset()),
      open: (to, service, request) => this.open(nodeId, to, service, request),
      call: async (to, service, request) => (await this.open(nodeId, to, service, request)).response,
    };
  }

  /** Breaks a server's channels, losing the data in flight, and rejects new ones. */
  isolate(nodeId: string): void {
    this.isolated.add(nodeId);
    for (const [stream, ends] of this.#channels) {
      if (ends.includes(nodeId)) stream.reset(new StreamError("disconnected", "The link was cut"));
    }
  }

  /** Opens a channel to a server's service. Tests replace this method to act at that moment. */
  async open(from: string, to: string, service: string, request: unknown): Promise<OpenedChannel> {
    await this.#clock.pause(LATENCY_MS);
    if (this.isolated.has(from) || this.isolated.has(to)) throw new StreamError("unreachable", "The server is down");
    const [near, far] = streamPair();
    for (const stream of [near, far]) {
      const write = stream.write.bind(stream);
      stream.write = (chunk) => this.#clock.pause(LATENCY_MS).then(() => write(chunk));
    }
    this.#channels.set(near, [from, to]);
    return await new Promise((resolve, reject) => {
      void near.closed.then(reject).then(() => this.#channels.delete(near));
      const accept = (response: unknown): ByteStream => {
        resolve({ stream: near, response });
        return far;
      };
      Promise.try(this.#services.get(`${to} ${service}`)!, { request, accept, closed: far.closed }, from).catch((
        error,
      ) => far.reset(error));
    });
  }
}
