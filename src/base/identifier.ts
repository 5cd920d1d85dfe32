/** Leaves room for a counter within the 64 characters that names may have. */
const BASE_LENGTH_MAX = 48;

/**
 * Derives a name of ASCII letters, digits and single separators that begins with a letter.
 *
 * @param attempt counts from 1; later attempts append the number
 * @param options `fallback` is prepended to text that is too short or begins with a digit
 * @example proposeIdentifier("Zoë  O'Neil", 2, { fallback: "user" }) // "Zoe-O-Neil-2"
 */
export function proposeIdentifier(
  text: string,
  attempt: number,
  { fallback, separator = "-" }: { fallback: string; separator?: string },
): string {
  const words: string[] = text.normalize("NFKD").replace(/\p{M}/gu, "").slice(0, BASE_LENGTH_MAX).match(/[a-z\d]+/gi) ??
    [];
  if (!/^[a-z]./i.test(words.join(separator))) words.unshift(fallback);
  return [...words, ...(attempt > 1 ? [attempt] : [])].join(separator);
}
