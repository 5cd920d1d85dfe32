/** The handshake and record layer of a link. They run over any byte stream, so a relay sees only ciphertext. */

import { allocPooled, type Clock } from "../../base/mod.ts";
import { type ByteStream, ExactReader, StreamError } from "../../channels/mod.ts";
import {
  type Handshakes,
  HELLO_BYTES,
  HELLO_RESPONSE_BYTES,
  NOISE_MESSAGE_BYTES_MAX,
  type NoiseTransport,
  type Peer,
  startsLikeHeader,
  TAG_BYTES,
} from "../wire/mod.ts";

const LENGTH_BYTES = 2;
const PLAINTEXT_BYTES_MAX = NOISE_MESSAGE_BYTES_MAX - TAG_BYTES;
const REKEY_INTERVAL_MS = 5 * 60_000;

/** An encrypted stream and the authenticated server at its other end. */
export interface AuthenticatedStream {
  readonly peer: Peer;
  readonly stream: ByteStream;
}

/** Parameters common to both sides of a handshake. */
export interface HandshakeDeps {
  readonly handshakes: Handshakes;
  readonly clock: Clock;
}

/** Performs the initiator's side of the handshake with the holder of `publicKey`. */
export async function initiateHandshake(
  raw: ByteStream,
  publicKey: Uint8Array,
  { handshakes, clock }: HandshakeDeps,
): Promise<AuthenticatedStream> {
  const reader = new ExactReader(raw);
  const greeting = handshakes.initiate(publicKey);
  await raw.write(greeting.hello);
  const outcome = greeting.read(await reader.read(HELLO_RESPONSE_BYTES));
  if (outcome.kind === "refused") throw handshakeError(outcome.reason);
  return { peer: outcome.peer, stream: new EncryptedStream(raw, reader, outcome.transport, clock) };
}

/** Performs the responder's side. The request may be a replay until the first read from the result succeeds. */
export async function acceptHandshake(
  raw: ByteStream,
  isAllowed: (peer: Peer) => boolean,
  { handshakes, clock }: HandshakeDeps,
): Promise<AuthenticatedStream> {
  const reader = new ExactReader(raw);
  const hello = await reader.read(HELLO_BYTES);
  if (!startsLikeHeader("link", hello) || !handshakes.isForUs(hello)) throw handshakeError("wrong public key");
  const outcome = handshakes.respond(hello);
  if (outcome.kind === "refused") throw handshakeError(outcome.reason);
  if (!isAllowed(outcome.peer)) throw handshakeError("not a member");
  await raw.write(outcome.response!);
  return { peer: outcome.peer, stream: new EncryptedStream(raw, reader, outcome.transport, clock) };
}

function handshakeError(reason: string): StreamError {
  return new StreamError("handshake", `The link handshake failed (${reason})`);
}

/** Records of a 2-byte length and a Noise message. An empty record announces that the sender has rekeyed. */
export class EncryptedStream implements ByteStream {
  readonly closed: Promise<StreamError | undefined>;
  readonly #raw: ByteStream;
  readonly #reader: ExactReader;
  readonly #keys: NoiseTransport;
  readonly #clock: Clock;
  readonly #scratch = new Uint8Array(NOISE_MESSAGE_BYTES_MAX);
  #rekeyedMs: number;

  constructor(raw: ByteStream, reader: ExactReader, keys: NoiseTransport, clock: Clock) {
    this.closed = raw.closed;
    this.#raw = raw;
    this.#reader = reader;
    this.#keys = keys;
    this.#clock = clock;
    this.#rekeyedMs = clock.monotonicMs();
  }

  /** Reads one record. The end of the raw stream is not authenticated, so it is always an error. */
  async read(): Promise<Uint8Array> {
    for (;;) {
      const length = await this.#reader.read(LENGTH_BYTES);
      const plaintext = this.#keys.receive.open(await this.#reader.read(length[0] << 8 | length[1], this.#scratch));
      if (plaintext === undefined) throw new StreamError("protocol", "A record on the link failed authentication");
      if (plaintext.length > 0) return plaintext;
      this.#keys.receive.rekey();
    }
  }

  async write(chunk: Uint8Array): Promise<void> {
    const rekeys = this.#clock.monotonicMs() - this.#rekeyedMs >= REKEY_INTERVAL_MS;
    const count = Math.ceil(chunk.length / PLAINTEXT_BYTES_MAX) + (rekeys ? 1 : 0);
    const records = allocPooled(chunk.length + count * (LENGTH_BYTES + TAG_BYTES));
    for (let index = 0, offset = 0; index < count; index++) {
      const plaintext = chunk.subarray(index * PLAINTEXT_BYTES_MAX, (index + 1) * PLAINTEXT_BYTES_MAX);
      const length = plaintext.length + TAG_BYTES;
      records[offset] = length >>> 8;
      records[offset + 1] = length;
      this.#keys.send.seal(plaintext, records.subarray(offset + LENGTH_BYTES));
      offset += LENGTH_BYTES + length;
    }
    if (rekeys) {
      this.#keys.send.rekey();
      this.#rekeyedMs = this.#clock.monotonicMs();
    }
    await this.#raw.write(records);
  }

  closeWrite(): Promise<void> {
    return this.#raw.closeWrite();
  }

  reset(reason?: unknown): void {
    this.#raw.reset(reason);
  }
}
