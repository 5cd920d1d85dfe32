/** Characters that word processors, chat programs and web pages substitute for ASCII, each with its remedy. */
const LOOKALIKES: ReadonlyArray<readonly [pattern: RegExp, name: string, remedy: string]> = [
  [/[\u00a0\u2007\u202f]/, "a no-break space", "replace it with a plain space"],
  [/[\u2000-\u200a\u3000]/, "a typographic space", "replace it with a plain space"],
  [/[\u200b\u2060\ufeff]/, "an invisible character", "delete it"],
  [/[\u201c-\u201e]/, "a curly quote", 'replace it with a straight one (")'],
  [/[\u2018-\u201a]/, "a curly quote", "replace it with a straight one (')"],
];
const ANY_LOOKALIKE = new RegExp(LOOKALIKES.map(([{ source }]) => source).join("|"));

/**
 * Names the first character of a string that only looks like a space or a quote. Returns undefined if there is none.
 *
 * @example describeLookalike("zone =\u00a0'eu'") // "a no-break space (U+00A0): replace it with a plain space"
 */
export function describeLookalike(text: string): string | undefined {
  const [character] = ANY_LOOKALIKE.exec(text) ?? [];
  if (character === undefined) return undefined;
  const [, name, remedy] = LOOKALIKES.find(([pattern]) => pattern.test(character))!;
  return `${name} (U+${character.charCodeAt(0).toString(16).toUpperCase().padStart(4, "0")}): ${remedy}`;
}

/**
 * Returns a sentence to append to a syntax error, which names a lookalike character in the document, or "" if there is
 * none. It never quotes the document, which may contain secrets.
 *
 * Parsers notice such a character on its line or later, so the search runs backwards from `errorLine`, which starts at 1.
 * Comment lines are skipped.
 */
export function lookalikeHint(document: string, errorLine = Infinity): string {
  if (!ANY_LOOKALIKE.test(document)) return "";
  const lines = document.replace(/^\ufeff/, "").split("\n").slice(0, errorLine);
  const index = lines.findLastIndex((line) => !/^[ \t]*#/.test(line) && ANY_LOOKALIKE.test(line));
  return index < 0 ? "" : `. Line ${index + 1} has ${describeLookalike(lines[index])}`;
}
