import { type Clock, pause } from "../base/mod.ts";
import type { Process, TerminalSize } from "../drivers/mod.ts";
import { withoutQuestions } from "./old_output.ts";
import { OutputTail, type Part } from "./output_tail.ts";
import { readStart, type StartedShell } from "./shell_command.ts";

/** What a program has not read yet. A longer text belongs in a file. */
const UNREAD_BYTES_MAX = 1024 * 1024;
/** Between two reads while nobody looks: a program that never stops writing takes little of the server's time then. */
const UNSEEN_PAUSE_MS = 5;

/** Windows whose messages are counted. */
const WRITERS_MAX = 20;

/** Why a viewer sees nothing more. */
export type ShellEnd =
  /** `exitCode` is undefined where the engine does not know it. */
  | { readonly kind: "exited"; readonly exitCode: number | undefined }
  /** For people: why it did not start, or must not go on. */
  | { readonly kind: "refused"; readonly reason: string }
  /** The same user looks at it from elsewhere now. */
  | { readonly kind: "taken" };

/** Somebody who looks at a shell, through a line that may be slow. */
export interface Viewer {
  /** Takes output. Resolves when there is room for more, and when the viewer has gone. Never rejects. */
  show(bytes: Uint8Array): Promise<void>;
  /** The last call. */
  end(end: ShellEnd): void;
}

/** A shell's process, and the way to end it. */
export interface ShellProcess {
  readonly process: Process;
  /** Ends the program: engines let it run on when its line is closed. */
  hangUp(processId: number): Promise<void>;
}

/** What a shell is made of. */
export interface ShellParts {
  /** Under which its user comes back to it. */
  readonly name: string;
  readonly userId: string;
  readonly spaceId: string;
  /** Waits for its space, if it must. What it rejects with is shown to the user. */
  readonly start: (signal: AbortSignal) => Promise<ShellProcess>;
  readonly clock: Clock;
}

/**
 * A shell in a space. It goes on while nobody looks, and keeps its last lines. Who looks sets the pace: the program waits for a viewer that is
 * slow.
 */
export class Shell {
  readonly name: string;
  readonly userId: string;
  readonly spaceId: string;
  /** What it told of itself; undefined where it did not. */
  readonly started: Promise<StartedShell | undefined>;
  readonly #clock: Clock;
  readonly #process: Promise<ShellProcess>;
  readonly #tellStart: (started: StartedShell | undefined) => void;
  readonly #ended = new AbortController();
  readonly #tail = new OutputTail();
  #told: StartedShell | undefined;
  #hasWritten = false;
  #viewer: Viewer | undefined;
  #isAllowed = () => true;
  #leftAtMs: number | undefined;
  #unreadBytes = 0;
  readonly #messages = new Map<string, number>();

  constructor({ name, userId, spaceId, start, clock }: ShellParts) {
    this.name = name;
    this.userId = userId;
    this.spaceId = spaceId;
    this.#clock = clock;
    ({ promise: this.started, resolve: this.#tellStart } = Promise.withResolvers());
    this.#process = start(this.#ended.signal);
    this.#process.catch(() => {}); // `run` tells it.
  }

  /** Such as `bash`; undefined while it starts. */
  get program(): string | undefined {
    return this.#told?.shells[0];
  }

  /** Since when nobody has looked, in monotonic ms; undefined while somebody does. */
  get leftAtMs(): number | undefined {
    return this.#leftAtMs;
  }

  get hasEnded(): boolean {
    return this.#ended.signal.aborted;
  }

  /** Whether its session, user, rights and space still let it go on. */
  get isAllowed(): boolean {
    return this.#isAllowed();
  }

  /** Until the program has ended. Never rejects. */
  async run(): Promise<void> {
    try {
      const { process } = await this.#process;
      for await (const { bytes } of process.output) {
        await this.#show(this.#hasWritten ? bytes : await this.#withoutStart(bytes));
      }
      this.#endViewer({ kind: "exited", exitCode: await process.exitCode() });
    } catch (error) {
      this.#endViewer({ kind: "refused", reason: error instanceof Error ? error.message : String(error) });
    } finally {
      this.#tellStart(undefined);
    }
  }

  /** Gives it to a viewer, who shows the answer first; one that looked before sees nothing more. `from`: what was seen already. */
  attach(viewer: Viewer, { from, isAllowed }: { from?: number; isAllowed: () => boolean }): Part {
    this.#endViewer({ kind: "taken" });
    this.#viewer = viewer;
    this.#isAllowed = isAllowed;
    this.#leftAtMs = undefined;
    const part = this.#tail.since(from);
    return part.from === from ? part : { ...part, bytes: withoutQuestions(part.bytes) };
  }

  /** The viewer has gone. False where another one has its place by now. */
  leave(viewer: Viewer): boolean {
    if (viewer !== this.#viewer) return false;
    this.#viewer = undefined;
    this.#leftAtMs = this.#clock.monotonicMs();
    return true;
  }

  /** How many messages came from one writer: what it sent besides was lost with its line. */
  messagesFrom(writer: string): number {
    return this.#messages.get(writer) ?? 0;
  }

  /** False where the program reads too little of what is typed. `writer`: whose messages are counted; "" for nobody's. */
  write(bytes: Uint8Array, writer = ""): boolean {
    if (this.#unreadBytes + bytes.length > UNREAD_BYTES_MAX) return false;
    if (writer !== "") this.#count(writer);
    this.#unreadBytes += bytes.length;
    this.#process.then(({ process }) => process.write(bytes)).catch(() => {}).finally(() => {
      this.#unreadBytes -= bytes.length;
    });
    return true;
  }

  #count(writer: string): void {
    const count = this.messagesFrom(writer) + 1;
    this.#messages.delete(writer); // The last one that wrote stands last.
    this.#messages.set(writer, count);
    if (this.#messages.size > WRITERS_MAX) this.#messages.delete(this.#messages.keys().next().value!);
  }

  resize(size: TerminalSize): void {
    this.#process.then(({ process }) => process.resize(size)).catch(() => {}); // It has ended, or ends soon.
  }

  /** Ends the program, and tells the viewer why. Resolves when it was told to; never rejects. */
  async end(end: ShellEnd): Promise<void> {
    if (this.#ended.signal.aborted) return;
    this.#ended.abort();
    this.#endViewer(end);
    if (this.#hasWritten) await this.#hangUp(); // Else nobody knows its process id yet.
  }

  async #withoutStart(first: Uint8Array): Promise<Uint8Array> {
    const { started, rest } = readStart(first);
    this.#hasWritten = true;
    this.#told = started;
    this.#tellStart(started);
    if (this.#ended.signal.aborted) await this.#hangUp();
    return rest;
  }

  async #hangUp(): Promise<void> {
    const { process, hangUp } = await this.#process;
    // Where it fails, the program went with its container.
    if (this.#told !== undefined) await hangUp(this.#told.processId).catch(() => {});
    process.close();
  }

  async #show(bytes: Uint8Array): Promise<void> {
    this.#tail.add(bytes);
    if (this.#viewer !== undefined) return await this.#viewer.show(bytes);
    await pause(this.#clock, UNSEEN_PAUSE_MS);
  }

  #endViewer(end: ShellEnd): void {
    const viewer = this.#viewer;
    this.#viewer = undefined;
    viewer?.end(end);
  }
}
