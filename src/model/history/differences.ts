import { structuredPatch } from "diff";
import { isDeepStrictEqual } from "node:util";
import { z } from "zod";
import { permissionName, type Principal } from "../accounts/mod.ts";
import type { Node } from "../../cluster/node/mod.ts";
import { isAllowlist, NOBODY, type Value } from "../../cluster/records/mod.ts";
import { type Field, isRestriction, type Kind } from "../resources/mod.ts";
import { type Contents, SECRET_FIELD } from "./contents.ts";
import { latestId } from "./undeleted_ids.ts";

/** Maximum changed lines that a diff aligns, which bounds its time. Beyond it, the diff replaces the whole text. */
const CHANGED_LINES_MAX = 500;
/** Maximum length of a diff. The whole text of each version remains available. */
const DIFF_CHARACTERS_MAX = 64 * 1024;
const CONTEXT_LINES = 3;

/** The change of one field between two versions. */
export const FieldDifference = z.object({
  field: z.string(),
  label: z.string(),
  summary: z.string().describe('Such as "5 → 10" or "added staff; removed interns"'),
  diff: z.string().optional().describe("The hunks of a unified diff, for multi-line fields"),
  affects_access: z.boolean().describe("The field holds permissions, or restricts access or usage"),
});
export type FieldDifference = z.infer<typeof FieldDifference>;

/** The kind whose versions are compared, and the principal who will read the result. */
export interface Comparison {
  readonly node: Node;
  readonly kind: Kind;
  readonly principal: Principal;
}

/** Lists the fields that differ, in the order of the kind's definition. Secrets are compared but not shown. */
export function differences(comparison: Comparison, before: Contents, after: Contents): FieldDifference[] {
  return Object.entries(comparison.kind.fields).flatMap(([name, field]) => {
    const [old, now] = [before.values[name], after.values[name]];
    const secrets = name === SECRET_FIELD ? [before.secret?.identity, after.secret?.identity] : [];
    if (isDeepStrictEqual(old, now) && secrets[0] === secrets[1]) return [];
    const difference = {
      field: name,
      label: field.label,
      affects_access: field.of !== undefined || isRestriction(name),
    };
    const isHidden = secrets.some((secret) => secret !== undefined) ||
      (field.isPrivate && !comparison.principal.seesSecrets);
    return [{ ...difference, ...isHidden ? { summary: "not shown" } : describe(comparison, name, field, old, now) }];
  });
}

function describe(
  { node, kind }: Comparison,
  name: string,
  { control, of }: Field,
  old: Value,
  now: Value,
): Pick<FieldDifference, "summary" | "diff"> {
  if (control === "code" || control === "text" || control === "rows") return diffOf(linesOf(old), linesOf(now));
  if (!Array.isArray(old) || !Array.isArray(now)) return { summary: `${wordOf(old)} → ${wordOf(now)}` };
  const names = (elements: Value[]) => elements.map((element) => elementName(node, of, element)).join(", ");
  if (isAllowlist(kind.records[0], name) && (old.length === 0 || now.length === 0)) {
    return { summary: [old, now].map((elements) => names(elements) || "unrestricted").join(" → ") };
  }
  const added = names(now.filter((one) => !old.includes(one))),
    removed = names(old.filter((one) => !now.includes(one)));
  return { summary: [added && `added ${added}`, removed && `removed ${removed}`].filter(Boolean).join("; ") };
}

function elementName(node: Node, of: Field["of"], element: Value): string {
  const id = String(element);
  if (of === undefined || id === NOBODY) return id;
  if (of === "permission") return permissionName(Number(element));
  const record = node.get(of, latestId(node, of, id));
  if (record === undefined) return `deleted ${of} ${id}`;
  return record.id === id ? String(record.fields.name) : `${record.fields.name} (before its deletion)`;
}

function wordOf(value: Value): string {
  return typeof value === "boolean" ? (value ? "yes" : "no") : value === "" ? "(empty)" : [value].flat().join(", ");
}

/** Returns a text, or a list of rows with one row per line. */
function linesOf(value: Value): string {
  return Array.isArray(value) ? value.map((row) => `${JSON.stringify(row)}\n`).join("") : String(value);
}

function diffOf(old: string, now: string): Pick<FieldDifference, "summary" | "diff"> {
  // A browser saves a text with other line endings than a file has, which is not worth a diff of every line.
  const [before, after] = [old, now].map((text) => text.replace(/\r\n/g, "\n").replace(/([^\n])$/, "$1\n"));
  if (before === after) return { summary: "changed only in its line endings" };
  const options = { context: CONTEXT_LINES, maxEditLength: CHANGED_LINES_MAX };
  const marked = (text: string, mark: string) => text.split("\n").slice(0, -1).map((line) => mark + line);
  const lines =
    structuredPatch("", "", before, after, "", "", options)?.hunks.flatMap((hunk) =>
      [`@@ -${hunk.oldStart},${hunk.oldLines} +${hunk.newStart},${hunk.newLines} @@`].concat(hunk.lines)
    ) ?? marked(before, "-").concat(marked(after, "+"));
  const count = (mark: string) => lines.filter((line) => line.startsWith(mark)).length;
  const text = lines.join("\n"), added = count("+");
  return {
    summary: `${added} ${added === 1 ? "line" : "lines"} added, ${count("-")} removed`,
    diff: text.length <= DIFF_CHARACTERS_MAX
      ? text
      : `${text.slice(0, DIFF_CHARACTERS_MAX)}\n@@ the rest is omitted @@`,
  };
}
