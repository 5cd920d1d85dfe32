/** Keys that stand in documentation, where everybody can read them. */
const PUBLISHED_KEYS = ["NDJuIFxrRbWLp6tKhVzyqNs5H5fCK1Cl"];

/**
 * From one character to the next is a step: 1 from "a" to "b", 0 from "a" to "a". A key of up to ten characters that are
 * repeated has at most ten different steps, and one that counts up has two. One made by chance has about 27 of them,
 * and practically never fewer than 18; one of hexadecimal digits has about 21.
 */
const WEAK_STEPS_MAX = 10;

/** Why a key is easy to guess, as the end of "… is"; undefined where it is not, or is empty. */
export function weakness(key: string): string | undefined {
  if (key === "") return undefined;
  if (PUBLISHED_KEYS.includes(key)) return "the publicly known example key";
  const codes = [...key].map((character) => character.codePointAt(0)!);
  const steps = new Set(codes.slice(1).map((code, index) => code - codes[index]));
  return steps.size <= WEAK_STEPS_MAX ? "a repeating or sequential pattern that is easy to guess" : undefined;
}
