import { type Clock, printable, withTimeout } from "../../base/mod.ts";
import type { SshChannel } from "./channel.ts";
import type { SshTransport } from "./transport.ts";

/** Editors give up on a login that is not accepted: JetBrains Gateway after 10 seconds, and Zed after 17. */
const LOGIN_HOLD_MS = 5_000;
/** More lines than a start and its setup report. */
const UNSEEN_LINES_MAX = 16;
const CTRL_C = 3;

/**
 * The time between the proof of a client's key and the moment at which its space is ready, which can be minutes.
 *
 * The login is held for the first seconds, so that a rejected start is a failed login. Then it is accepted, and the
 * client's commands and forwards wait instead. For example, `ssh knot.shop make` shows "Starting space" as a banner, and
 * a later setup step on the standard error of `make`, which has not started yet.
 */
export class LoginWait {
  readonly #transport: SshTransport;
  readonly #ended = Promise.withResolvers<void>();
  readonly #channels = new Set<SshChannel>();
  /** Progress from after the login for which no channel was open yet. */
  readonly #unseen: string[] = [];
  #isAccepted = false;
  #hasEnded = false;

  constructor(transport: SshTransport) {
    this.#transport = transport;
  }

  /** Shows the user a line of progress. */
  report(text: string): void {
    if (!this.#isAccepted) return this.#transport.banner(text);
    if (this.#channels.size === 0 && this.#unseen.length < UNSEEN_LINES_MAX) this.#unseen.push(text);
    for (const channel of this.#channels) print(channel, text);
  }

  /** Calls `accept` once `ready` resolves or the hold has passed, and then waits for `ready`. Throws if that rejects. */
  async run(ready: Promise<unknown>, { clock, accept }: { clock: Clock; accept: () => void }): Promise<void> {
    // The response to a client's keepalive queues behind the one to its `-R` request, which waits for the space.
    const stopKeepalives = this.#transport.keepClientWaiting();
    try {
      await withTimeout(clock, LOGIN_HOLD_MS, ready);
      this.#isAccepted = true;
      if (!this.#transport.closed.aborted) accept();
      await ready;
      this.#hasEnded = true;
      this.#ended.resolve();
    } finally {
      stopKeepalives();
    }
  }

  /**
   * Shows the progress in a session channel until the space is ready. Returns false if the client closes the channel
   * first, or if its user presses Ctrl-C, which a client with a terminal sends as input.
   */
  async join(channel: SshChannel, { hasTerminal }: { hasTerminal: boolean }): Promise<boolean> {
    for (const text of this.#unseen.splice(0)) print(channel, text);
    if (this.#hasEnded) return true;
    const outcome = Promise.withResolvers<boolean>();
    void this.#ended.promise.then(() => outcome.resolve(true));
    void channel.stream.closed.then(() => outcome.resolve(false));
    if (hasTerminal) channel.onInput = (chunk) => chunk.includes(CTRL_C) && outcome.resolve(false);
    this.#channels.add(channel);
    return await outcome.promise.finally(() => {
      channel.onInput = undefined;
      this.#channels.delete(channel);
    });
  }
}

function print(channel: SshChannel, text: string): void {
  channel.write("stderr", new TextEncoder().encode(`knot: ${printable(text)}\r\n`)).catch(() => {}); // Already closed.
}
