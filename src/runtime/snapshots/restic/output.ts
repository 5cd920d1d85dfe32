/** Interprets what restic prints. A worker controls that, so all of it is validated and bounded. */

import { z } from "zod";
import { printable } from "../../../base/mod.ts";
import { StreamError } from "../../../channels/mod.ts";
import { splitLines } from "../../drivers/mod.ts";
import { damagedError } from "../backend.ts";

const LINE_LENGTH_MAX = 64 * 1024;
const DIAGNOSTIC_LENGTH_MAX = 300;
const LONG_ID = /\b([\da-f]{8})[\da-f]{56}\b/g;
/**
 * restic exits with 1 for most failures, so only its messages tell corruption from an outage. These name a missing file
 * or a failed checksum. "repository contains errors" is no evidence, because `check` also says it if a read fails.
 */
const DAMAGE = [
  /ciphertext verification failed|nonce is invalid|(decrypting|decompressing) blob/i,
  /(wrong|invalid) data returned|too short|\(416\)/i,
  /wrong password or no key|unexpected (pack id|file size)|pack \w+: does not exist/i,
  /not found in (repository|index)|blob \S+ not found/i,
  /(<(data|index|snapshot|config)\/\w*>|repository) does not exist/i,
  /\/(data|index|snapshots)\/[\da-f/]+: no such file/i,
];

/** What `check` says about data that was only corrupted on its way from the storage. */
const TRANSIENT = "check successful on second attempt";

const count = z.int().nonnegative().catch(0);

const Message = z.discriminatedUnion("message_type", [
  z.object({ message_type: z.literal("status"), total_bytes: count, bytes_done: count, bytes_restored: count }),
  z.object({
    message_type: z.literal("summary"),
    snapshot_id: z.string().regex(/^[\da-f]{64}$/).optional(),
    total_files_processed: count,
    total_bytes_processed: count,
    total_bytes: count,
    files_restored: count,
    files_skipped: count,
  }),
  z.object({ message_type: z.literal("error"), error: z.object({ message: z.string() }), item: z.string().catch("") }),
  z.object({ message_type: z.literal("exit_error"), message: z.string() }),
  z.object({
    message_type: z.literal("node"),
    name: z.string(),
    path: z.string(),
    type: z.string(),
    size: count,
    mtime: z.string(),
  }),
]);

/** A line of restic's output. `text` is any line that is not a known JSON message. */
export type ResticMessage = z.output<typeof Message> | { readonly message_type: "text"; readonly message: string };

/** Parses the output of a command that ran with `--json`. */
export async function* parseOutput(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<ResticMessage> {
  for await (const line of splitLines(chunks, LINE_LENGTH_MAX)) yield parseLine(line);
}

function parseLine(line: string): ResticMessage {
  try {
    const json = JSON.parse(line);
    return Message.parse({ error: json, ...json }); // `check` does not nest the message of an error.
  } catch {
    return { message_type: "text", message: line };
  }
}

/** Collects the message that best explains a failure of restic. */
export class Diagnosis {
  /** restic only warns of a snapshot that it cannot load, and exits with 0 as if it had processed all of them. */
  hasSkippedSnapshots = false;
  #damage: string | undefined;
  #firstError: string | undefined;
  #lastText: string | undefined;

  add(message: ResticMessage): void {
    const text = "error" in message ? message.error.message : "message" in message ? message.message : "";
    const line = printable(
      text.replace(/^Fatal: /, "").split("\n")[0].replace(LONG_ID, "$1").trim().slice(0, DIAGNOSTIC_LENGTH_MAX),
    );
    if (line === "") return;
    this.hasSkippedSnapshots ||= /^(Ignoring "|could not load snapshots)/.test(line);
    if (!text.includes(TRANSIENT) && DAMAGE.some((pattern) => pattern.test(text))) this.#damage ??= line;
    if (message.message_type === "text") this.#lastText = line;
    else this.#firstError ??= line;
  }

  toError(exitCode: number | undefined): StreamError {
    if (this.#damage !== undefined) return damagedError(this.#damage);
    const outcome = exitCode === undefined ? "was interrupted" : `exited with code ${exitCode}`;
    const cause = this.#firstError ?? this.#lastText;
    return new StreamError("failed", `restic ${outcome}${cause ? `: ${cause}` : ""}`);
  }
}
