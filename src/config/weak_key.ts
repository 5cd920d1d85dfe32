/** Keys published in documentation. */
const PUBLISHED_KEYS = ["NDJuIFxrRbWLp6tKhVzyqNs5H5fCK1Cl"];

/**
 * Threshold on distinct differences between adjacent characters. A repeated pattern of up to ten characters has at most
 * 10, a random key about 27 (practically never below 18), and a hex key about 21.
 */
const WEAK_STEPS_MAX = 10;

/** Describes why a key is weak, or returns undefined for a strong or empty key. */
export function weakness(key: string): string | undefined {
  if (key === "") return undefined;
  if (PUBLISHED_KEYS.includes(key)) return "the publicly known example key";
  const codes = [...key].map((character) => character.codePointAt(0)!);
  const steps = new Set(codes.slice(1).map((code, index) => code - codes[index]));
  return steps.size <= WEAK_STEPS_MAX ? "a repeating or sequential pattern that is easy to guess" : undefined;
}
