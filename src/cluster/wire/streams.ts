import { concatBytes } from "@noble/hashes/utils.js";
import { allocPooled, assert } from "../../base/mod.ts";
import { FormatError } from "../../codec/mod.ts";
import { ByteQueue } from "./byte_queue.ts";
import { TAG_BYTES } from "./cipher.ts";
import { MESSAGE_BYTES_MAX } from "./codec.ts";
import { PACKING_BYTES_MAX, packMessage, unpackMessage } from "./compression.ts";
import type { HandshakeOptions, Peer } from "./handshake.ts";
import { LENGTH_BYTES, MessageAssembly, readLength, writeLength } from "./message_assembly.ts";
import { NOISE_MESSAGE_BYTES_MAX, type NoiseTransport } from "./noise.ts";
import { type StreamFailure, type StreamFailureReason, StreamHandshake } from "./stream_handshake.ts";

/** Limits of a stream. */
export interface StreamLimits {
  /** Maximum message size in either direction, in bytes. */
  readonly messageBytesMax: number;
}

/** Result of {@link StreamEncryption.receive}. */
export interface ReceivedChunk {
  /** To be written to the stream, in this order, before anything that is sealed later. Also after a failure. */
  readonly write: readonly Uint8Array[];
  readonly messages: readonly Uint8Array[];
  /** The peer is authenticated and the handshake was not a replay, so messages may be sent. */
  readonly established: boolean;
  /** A fatal error. Close the stream after writing `write`. */
  readonly failure?: StreamFailure;
}

/** Bytes of the length before every frame. */
const FRAME_LENGTH_BYTES = 2;
const FRAME_PLAINTEXT_BYTES_MAX = NOISE_MESSAGE_BYTES_MAX - TAG_BYTES;
/** Chunks are processed in pieces of this size, which bounds the buffer. */
const PIECE_BYTES = 64 * 1024;

/** The key age or frame count at which each side rekeys. */
const RENEW_MS = 5 * 60_000;
const RENEW_MESSAGES = 2 ** 20;

const DEFAULT_LIMITS: StreamLimits = { messageBytesMax: MESSAGE_BYTES_MAX };

/** The stream's state. `proof` awaits the first frame, which rules out a replayed handshake. */
type Phase = "handshake" | "proof" | "open" | "failed";

/**
 * One end of an encrypted message stream over any ordered byte stream. After the handshake the initiator sends an
 * empty frame to rule out a replay. A frame is a two-byte length and a Noise message. A message is a four-byte length
 * and its packed bytes; it starts a new frame and may span several. An empty frame between messages signals a rekey.
 * Until the peer is authenticated all lengths are fixed, which bounds its memory use.
 */
export class StreamEncryption {
  readonly #role: "initiator" | "responder";
  readonly #compression: boolean;
  readonly #limits: StreamLimits;
  readonly #incoming = new ByteQueue();
  readonly #assembly = new MessageAssembly();
  readonly #handshake: StreamHandshake;
  readonly #now: () => number;
  #renewedMs: number;
  #renewedAt = 0;
  #phase: Phase = "handshake";
  #peer: Peer | undefined;
  #transport: NoiseTransport | undefined;
  #failure: StreamFailure | undefined;

  /** @param options `theirKey` is the responder's public key, if known; `now` returns monotonic milliseconds */
  constructor(
    { role, theirKey, now, compression, limits, ...options }: HandshakeOptions & {
      readonly now: () => number;
      readonly role: "initiator" | "responder";
      readonly theirKey?: Uint8Array;
      readonly compression: boolean;
      readonly limits?: Partial<StreamLimits>;
    },
  ) {
    this.#role = role;
    this.#handshake = new StreamHandshake(role, options, theirKey);
    this.#now = now;
    this.#renewedMs = now();
    this.#compression = compression;
    this.#limits = { ...DEFAULT_LIMITS, ...limits };
  }

  /** The authenticated peer, once `established`. */
  get peer(): Peer | undefined {
    return this.#phase === "open" ? this.#peer : undefined;
  }

  /** Returns the initiator's first bytes, or undefined for the responder. */
  start(): Uint8Array | undefined {
    return this.#handshake.start();
  }

