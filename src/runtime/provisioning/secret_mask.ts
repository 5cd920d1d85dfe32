/** Shorter values, such as "1", would garble unrelated output. */
const PATTERN_LENGTH_MIN = 4;
/** Longer lines are matched in blocks. That bounds the work, and finds most of a value that was wrapped or cut off. */
const PATTERN_LENGTH_MAX = 32;
/** More than the largest secrets of one user yield. Beyond it, replaced values are forgotten. */
const PATTERNS_MAX = 200_000;
const REPLACEMENT = "***";

/**
 * Replaces the values of secrets in output with `***`. Each line of a value is masked on its own, because programs indent
 * and prefix lines. This prevents accidents only: an encoded value is not recognized.
 *
 * @example
 * mask.add(["hunter2"]);
 * mask.apply("password=hunter2"); // "password=***"
 */
export class SecretMask {
  readonly #patterns = new Set<string>();
  /** The lengths of the patterns by their first characters, so that most positions need one lookup. */
  readonly #lengths = new Map<string, Set<number>>();

  /** Adds values. Earlier ones stay masked, because running processes still have them. */
  add(values: readonly string[]): void {
    if (this.#patterns.size > PATTERNS_MAX) {
      this.#patterns.clear();
      this.#lengths.clear();
    }
    for (const line of values.flatMap((value) => value.split(/[\r\n]/)).map((line) => line.trim())) {
      if (line.length < PATTERN_LENGTH_MIN) continue;
      for (let start = 0; start < line.length; start += PATTERN_LENGTH_MAX) {
        const pattern = line.slice(0, start + PATTERN_LENGTH_MAX).slice(-PATTERN_LENGTH_MAX);
        const prefix = pattern.slice(0, PATTERN_LENGTH_MIN);
        this.#patterns.add(pattern);
        this.#lengths.set(prefix, (this.#lengths.get(prefix) ?? new Set<number>()).add(pattern.length));
      }
    }
  }

  /** Masks a complete text. */
  apply(text: string): string {
    return this.stream()(text, { isLast: true });
  }

  /** Returns a function that masks consecutive chunks. It holds back the end of a line that may begin a value. */
  stream(): (chunk: string, options?: { readonly isLast: boolean }) => string {
    let held = "", maskedUntil = 0, isMasking = false;
    return (chunk, options) => {
      const text = held + chunk, lineStart = Math.max(text.lastIndexOf("\n"), text.lastIndexOf("\r")) + 1;
      if (this.#patterns.size === 0) return text;
      const end = options?.isLast ? text.length : Math.max(lineStart, text.length - PATTERN_LENGTH_MAX);
      let output = "";
      for (let index = 0; index < end; index++) {
        for (const length of this.#lengths.get(text.slice(index, index + PATTERN_LENGTH_MIN)) ?? []) {
          const isMatch = index + length <= text.length && this.#patterns.has(text.slice(index, index + length));
          if (isMatch) maskedUntil = Math.max(maskedUntil, index + length);
        }
        output += index >= maskedUntil ? text[index] : isMasking ? "" : REPLACEMENT;
        isMasking = index < maskedUntil;
      }
      held = text.slice(end);
      maskedUntil -= end;
      return output;
    };
  }
}
