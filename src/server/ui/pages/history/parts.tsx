import type { Child, FC } from "hono/jsx";
import {
  type Dependents,
  describeDependents,
  type FieldDifference,
  type Origin,
} from "../../../../model/history/mod.ts";
import type { Kind } from "../../../../model/resources/mod.ts";
import { escapedText } from "../../parts/escaped_text.ts";
import { Moment } from "../../parts/moment.tsx";

/** Returns the address below which a record's pages are. */
export function recordPath({ many }: Kind, id: string): string {
  return `/${many}/${encodeURIComponent(id)}`;
}

/** Lists the labels of fields, as in "Job, Volumes". */
export function fieldLabels({ fields }: Kind, names: readonly string[]): string {
  return names.map((name) => fields[name]?.label ?? name).join(", ");
}

/** Says who made a change, where and when, as in "by ann on knot-au, 2 hours ago". */
export const Byline: FC<{ origin: Origin; nowMs: number }> = ({ origin: { at, author, server }, nowMs }) => (
  <>
    {`${author === null ? "" : `by ${author} `}on ${server}, `}
    <Moment atMs={Date.parse(at)} nowMs={nowMs} isPast />
  </>
);

/** One field's change. `label` replaces the field's name, for example with a checkbox. */
export const Change: FC<{ change: FieldDifference; label?: Child }> = ({ change, label }) => (
  <div class="stack tight">
    <div class="row">
      {label ?? <strong>{change.label}</strong>}
      {change.affects_access && <span class="tag warn">Access</span>}
      <span>{change.summary}</span>
    </div>
    {change.diff !== undefined && <pre class="diff">{change.diff.split("\n").map(diffLine)}</pre>}
  </div>
);

function diffLine(line: string): Child {
  const text = escapedText(`${line}\n`);
  if (line.startsWith("+")) return <ins class="good">{text}</ins>;
  return line.startsWith("-")
    ? <del class="bad">{text}</del>
    : <span class={line[0] === "@" ? "quiet" : ""}>{text}</span>;
}

/** Lists records by kind, below an introduction. Renders nothing if there are none. */
export const DependentList: FC<{ title: string; dependents: Dependents; namesMax?: number }> = (
  { title, dependents, namesMax },
) =>
  dependents.length === 0 ? null : (
    <div class="notice warn" role="note">
      <strong>{title}</strong>
      <ul>{describeDependents(dependents, namesMax).map((text) => <li>{text}</li>)}</ul>
    </div>
  );
