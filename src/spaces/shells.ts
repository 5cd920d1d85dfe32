import { Buffer } from "node:buffer";
import type { Principal } from "../accounts/mod.ts";
import { type CancelTimer, type Clock, type Entropy, type Logger, pause, within } from "../base/mod.ts";
import type { TerminalSize } from "../drivers/mod.ts";
import type { Node } from "../node/mod.ts";
import { type Place, whereIs } from "./inside.ts";
import type { Part } from "./output_tail.ts";
import { Shell, type ShellProcess, type Viewer } from "./shell.ts";
import { shellCommand, TERMINAL_ENVIRONMENT } from "./shell_command.ts";
import { type Space, spaceOf, statusOf } from "./space.ts";
import { type TerminalAccess, terminalAccess, type TerminalAccessParts } from "./terminal_access.ts";

/** How long a shell waits for its user to come back: a lost line, a closed lid, a window closed by mistake. */
const LEFT_MS_MAX = 10 * 60_000;
/** An engine that starts together with this server answers within seconds. */
const ENGINE_MS_MAX = 10_000, ENGINE_LOOK_MS = 250;
/** How soon a shell ends after its session, user, right or space. */
const CHECK_MS = 1_000;
/** Each may keep 256 KiB. */
const SHELLS_MAX = 500;
const SHELLS_OF_USER_MAX = 50;
const SHELLS_OF_SPACE_MAX = 20;
const NAME_BYTES = 8;
/** A stopping server waits no longer for shells to end. */
const CLOSE_MS_MAX = 3_000;

/** What the shells need. */
export interface ShellsParts extends TerminalAccessParts {
  readonly clock: Clock;
  readonly entropy: Entropy;
  readonly log: Logger;
}

/** Which shell somebody wants to see. */
export interface ShellRequest {
  readonly userId: string;
  readonly spaceId: string;
  /** Of one to come back to; "" for any that the user has left; undefined for a new one. */
  readonly name: string | undefined;
  /** `bash` and the like; "" leaves it to the space, then to its owner. */
  readonly program: string;
  /** What was seen of it already, in bytes. */
  readonly from?: number;
  readonly size: TerminalSize;
  /** Asked each second: a shell ends with the session, the user, the right and the space. */
  readonly isAllowed: () => boolean;
}

/** The shells in this server's spaces. */
export class Shells {
  readonly #parts: ShellsParts;
  readonly #shells = new Set<Shell>();
  #cancelCheck: CancelTimer | undefined;

  constructor(parts: ShellsParts) {
    this.#parts = parts;
  }

