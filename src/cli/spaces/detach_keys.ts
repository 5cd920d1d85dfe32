/** More characters than this in one read are pasted, or sent by the terminal itself. */
const TYPED_LENGTH_MAX = 3;

/** Recognizes `~.` at the start of a line, as OpenSSH does. `~~` sends one tilde. Pasted text stays unchanged. */
export class DetachKeys {
  #state: "line_start" | "tilde" | "text" = "line_start";

  /** Returns the input to send, and whether the user detached after it. */
  filter(typed: string): { input: string; isDetach: boolean } {
    if (typed.length > TYPED_LENGTH_MAX) {
      const held = this.#state === "tilde" ? "~" : "";
      // Some shells query the terminal at each prompt.
      if (held || !typed.startsWith("\x1b")) this.#state = /[\r\n]$/.test(typed) ? "line_start" : "text";
      return { input: held + typed, isDetach: false };
    }
    let input = "";
    for (const character of typed) {
      if (this.#state === "line_start" && character === "~") {
        this.#state = "tilde";
        continue;
      }
      if (this.#state === "tilde" && character === ".") return { input, isDetach: true };
      input += this.#state === "tilde" && character !== "~" ? `~${character}` : character;
      this.#state = "\r\n".includes(character) ? "line_start" : "text";
    }
    return { input, isDetach: false };
  }
}
