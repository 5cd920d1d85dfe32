import { Buffer } from "node:buffer";
import type { Command } from "../process.ts";
import { shellScript } from "../../../base/mod.ts";
import wrapperScript from "./scripts/wrapper.sh" with { type: "text" };
import releaseScript from "./scripts/release.sh" with { type: "text" };

/** The script around every command. Its file describes the markers that {@link MarkerScanner} reads. */
const WRAPPER = shellScript(wrapperScript);

/** Ends the wrappers in its `PID:NONCE` arguments. */
export const RELEASE_SCRIPT = shellScript(releaseScript);

const MARKER_BYTE = 0xf5;
const NUMBER_DIGITS = 10;

/** Wraps a command. Execute `argv`, then send `goLine` after the first marker. */
export function wrapCommand(command: Command, nonce: string): { argv: string[]; goLine: string } {
  const { environment = [], workdir, terminal } = command;
  const script = [
    ...workdir ? [`cd ${quote(workdir)} || exit 126`] : [],
    ...environment.map((entry) => `export ${quote(entry)}`),
    // Like a plain exec, the command leads a process group. In a terminal it stays in the wrapper's process session.
    `exec ${terminal ? "" : "$(command -v setsid) "}${command.command.map(quote).join(" ")}`,
  ].join("; ");
  // Arguments travel in the URL, which is short and gets logged. But a terminal would edit a script sent as input.
  return terminal === undefined
    ? { argv: ["sh", "-c", WRAPPER, nonce, " ", "\n", "pipe"], goLine: `${script}\n` }
    : { argv: ["sh", "-c", WRAPPER, nonce, script, "\n", "tty"], goLine: "\n" };
}

function quote(word: string): string {
  return `'${word.replaceAll("'", "'\\''").replaceAll("\n", () => `'"$2"'`)}'`;
}

/** Separates one stream into data and the numbers of markers, wherever its chunks are split. */
export class MarkerScanner {
  readonly #prefix: Buffer;
  /** The stream's last bytes, if they could begin a marker. */
  #tail: Buffer = Buffer.alloc(0);
  /** How many bytes of the tail {@link flush} has already returned. */
  #flushed = 0;

  constructor(nonce: string) {
    this.#prefix = Buffer.concat([Uint8Array.of(MARKER_BYTE), Buffer.from(nonce)]);
  }

  /** Whether bytes are being withheld that may turn out to be data. */
  get isHolding(): boolean {
    return this.#tail.length > this.#flushed && this.#tail.length < this.#prefix.length;
  }

  /** Consumes a chunk. Yields NaN for a marker that is damaged or was partly flushed as data. */
  *scan(chunk: Uint8Array): Generator<Uint8Array | number> {
    let rest: Buffer = Buffer.concat([this.#tail, chunk]);
    const markerLength = this.#prefix.length + NUMBER_DIGITS;
    while (true) {
      const at = this.#markerStart(rest);
      if (at > this.#flushed) yield view(rest.subarray(this.#flushed, at));
      this.#flushed = Math.max(0, this.#flushed - at);
      this.#tail = rest.subarray(at);
      if (this.#tail.length < markerLength) return;
      yield this.#flushed > 0 ? NaN : Number(this.#tail.toString("latin1", this.#prefix.length, markerLength));
      rest = this.#tail.subarray(markerLength);
    }
  }

  /** Returns the withheld bytes as data. An interactive command may be waiting for a response to them. */
  flush(): Uint8Array {
    const bytes = Uint8Array.from(this.#tail.subarray(this.#flushed));
    this.#flushed = this.#tail.length;
    return bytes;
  }

  /** Finds the first marker, or an incomplete one at the end. Returns the length if there is neither. */
  #markerStart(bytes: Buffer): number {
    const complete = bytes.indexOf(this.#prefix);
    if (complete >= 0) return complete;
    const last = bytes.lastIndexOf(MARKER_BYTE);
    const isPrefix = last >= 0 && bytes.subarray(last).equals(this.#prefix.subarray(0, bytes.length - last));
    return isPrefix ? last : bytes.length;
  }
}

function view(bytes: Buffer): Uint8Array {
  return new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length);
}
