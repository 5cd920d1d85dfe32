import { printable } from "../../base/mod.ts";

/** Minimum width of a truncated column. */
const COLUMN_MIN = 6;
/** IDs are never truncated, because users copy them. */
const ID = /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/;

/** Double-width characters. */
const WIDE = /[\p{sc=Han}\p{sc=Hangul}\p{sc=Hiragana}\p{sc=Katakana}\p{Emoji_Presentation}\u3000-\u303e\uff01-\uff60]/u;
const ASCII = /^[ -~]*$/;
/** Grapheme segmenter. Created lazily, because that takes about 60 ms. */
let segmenter: Intl.Segmenter | undefined;

/** Formats an aligned table and escapes control characters. To fit `columns`, truncates the widest cells except IDs. */
export function tableOf(rows: ReadonlyArray<readonly string[]>, { columns }: { columns?: number } = {}): string {
  const clean = rows.map((row) => row.map(printable));
  const widths = (clean[0] ?? []).map((_, column) => Math.max(...clean.map((row) => widthOf(row[column]))));
  fit(widths, { columns, isWhole: (column) => clean.some((row) => ID.test(row[column])) });
  const lines = clean.map((row) =>
    row.map((cell, column) => {
      const width = widths[column];
      const shown = widthOf(cell) > width ? `${truncateToWidth(cell, width - 1)}…` : cell;
      return shown + " ".repeat(width - widthOf(shown));
    }).join("  ").trimEnd()
  );
  return lines.map((line) => `${line}\n`).join("");
}

/** Returns the display width in terminal columns. */
function widthOf(text: string): number {
  return ASCII.test(text) ? text.length : graphemesOf(text).reduce((sum, letter) => sum + columnsOf(letter), 0);
}

function truncateToWidth(text: string, widthMax: number): string {
  let width = 0;
  return graphemesOf(text).filter((letter) => (width += columnsOf(letter)) <= widthMax).join("");
}

function graphemesOf(text: string): string[] {
  if (ASCII.test(text)) return [...text];
  segmenter ??= new Intl.Segmenter();
  return Array.from(segmenter.segment(text), ({ segment }) => segment);
}

function columnsOf(letter: string): 1 | 2 {
  return WIDE.test(letter) ? 2 : 1;
}

/** Shrinks the widest truncatable column until the table fits or none can shrink. */
function fit(
  widths: number[],
  { columns = Infinity, isWhole }: { columns?: number; isWhole(column: number): boolean },
): void {
  const cuttable = [...widths.keys()].filter((column) => !isWhole(column));
  let surplus = widths.reduce((sum, width) => sum + width + 2, -2) - columns;
  for (; surplus > 0 && cuttable.length > 0; surplus--) {
    const widest = cuttable.reduce((a, b) => widths[b] > widths[a] ? b : a);
    if (widths[widest] <= COLUMN_MIN) break;
    widths[widest]--;
  }
}

/** Formats a timestamp to the minute in UTC. The epoch means "never" and is blank; other strings are unchanged. */
export function timeCell(text: string): string {
  if (/^1970-01-01T00:00:00(\.0+)?Z$/.test(text)) return "";
  return text.replace(/^(\d{4}-\d\d-\d\d)T(\d\d:\d\d):\d\d(\.\d+)?Z$/, "$1 $2Z");
}
