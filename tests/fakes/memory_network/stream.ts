import { type Clock, copyPooled, type Logger } from "../../../src/base/mod.ts";
import { Delivery } from "../../../src/cluster/transport/delivery.ts";
import type { LinkEnd, MemoryLink } from "./link.ts";
import {
  type Address,
  type Stream,
  type StreamHandlers,
  WRITE_QUEUE_BYTES_MAX,
} from "../../../src/cluster/transport/transport.ts";

/** Dependencies of a {@link MemoryStream}. */
export interface MemoryStreamOptions {
  /** The local node's address. */
  readonly address: Address;
  /** The peer's socket address. */
  readonly remote: Address;
  readonly clock: Clock;
  readonly log: Logger;
  /** Called once, when this end is closed. */
  released(): void;
  /** Called at most once, when the peer has authenticated. */
  markAuthenticated(): void;
}

/** One end of a stream in memory. */
export class MemoryStream implements Stream, LinkEnd {
  readonly address: Address;
  readonly remote: Address;
  readonly #options: MemoryStreamOptions;
  #out: MemoryLink | undefined;
  #delivery: Delivery | undefined;
  #state: "open" | "closed" | "dead" = "open";
  #reason = "";
  #isAuthenticated = false;
  #isSynchronous = false;
  /** Data buffered until the clock tick after `start`. */
  #early: Uint8Array[] | undefined = [];
  #earlyEnd: string | undefined;

  constructor(options: MemoryStreamOptions) {
    this.#options = options;
    this.address = options.address;
    this.remote = options.remote;
  }

  get dead(): boolean {
    return this.#state === "dead";
  }

  get bufferedBytes(): number {
    return this.#out?.bytes ?? 0;
  }

  /** Attaches the outgoing link. */
  connect(out: MemoryLink): void {
    this.#out = out;
  }

  /** Starts delivering events, including an earlier close. Data arrives in a later clock tick. */
  start(handlers: StreamHandlers): void {
    const { clock, log } = this.#options;
    this.#delivery = new Delivery(handlers, log, (run) => this.#isSynchronous ? run() : void clock.after(0, run));
    if (this.#state === "closed") this.#delivery.end(this.#reason);
    else clock.after(0, () => this.#deliverEarly());
  }

  write(chunk: Uint8Array): void {
    if (this.#state !== "open" || chunk.length === 0) return;
    if (this.bufferedBytes + chunk.length > WRITE_QUEUE_BYTES_MAX) {
      return this.abort(`the peer reads too slowly: more than ${WRITE_QUEUE_BYTES_MAX / 2 ** 20} MiB wait for it`);
    }
    this.#out!.push(copyPooled(chunk));
  }

  markAuthenticated(): void {
    if (this.#isAuthenticated) return;
    this.#isAuthenticated = true;
    this.#options.markAuthenticated();
  }

  close(): void {
    this.#end("closed by this server", () => this.#out!.push(undefined));
  }

  /** Stops delivering what this end sends, and notifies neither end, like a NAT that has lost the connection. */
  block(): void {
    this.#out!.block();
  }

  /** Closes and discards the data in flight. */
  abort(reason: string): void {
    this.#end(reason, () => {
      this.#out!.clear();
      this.#out!.push(undefined);
    });
  }

  /** Closes and notifies the handlers synchronously, because the clock may never advance again. */
  dispose(): void {
    this.#isSynchronous = true;
    this.close();
  }

  /** Simulates the death of the owning process. With `silently`, the peer is not notified either. */
  die({ silently }: { readonly silently: boolean }): void {
    if (this.#state === "open" && !silently) this.#out!.push(undefined);
    if (silently) this.#out!.clear();
    this.#state = "dead";
    this.#options.released();
  }

  receive(chunk: Uint8Array): void {
    if (this.#early) this.#early.push(chunk);
    else if (this.#state === "open" && !this.#delivery!.data(chunk)) this.abort("the data handler failed");
  }

  ended(reason: string): void {
    if (this.#early) this.#earlyEnd ??= reason;
    else this.#end(reason, () => this.#out!.clear());
  }

  #deliverEarly(): void {
    const early = this.#early ?? [];
    this.#early = undefined;
    for (const chunk of early) this.receive(chunk);
    if (this.#earlyEnd !== undefined) this.ended(this.#earlyEnd);
  }

  #end(reason: string, notifyPeer: () => void): void {
    if (this.#state !== "open") return;
    this.#state = "closed";
    this.#reason = reason;
    notifyPeer();
    this.#delivery?.end(reason);
    this.#options.released();
  }
}
