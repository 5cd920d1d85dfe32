import { z } from "zod";

/** Nobody's name, address or label is longer, in UTF-16 units; longer texts are left as they are, for their bound to refuse. */
const LINE_LENGTH_MAX = 4_096;

/** Nothing to see: space, direction and joining characters, and the empty Braille cell. Control characters are refused, not taken off. */
const UNSEEN = /^[\s\p{Cf}\p{Default_Ignorable_Code_Point}\u2800]$/u;
/** The same without what people see as a gap between words. */
const HIDDEN = /[[\p{Cc}\p{Cf}\p{Zl}\p{Zp}\p{Default_Ignorable_Code_Point}\u2800]--\p{Zs}]/v;
/** What makes no difference when lines are compared. */
const IGNORED = /[\p{Cf}\p{Default_Ignorable_Code_Point}]+/gu;
const PLAIN_WORDS = /^[!-~]+(?: [!-~]+)*$/;

/** One emoji, with the joiners, selectors and tags that it may have inside, or one character. */
const CHARACTER = /\p{RGI_Emoji}|./gsv;
const EMOJI = /\p{RGI_Emoji}/gv;
/** Between two letters, Persian, Sinhala and others need a joiner or its opposite. Latin, Greek and Cyrillic never do. */
const JOINER =
  /(?<=[[\p{L}\p{M}]--[\p{scx=Latin}\p{scx=Greek}\p{scx=Cyrillic}]])[\u200c\u200d](?=[[\p{L}\p{M}]--[\p{scx=Latin}\p{scx=Greek}\p{scx=Cyrillic}]])/gv;

/** Cyrillic and Greek letters that look the same as Latin ones: a part of the confusables of Unicode TS 39. */
const TWINS = "АВЕЅІЈКМНОРСТХҮаеіјорсухѕһԁԛԝΑΒΕΖΗΙΚΜΝΟΡΤΥΧορν";
const LATIN = "ABESIJKMHOPCTXYaeijopcyxshdqwABEZHIKMNOPTYXopv";
const TWIN = new RegExp(`[${TWINS}]`);
const WORD = /[\p{L}\p{M}]+/gu;

/** A line as it was typed or pasted, without what nobody sees at its ends. */
export function trimLine(text: string): string {
  if (isAscii(text) || text.length > LINE_LENGTH_MAX) return text.trim();
  const characters = text.match(CHARACTER) ?? [];
  const isSeen = (character: string) => !UNSEEN.test(character);
  return characters.slice(characters.findIndex(isSeen), characters.findLastIndex(isSeen) + 1).join("");
}

/**
 * Why a trimmed line could pass for another one, as the end of "must not have …"; undefined where it cannot. Joiners are fine where a script
 * or an emoji needs them.
 */
export function deceptionIn(line: string): string | undefined {
  if (line.length > LINE_LENGTH_MAX || (isAscii(line) && !HIDDEN.test(line))) return undefined;
  if (line.includes("\ufffd")) return "the replacement character U+FFFD, which indicates an encoding error";
  const hidden = HIDDEN.exec(line.replace(EMOJI, "").replace(JOINER, ""));
  if (hidden !== null) {
    return `the invisible character U+${hidden[0].codePointAt(0)!.toString(16).toUpperCase().padStart(4, "0")}`;
  }
  if (line.match(WORD)?.some((word) => TWIN.test(word) && /\p{Script=Latin}/u.test(word))) {
    return "Latin letters mixed with Cyrillic or Greek lookalikes";
  }
}

/** Two lines that look the same have the same: composed letters, one plain space for each gap, and nothing invisible. */
export function lineKey(text: string): string {
  if (PLAIN_WORDS.test(text)) return text; // Nearly all are.
  return trimLine(text).replace(IGNORED, "").replace(/\s+/g, " ").normalize("NFC");
}

/** Two lines that hardly anybody could tell apart have the same: also where one has letters of another script, of another width, or ligatures. */
export function lookOfLine(text: string): string {
  const key = lineKey(text);
  if (isAscii(key)) return key;
  return Array.from(key.normalize("NFKC"), (letter) => LATIN[TWINS.indexOf(letter)] ?? letter).join("");
}

/** As lines are searched: whatever the case, the accents and the width of the letters. */
export function searchKey(text: string): string {
  const key = lineKey(text).toLowerCase();
  return isAscii(key) ? key : lookOfLine(key).normalize("NFD").replace(/\p{M}/gu, "");
}

/**
 * Names, addresses and labels of one line, wherever they come in. Not for passwords, keys, values of variables, jobs and volumes, which stay
 * what they are.
 */
export const line = z.string().overwrite(trimLine)
  .refine((text) => deceptionIn(text) === undefined, {
    error: ({ input }) => `must not contain ${deceptionIn(String(input))}`,
  });

function isAscii(text: string): boolean {
  for (let at = 0; at < text.length; at++) if (text.charCodeAt(at) > 0x7f) return false;
  return true;
}
