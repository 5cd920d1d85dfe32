/** Where links meet the gossip stack: the shared cluster port, dial-back requests and removed members. */

import { concatBytes } from "@noble/hashes/utils.js";
import type { Clock } from "../../base/mod.ts";
import type { ByteStream } from "../../channels/mod.ts";
import { type Channel, type Destination, dialAddress, type NodeId, type NodeMetadata } from "../core/mod.ts";
import type { Messenger, MessengerEvents } from "../node/mod.ts";
import type { Stream, StreamHandlers, Transport } from "../transport/mod.ts";
import { HEADER_BYTES, type ServerKeys, startsLikeHeader } from "../wire/mod.ts";
import type { JoinerConnection } from "./invitations/issuer.ts";
import { TransportStreamAdapter } from "./transport_stream.ts";

/** The events of a {@link LinkEndpoint}. */
export interface EndpointListener {
  /** A peer opened a link. The transport closes it after a timeout unless `authenticated` is called. */
  onConnection(raw: ByteStream, authenticated: () => void): void;
  onDialBackRequest(from: NodeId): void;
  /** The member is down, was removed, or must prove a new cluster key. See {@link Messenger.disconnect}. */
  onDisconnect(id: NodeId, options: { readonly mayBeAlive: boolean }): void;
}

/** This server's network endpoint for links. It exists before the node, because it wraps the node's messenger. */
export class LinkEndpoint {
  readonly keys: ServerKeys;
  /** Until it is set, incoming links are closed. */
  listener: EndpointListener | undefined;
  /** Serves a machine that redeems an invitation. Until it is set, such connections are closed. */
  onJoiner: ((connection: JoinerConnection) => void) | undefined;
  readonly #transport: Transport;
  readonly #clock: Clock;
  /** The source of each member's latest message. Behind NAT, that is the only route to it. */
  readonly #returnRoutes = new Map<NodeId, { to: Destination; channel: Channel }>();
  #messenger: Messenger | undefined;

  constructor({ transport, keys, clock }: { transport: Transport; keys: ServerKeys; clock: Clock }) {
    this.#transport = transport;
    this.keys = keys;
    this.#clock = clock;
  }

  /** Creates the node's messenger, which sees neither link connections nor dial-back requests. */
  wrapMessenger(
    events: MessengerEvents,
    create: (transport: Transport, events: MessengerEvents) => Messenger,
  ): Messenger {
    const messenger = this.#messenger = create(this.#gossipTransport(), {
      ...events,
      received: (from, message, to, channel) => {
        this.#returnRoutes.set(from, { to, channel });
        if (message.kind === "link_request") this.listener?.onDialBackRequest(from);
        else events.received(from, message, to, channel);
      },
    });
    return {
      start: () => messenger.start(),
      send: (...args) => messenger.send(...args),
      closeStreams: (id, silentMs) => messenger.closeStreams(id, silentMs),
      disconnectOthers: (members) => messenger.disconnectOthers(members),
      close: () => messenger.close(),
      disconnect: (id, options = { mayBeAlive: false }) => {
        messenger.disconnect(id);
        this.#returnRoutes.delete(id);
        this.listener?.onDisconnect(id, options);
      },
    };
  }

  /** Opens an unencrypted connection to a member's cluster address. */
  async dial(member: NodeMetadata, publicKey: Uint8Array): Promise<ByteStream> {
    const address = dialAddress(this.#transport.address, member);
    const adapter = new TransportStreamAdapter();
    return adapter.wrap(await this.#transport.dial(address, adapter, publicKey), this.#clock);
  }

  /** Requests over gossip that a member open a link to this server. The request may get lost. */
  requestDialBack(id: NodeId): void {
    const route = this.#returnRoutes.get(id);
    if (route) this.#messenger?.send(route.to, route.channel, { kind: "link_request" });
  }

  #gossipTransport(): Transport {
    const transport = this.#transport;
    return {
      get address() {
        return transport.address;
      },
      packetBytesMax: transport.packetBytesMax,
      start: (gossip) =>
        transport.start({ ...gossip, accepted: (stream) => this.#route(stream, () => gossip.accepted(stream)) }),
      sendPacket: (...args) => transport.sendPacket(...args),
      dial: (...args) => transport.dial(...args),
      [Symbol.asyncDispose]: () => transport[Symbol.asyncDispose](),
    };
  }

  /** Hands an accepted stream to links, to invitations or to gossip, depending on its first bytes. */
  #route(stream: Stream, acceptGossip: () => StreamHandlers): StreamHandlers {
    let head: Uint8Array = new Uint8Array();
    let owner: StreamHandlers | undefined;
    return {
      closed: (reason) => owner?.closed(reason),
      data: (chunk) => {
        if (owner) return owner.data(chunk);
        head = concatBytes(head, chunk);
        const isLink = startsLikeHeader("link", head);
        if (!isLink && !startsLikeHeader("invitation", head)) owner = acceptGossip();
        else if (head.length >= HEADER_BYTES) owner = this.#accept(stream, { isLink });
        owner?.data(head);
      },
    };
  }

  #accept(stream: Stream, { isLink }: { isLink: boolean }): StreamHandlers {
    const adapter = new TransportStreamAdapter();
    const raw = adapter.wrap(stream, this.#clock), authenticated = () => stream.markAuthenticated();
    if (isLink && this.listener) this.listener.onConnection(raw, authenticated);
    else if (!isLink && this.onJoiner) this.onJoiner({ raw, remote: stream.remote, authenticated });
    else stream.close();
    return adapter;
  }
}