  /** Processes incoming bytes. Never throws. */
  receive(chunk: Uint8Array): ReceivedChunk {
    const write: Uint8Array[] = [];
    const messages: Uint8Array[] = [];
    for (let at = 0; at < chunk.length && this.#phase !== "failed"; at += PIECE_BYTES) {
      this.#incoming.push(chunk.subarray(at, at + PIECE_BYTES));
      while (this.#step(write, messages));
    }
    this.#incoming.trim();
    const established = this.#phase === "open";
    return this.#failure ? { write, messages, established, failure: this.#failure } : { write, messages, established };
  }

  /**
   * Encrypts a message into frames.
   *
   * @param message of at most `messageBytesMax` bytes, once `established`
   * @throws {NonceExhaustedError} when the key is used up: close the stream and open another
   */
  seal(message: Uint8Array): Uint8Array {
    const transport = this.#transport;
    assert(transport !== undefined && this.#phase !== "proof", "Cannot seal message: the stream is not established");
    const { messageBytesMax } = this.#limits;
    assert(message.length <= messageBytesMax, `Cannot seal message: ${message.length} bytes, ${messageBytesMax} fit`);
    const packed = packMessage(message, { compression: this.#compression });
    const plaintext = allocPooled(LENGTH_BYTES + packed.length);
    writeLength(plaintext, packed.length);
    plaintext.set(packed, LENGTH_BYTES);
    const frames = sealFrames(transport, plaintext);
    return this.#isKeyOld(transport) ? concatBytes(frames, this.#renewKey(transport)) : frames;
  }

  #isKeyOld({ send }: NoiseTransport): boolean {
    return this.#now() - this.#renewedMs >= RENEW_MS || send.counter - this.#renewedAt >= RENEW_MESSAGES;
  }

  /** Rekeys the sending side, and returns the frame that signals it. */
  #renewKey(transport: NoiseTransport): Uint8Array {
    const frame = sealFrames(transport, new Uint8Array());
    transport.send.rekey();
    this.#renewedMs = this.#now();
    this.#renewedAt = transport.send.counter;
    return frame;
  }

  /** Consumes the next handshake message or frame. Returns false if it is incomplete or the stream has failed. */
  #step(write: Uint8Array[], messages: Uint8Array[]): boolean {
    if (this.#phase === "handshake") return this.#handleHandshake(write);
    if (this.#phase === "failed") return false;
    const start = this.#incoming.peek(FRAME_LENGTH_BYTES);
    if (start.length < FRAME_LENGTH_BYTES) return false;
    const length = start[0] << 8 | start[1];
    const isExpected = this.#phase === "open" ? length >= TAG_BYTES : length === TAG_BYTES;
    if (!isExpected) return this.#fail("garbage", `the peer sent a frame of ${length} bytes`);
    const framed = this.#incoming.take(FRAME_LENGTH_BYTES + length);
    if (framed === undefined) return false;
    const plaintext = this.#transport!.receive.open(framed.subarray(FRAME_LENGTH_BYTES));
    if (plaintext === undefined) return this.#fail("forged", "a frame failed authentication");
    if (this.#phase === "proof") {
      this.#phase = "open";
      return true;
    }
    if (plaintext.length === 0 && !this.#assembly.isOpen) {
      this.#transport!.receive.rekey();
      return true;
    }
    return this.#handleFrame(plaintext, messages);
  }

  #handleHandshake(write: Uint8Array[]): boolean {
    const step = this.#handshake.step(this.#incoming, write);
    switch (step.kind) {
      case "waiting":
        return false;
      case "more":
        return true;
      case "failed":
        this.#phase = "failed";
        this.#failure = step;
        return false;
      case "established":
        this.#peer = step.peer;
        this.#transport = step.transport;
        if (this.#role === "initiator") write.push(sealFrames(step.transport, new Uint8Array()));
        this.#phase = this.#role === "initiator" ? "open" : "proof";
        return true;
    }
  }

  #handleFrame(plaintext: Uint8Array, messages: Uint8Array[]): boolean {
    let part = plaintext;
    if (!this.#assembly.isOpen) {
      if (part.length < LENGTH_BYTES) return this.#fail("garbage", "the peer sent a message without length");
      const length = readLength(part);
      if (length > this.#limits.messageBytesMax + PACKING_BYTES_MAX) {
        return this.#fail("too_large", `the peer announced a message of ${length} bytes`);
      }
      part = part.subarray(LENGTH_BYTES);
      if (part.length === length) return this.#handleMessage(part, messages); // Fast path for single-frame messages.
      this.#assembly.begin(length);
    }
    if (!this.#assembly.fits(part)) return this.#fail("garbage", "the peer sent more than it had announced");
    const packed = this.#assembly.add(part);
    return packed === undefined || this.#handleMessage(packed, messages);
  }

  #handleMessage(packed: Uint8Array, messages: Uint8Array[]): boolean {
    try {
      messages.push(unpackMessage(packed, this.#limits));
      return true;
    } catch (error) {
      if (!(error instanceof FormatError)) throw error;
      return this.#fail(error.problem === "too_large" ? "too_large" : "garbage", error.message);
    }
  }

  #fail(reason: StreamFailureReason, text: string): false {
    this.#phase = "failed";
    this.#failure = { kind: "failed", reason, text };
    return false;
  }
}

/** Encrypts `plaintext` into as few frames as possible, but at least one. */
function sealFrames({ send }: NoiseTransport, plaintext: Uint8Array): Uint8Array {
  const count = Math.max(1, Math.ceil(plaintext.length / FRAME_PLAINTEXT_BYTES_MAX));
  const frames = allocPooled(plaintext.length + count * (FRAME_LENGTH_BYTES + TAG_BYTES));
  for (let i = 0, to = 0; i < count; i++) {
    const part = plaintext.subarray(i * FRAME_PLAINTEXT_BYTES_MAX, (i + 1) * FRAME_PLAINTEXT_BYTES_MAX);
    writeFrameLength(frames, to, part.length + TAG_BYTES);
    send.seal(part, frames.subarray(to + FRAME_LENGTH_BYTES));
    to += FRAME_LENGTH_BYTES + part.length + TAG_BYTES;
  }
  return frames;
}

/** Writes a big-endian frame length, without the cost of allocating a `DataView`. */
function writeFrameLength(bytes: Uint8Array, at: number, length: number): void {
  bytes[at] = length >>> 8;
  bytes[at + 1] = length;
}
