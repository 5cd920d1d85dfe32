// deno-lint-ignore-file no-control-regex -- these patterns match escape sequences.
import { Buffer } from "node:buffer";

const SWITCH_SCREEN = /\x1b\[\?(?:\d+;)*(?:47|1047|1049)(?:;\d+)*([hl])/g;
/** Enough for a sequence that spans two chunks. */
const TAIL_LENGTH = 32;
/** Also resets the scrolling region. It moves the cursor, so it must not be sent on the normal screen. */
const LEAVE_ALTERNATE_SCREEN = "\x1b[r\x1b[?1049l";
/** Cursor keys, mouse, focus reports, bracketed paste, keypad, colors and the hidden cursor. */
const RESET_MODES = "\x1b[?1;1000;1002;1003;1004;1006;2004l\x1b>\x1b[0m\x1b[?25h";

/** Follows a remote program's output, in order to undo its terminal modes if the session ends before it does. */
export class ScreenModes {
  #tail = "";
  #isAlternate = false;

  observe(output: Uint8Array): void {
    const text = this.#tail + Buffer.from(output).toString("latin1");
    for (const [, action] of text.matchAll(SWITCH_SCREEN)) this.#isAlternate = action === "h";
    this.#tail = text.slice(-TAIL_LENGTH);
  }

  /** Returns the output that makes the terminal usable again, and starts a new line. */
  reset(): string {
    const leave = this.#isAlternate ? LEAVE_ALTERNATE_SCREEN : "";
    this.#isAlternate = false;
    this.#tail = "";
    return `${leave}${RESET_MODES}\r\n`;
  }
}
