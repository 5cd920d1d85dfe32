import { z } from "zod";
import { type Clock, formatRfc3339 } from "../../base/mod.ts";
import type { LogLine, OutputChunk } from "../drivers/mod.ts";
import type { Node } from "../../cluster/node/mod.ts";
import { findSpace, SETUP_STEPS, type SetupStep, type Space } from "../../model/spaces/mod.ts";
import { timestampMs } from "../../cluster/records/mod.ts";
import { SecretMask } from "./secret_mask.ts";

/** The end of each step's output that is kept. Records are held in memory. */
const STEP_CHARACTERS_MAX = 64 * 1024, STEP_LINES_MAX = 1_000;
/** Longer lines are wrapped. */
const LINE_CHARACTERS_MAX = 4_096;
/** Progress bars redraw their line many times per second. */
const PROGRESS_INTERVAL_MS = 2_000;

const StoredLines = z.array(
  z.object({ sequence: z.number(), time: z.string(), text: z.string(), first: z.boolean().optional() }),
).catch([]);

const NO_OUTPUT = Object.fromEntries(SETUP_STEPS.map((step) => [step, []]));

/** A line of setup output. Sequence numbers increase across all steps and runs of a space. */
export type SetupLine = Pick<LogLine, "time" | "text"> & {
  readonly sequence: number;
  /** The line belongs to the first of its step's failed attempts. */
  readonly first?: boolean;
};

/** The output of one run of a step: its heading and its last lines. */
export class StepOutput {
  readonly #clock: Clock;
  readonly #lines: SetupLine[] = [];
  #sequence: number;
  #characters = 0;
  #omitted = 0;
  /** How the step ended. Undefined if it was interrupted. */
  outcome: "succeeded" | "failed" | undefined;

  constructor(clock: Clock, lastSequence: number) {
    this.#clock = clock;
    this.#sequence = lastSequence;
  }

  get lines(): readonly SetupLine[] {
    if (this.#omitted === 0) return this.#lines;
    const { sequence, time } = this.#lines[1];
    return this.#lines.toSpliced(1, 0, {
      sequence: sequence - 1,
      time,
      text: `[${this.#omitted} earlier lines omitted]`,
    });
  }

  add(text: string): void {
    this.#lines.push({
      sequence: ++this.#sequence,
      time: formatRfc3339(this.#clock.wallMs()),
      text: text.toWellFormed(),
    });
    this.#characters += text.length;
    while (this.#lines.length > 2 && (this.#characters > STEP_CHARACTERS_MAX || this.#lines.length > STEP_LINES_MAX)) {
      this.#characters -= this.#lines.splice(1, 1)[0].text.length;
      this.#omitted++;
    }
  }

  /** Adds the lines of a process until its output ends. Secrets are masked before long lines are wrapped. */
  async capture(output: AsyncIterable<OutputChunk>, secrets: SecretMask = new SecretMask()): Promise<void> {
    const decoder = new TextDecoder(),
      mask = secrets.stream(),
      line = new RegExp(
        `([^\\r\\n]{0,${LINE_CHARACTERS_MAX}})(\\r?\\n|\\r(?!$))|([^\\r\\n]{${LINE_CHARACTERS_MAX}})`,
        "gy",
      );
    let pending = "", progressMs = this.#clock.monotonicMs();
    try {
      for await (const { bytes } of output) {
        pending += mask(decoder.decode(bytes, { stream: true }));
        let consumed = 0;
        for (const [whole, text, ending, wrapped] of pending.matchAll(line)) {
          consumed += whole.length;
          if (ending === "\r") {
            if (this.#clock.monotonicMs() - progressMs < PROGRESS_INTERVAL_MS) continue;
            progressMs = this.#clock.monotonicMs();
          }
          this.add(text ?? wrapped);
        }
        pending = pending.slice(consumed);
      }
    } finally {
      pending += mask("", { isLast: true });
      if (pending !== "") this.add(pending.trimEnd());
    }
  }
}

/** The latest output of each setup step, kept on the space's host and never replicated. */
export class SetupLogs {
  readonly #node: Node;
  readonly #clock: Clock;
  readonly #live = new Map<string, { readonly step: SetupStep; readonly output: StepOutput }>();

  constructor({ node, clock }: { node: Node; clock: Clock }) {
    this.#node = node;
    this.#clock = clock;
  }

  /** Returns all kept lines of a space, oldest first. */
  read(spaceId: string): SetupLine[] {
    const space = findSpace(this.#node, spaceId),
      stored = space && this.#ownersOutput(space),
      live = this.#live.get(spaceId);
    return SETUP_STEPS.flatMap((step) => {
      const lines = StoredLines.parse(stored?.[step]);
      return step === live?.step ? [...lines.filter(({ first }) => first), ...live.output.lines] : lines;
    }).sort((a, b) => a.sequence - b.sequence);
  }

  /**
   * Runs a step whose output is readable while it runs, and stores the output afterwards. It replaces the previous
   * attempt's, except that the output of the first failure stays until the step succeeds. Rebuilds are independent of
   * each other, so only the latest one's output is kept.
   */
  async record<T>(space: Space, step: SetupStep, run: (output: StepOutput) => Promise<T>): Promise<T> {
    const { space_id: id, user_id } = space;
    const output = new StepOutput(this.#clock, this.read(id).at(-1)?.sequence ?? 0);
    this.#live.set(id, { step, output });
    try {
      return await run(output);
    } finally {
      const stored = this.#ownersOutput(space);
      const kept = output.outcome === "succeeded" ? [] : StoredLines.parse(stored?.[step]).filter(({ first }) => first);
      const isFirstFailure = output.outcome === "failed" && kept.length === 0 && step !== "rebuild";
      const lines = [...kept, ...output.lines.map((line) => isFirstFailure ? { ...line, first: true } : line)];
      const op = this.#node.get("setup_log", id) === undefined ? "create" : "update";
      await this.#node.write([{
        op,
        kind: "setup_log",
        id,
        fields: { ...stored ? {} : NO_OUTPUT, user_id, [step]: lines },
      }]);
      this.#live.delete(id);
    }
  }

  /** Records the current owner of a space, and erases the output of a former one. A deletion would be permanent. */
  async assignToOwner(space: Space): Promise<void> {
    const { space_id: id, user_id } = space, record = this.#node.get("setup_log", id);
    if (record === undefined || record.fields.user_id === user_id) return;
    const fields = { ...this.#ownersOutput(space) ? {} : NO_OUTPUT, user_id };
    await this.#node.write([{ op: "update", kind: "setup_log", id, fields }]);
  }

  /** Returns the stored output if it belongs to the space's owner. Earlier releases did not record the owner. */
  #ownersOutput(space: Space): Readonly<Record<string, unknown>> | undefined {
    const record = this.#node.get("setup_log", space.space_id);
    if (record === undefined) return undefined;
    if (record.fields.user_id !== undefined) return record.fields.user_id === space.user_id ? record.fields : undefined;
    const ownerSince = this.#node.get("space", space.space_id)?.timestampOf("user_id");
    return ownerSince !== undefined && timestampMs(ownerSince) <= record.createdAtMs ? record.fields : undefined;
  }

  /** Deletes the output of a deleted space. */
  async delete(id: string): Promise<void> {
    if (this.#node.get("setup_log", id) !== undefined) {
      await this.#node.write([{ op: "delete", kind: "setup_log", id }]);
    }
  }
}