  /** Whether somebody may open a terminal, see {@link terminalAccess}. */
  access(principal: Principal, idOrName: string): TerminalAccess {
    return terminalAccess(this.#parts, principal, idOrName);
  }

  /** Finds a shell or starts one, and shows it to `viewer`, who gets `part` first. Undefined where the user or the space has too many. */
  open(request: ShellRequest, viewer: Viewer): { readonly shell: Shell; readonly part: Part } | undefined {
    const found = this.#find(request);
    found?.resize(request.size);
    const shell = found ?? this.#start(request);
    return shell && { shell, part: shell.attach(viewer, request) };
  }

  /** Ends all. */
  async close(): Promise<void> {
    this.#cancelCheck?.();
    const end = { kind: "refused", reason: "This server stops" } as const;
    const ends = [...this.#shells].map((shell) => shell.end(end));
    await within(this.#parts.clock, CLOSE_MS_MAX, Promise.all(ends));
  }

  /** The user's own one by its name, or the last one that they left. */
  #find({ userId, spaceId, name, program }: ShellRequest): Shell | undefined {
    if (name === undefined) return undefined;
    const own = [...this.#shells].filter((shell) =>
      shell.userId === userId && shell.spaceId === spaceId && !shell.hasEnded
    );
    if (name !== "") return own.find((shell) => shell.name === name);
    return lastLeft(own.filter((shell) => program === "" || shell.program === program)).at(-1);
  }

  #start({ userId, spaceId, program, size }: ShellRequest): Shell | undefined {
    const { clock, entropy, log } = this.#parts;
    const shells = [...this.#shells];
    const hasRoom = this.#makeRoom(shells.filter((shell) => shell.userId === userId), SHELLS_OF_USER_MAX) &&
      this.#makeRoom(shells.filter((shell) => shell.spaceId === spaceId), SHELLS_OF_SPACE_MAX) &&
      this.#makeRoom(shells, SHELLS_MAX);
    if (!hasRoom) return undefined;
    const shell = new Shell({
      name: Buffer.from(entropy(NAME_BYTES)).toString("hex"),
      userId,
      spaceId,
      clock,
      start: (signal) => this.#run({ spaceId, program, size, signal }),
    });
    this.#shells.add(shell);
    log.debug("Opens a shell", { space: spaceId, user: userId });
    void shell.run().finally(() => this.#shells.delete(shell));
    this.#cancelCheck ??= clock.after(CHECK_MS, () => this.#check());
    return shell;
  }

  /** Ends the one that was left first where there is no room for another. */
  #makeRoom(shells: readonly Shell[], max: number): boolean {
    if (shells.length < max) return true;
    const [left] = lastLeft(shells);
    if (left !== undefined) this.#end(left, "Newer ones took its place");
    return left !== undefined;
  }

  async #run({ spaceId, program, size, signal }: {
    spaceId: string;
    program: string;
    size: TerminalSize;
    signal: AbortSignal;
  }): Promise<ShellProcess> {
    const { node } = this.#parts;
    const space = await this.#running(spaceId, signal);
    const { engine, containerId } = await this.#placeOf(space, signal);
    const preferred = program || space.shell || String(node.get("user", space.user_id)?.fields.preferred_shell ?? "");
    const process = await engine.run(containerId, {
      command: shellCommand(preferred),
      terminal: size,
      environment: TERMINAL_ENVIRONMENT,
    });
    return {
      process,
      async hangUp(processId) {
        const { output } = await engine.run(containerId, { command: ["sh", "-c", `kill -HUP ${processId}`] });
        for await (const _ of output); // Until it is done.
      },
    };
  }

  /** Waits for a space that starts. @throws where it does not run then */
  async #running(spaceId: string, signal: AbortSignal) {
    const { node } = this.#parts;
    while (true) {
      signal.throwIfAborted();
      const record = node.get("space", spaceId);
      const space = record && spaceOf(node, record);
      const standing = space && statusOf(space);
      if (space !== undefined && standing === "running") return space;
      if (standing !== "starting") throw new Error(space?.state?.reason || "The space does not run");
      await changeOf(node, spaceId, signal);
    }
  }

  /** Terminals come back to a server that has just started before it has heard from its engine. */
  async #placeOf(space: Space, signal: AbortSignal): Promise<Place> {
    const { clock } = this.#parts;
    const endMs = clock.monotonicMs() + ENGINE_MS_MAX;
    while (true) {
      signal.throwIfAborted();
      const place = whereIs(space, this.#parts);
      if (place.kind === "here") return place;
      if (place.kind === "elsewhere") throw new Error("The space has moved");
      if (clock.monotonicMs() >= endMs) throw new Error(place.reason);
      await pause(clock, ENGINE_LOOK_MS);
    }
  }

  #check(): void {
    const { clock } = this.#parts;
    this.#cancelCheck = this.#shells.size > 0 ? clock.after(CHECK_MS, () => this.#check()) : undefined;
    const lastMs = clock.monotonicMs() - LEFT_MS_MAX;
    for (const shell of this.#shells) {
      if (!shell.isAllowed) this.#end(shell, "You may not use this terminal any more");
      else if ((shell.leftAtMs ?? Infinity) < lastMs) this.#end(shell, "Nobody came back to it");
    }
  }

  #end(shell: Shell, reason: string): void {
    this.#shells.delete(shell);
    void shell.end({ kind: "refused", reason });
  }
}

/** Those that nobody looks at, the last one last. */
function lastLeft(shells: readonly Shell[]): Shell[] {
  return shells.filter((shell) => shell.leftAtMs !== undefined).sort((a, b) => a.leftAtMs! - b.leftAtMs!);
}

function changeOf(node: Node, spaceId: string, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const done = () => {
      unsubscribe();
      signal.removeEventListener("abort", done);
      resolve();
    };
    const unsubscribe = node.onChange(({ kind, id }) => {
      if (kind === "space" && id === spaceId) done();
    });
    signal.addEventListener("abort", done);
  });
}
