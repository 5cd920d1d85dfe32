/** Terminal control, line break and bidirectional override characters. */
// deno-lint-ignore no-control-regex -- these are the ones to escape
const UNPRINTABLE = /[\u0000-\u001f\u007f-\u009f\u2028\u2029\u200e\u200f\u202a-\u202e\u2066-\u2069]/g;

/** Escapes control and bidirectional characters (`\u202e`), so untrusted text cannot spoof other output. */
export function printable(text: string): string {
  return text.replace(UNPRINTABLE, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`);
}
