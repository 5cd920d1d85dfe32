import { z } from "zod";

/** Longer strings (in UTF-16 units) skip normalization and fail their length check. */
const LINE_LENGTH_MAX = 4_096;

/** Whitespace, format characters and the blank Braille cell. Control characters are rejected rather than trimmed. */
const INVISIBLE = /^[\s\p{Cf}\p{Default_Ignorable_Code_Point}\u2800]$/u;
/** Invisible characters other than word separators. */
const HIDDEN = /[[\p{Cc}\p{Cf}\p{Zl}\p{Zp}\p{Default_Ignorable_Code_Point}\u2800]--\p{Zs}]/v;
/** Characters ignored in comparisons. */
const IGNORED = /[\p{Cf}\p{Default_Ignorable_Code_Point}]+/gu;
const PLAIN_WORDS = /^[!-~]+(?: [!-~]+)*$/;

/** One emoji, with the joiners, selectors and tags that it may have inside, or one character. */
const CHARACTER = /\p{RGI_Emoji}|./gsv;
const EMOJI = /\p{RGI_Emoji}/gv;
/** Joiners between letters, which Persian, Sinhala and other scripts need, but not Latin, Greek or Cyrillic. */
const JOINER =
  /(?<=[[\p{L}\p{M}]--[\p{scx=Latin}\p{scx=Greek}\p{scx=Cyrillic}]])[\u200c\u200d](?=[[\p{L}\p{M}]--[\p{scx=Latin}\p{scx=Greek}\p{scx=Cyrillic}]])/gv;

/** Cyrillic and Greek homoglyphs of Latin letters: a subset of the confusables in Unicode TS 39. */
const CONFUSABLES = "АВЕЅІЈКМНОРСТХҮаеіјорсухѕһԁԛԝΑΒΕΖΗΙΚΜΝΟΡΤΥΧορν";
const LATIN = "ABESIJKMHOPCTXYaeijopcyxshdqwABEZHIKMNOPTYXopv";
const CONFUSABLE = new RegExp(`[${CONFUSABLES}]`);
const WORD = /[\p{L}\p{M}]+/gu;

/** Trims whitespace and invisible characters. */
export function trimLine(text: string): string {
  if (isAscii(text) || text.length > LINE_LENGTH_MAX) return text.trim();
  const characters = text.match(CHARACTER) ?? [];
  const isSeen = (character: string) => !INVISIBLE.test(character);
  return characters.slice(characters.findIndex(isSeen), characters.findLastIndex(isSeen) + 1).join("");
}

/**
 * Describes characters that could spoof another name, or returns undefined. Allows joiners that a script or emoji
 * requires.
 */
export function findSpoofing(line: string): string | undefined {
  if (line.length > LINE_LENGTH_MAX || (isAscii(line) && !HIDDEN.test(line))) return undefined;
  if (line.includes("\ufffd")) return "the replacement character U+FFFD, which indicates an encoding error";
  const hidden = HIDDEN.exec(line.replace(EMOJI, "").replace(JOINER, ""));
  if (hidden !== null) {
    return `the invisible character U+${hidden[0].codePointAt(0)!.toString(16).toUpperCase().padStart(4, "0")}`;
  }
  if (line.match(WORD)?.some((word) => CONFUSABLE.test(word) && /\p{Script=Latin}/u.test(word))) {
    return "Latin letters mixed with Cyrillic or Greek lookalikes";
  }
}

/** Returns a comparison key: composed characters, collapsed whitespace and no invisible characters. */
export function lineKey(text: string): string {
  if (PLAIN_WORDS.test(text)) return text; // Fast path.
  return trimLine(text).replace(IGNORED, "").replace(/\s+/g, " ").normalize("NFC");
}

/** Returns a key that also folds confusable letters, character widths and ligatures. */
export function confusableKey(text: string): string {
  const key = lineKey(text);
  if (isAscii(key)) return key;
  return Array.from(key.normalize("NFKC"), (letter) => LATIN[CONFUSABLES.indexOf(letter)] ?? letter).join("");
}

/** Returns a search key that ignores case, accents and character width. */
export function searchKey(text: string): string {
  const key = lineKey(text).toLowerCase();
  return isAscii(key) ? key : confusableKey(key).normalize("NFD").replace(/\p{M}/gu, "");
}

/**
 * Schema for single-line names, addresses and labels. Not for passwords, keys, variable values, jobs or volumes, which
 * must be preserved exactly.
 */
export const line = z.string().overwrite(trimLine)
  .refine((text) => findSpoofing(text) === undefined, {
    error: ({ input }) => `must not contain ${findSpoofing(String(input))}`,
  });

function isAscii(text: string): boolean {
  for (let at = 0; at < text.length; at++) if (text.charCodeAt(at) > 0x7f) return false;
  return true;
}
