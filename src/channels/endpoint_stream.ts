/** The state that all adapters share: write ordering, half-close and reset. */

import { type ByteStream, StreamError } from "./byte_stream.ts";

/** The I/O primitives under an {@link EndpointStream}. Writes are never concurrent. */
export interface Endpoint {
  read(): Promise<Uint8Array | undefined>;
  write(chunk: Uint8Array): Promise<void>;
  closeWrite(): Promise<void>;
  /** Frees the resource. Called once; `reason` is absent if both directions ended. */
  release(reason: StreamError | undefined): void;
}

/** A {@link ByteStream} over an {@link Endpoint}. */
export class EndpointStream implements ByteStream {
  readonly #endpoint: Endpoint;
  readonly #closed = Promise.withResolvers<StreamError | undefined>();
  readonly closed: Promise<StreamError | undefined> = this.#closed.promise;
  /** Rejects the pending operations, which not every endpoint can interrupt. */
  readonly #pending = new Set<(reason: StreamError) => void>();
  #lastWrite: Promise<void> = Promise.resolve();
  #ending: Promise<void> | undefined;
  #readEnded = false;
  #writeEnded = false;
  #reason: StreamError | undefined;

  constructor(endpoint: Endpoint) {
    this.#endpoint = endpoint;
  }

  async read(): Promise<Uint8Array | undefined> {
    if (this.#readEnded) return undefined;
    const chunk = await this.#run(() => this.#endpoint.read());
    if (chunk === undefined) {
      this.#readEnded = true;
      this.#releaseIfEnded();
    }
    return chunk;
  }

  write(chunk: Uint8Array): Promise<void> {
    if (this.#ending) return Promise.reject(this.#reason ?? new StreamError("ended", "The stream is closed"));
    return this.#lastWrite = this.#lastWrite.then(() => this.#run(() => this.#endpoint.write(chunk)));
  }

  closeWrite(): Promise<void> {
    return this.#ending ??= this.#lastWrite.then(() => this.#run(() => this.#endpoint.closeWrite())).then(() => {
      this.#writeEnded = true;
      this.#releaseIfEnded();
    }, () => {});
  }

  reset(reason?: unknown): void {
    if (this.#reason || (this.#readEnded && this.#writeEnded)) return;
    this.#reason = StreamError.from(reason);
    for (const reject of this.#pending) reject(this.#reason);
    this.#pending.clear();
    this.#release();
  }

  #run<T>(operation: () => Promise<T>): Promise<T> {
    if (this.#reason) return Promise.reject(this.#reason);
    return new Promise((resolve, reject) => {
      this.#pending.add(reject);
      Promise.try(operation).then((result) => {
        this.#pending.delete(reject);
        resolve(result);
      }, (error) => this.reset(error));
    });
  }

  #releaseIfEnded(): void {
    if (this.#readEnded && this.#writeEnded && !this.#reason) this.#release();
  }

  #release(): void {
    this.#closed.resolve(this.#reason);
    this.#endpoint.release(this.#reason);
  }
}
