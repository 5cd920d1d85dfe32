/** The rows in which the template form edits `prebuilds`. */
import type { FC } from "hono/jsx";
import { trimLine } from "../../../base/mod.ts";
import { type FormBody, numberIn } from "../form_body.ts";
import type { Errors } from "../parts/fields.tsx";
import { itemsOf, numberOf, textOf, wordsOf } from "../values.ts";
import {
  AddButton,
  Cell,
  CELLS,
  type Item,
  RemoveButton,
  RowErrors,
  Rows,
  ROWS_MAX,
  spareClass,
  withSpares,
} from "./template_rows.tsx";

const DEFAULT_INTERVAL_HOURS = 24;
const HINT = "Each server sets these repositories up in advance, and new spaces start from a copy, on any branch. " +
  "The builder is the user whose Git credentials clone; use a dedicated account. Without an interval, a prebuild is " +
  `built every ${DEFAULT_INTERVAL_HOURS} hours, and with 0 only on changes and requests. ` +
  "Write custom fields as “size=large, db=postgres”.";

/** Reads the rows that have any text. Their keys are in the stored order, so that an untouched list is no change. */
export function readPrebuilds(form: FormBody): Item[] {
  const rows = form.list("prebuild_repo").slice(0, ROWS_MAX).map((_, at) => (name: string) =>
    trimLine(form.list(`prebuild_${name}`)[at] ?? "")
  );
  return rows.filter((cell) => Object.keys(CELLS.prebuilds.cells).some((name) => cell(name) !== "")).map((cell) => ({
    repo: cell("repo"),
    branch: cell("branch"),
    user: cell("user"),
    user_id: cell("user_id"),
    interval_hours: cell("interval_hours") === "" ? DEFAULT_INTERVAL_HOURS : numberIn(cell("interval_hours")),
    custom_fields: parseFields(cell("custom_fields")),
    zones: cell("zones").split(",").map(trimLine).filter(Boolean),
  }));
}

/** The editor for prebuilds. */
export const PrebuildRows: FC<{ items: readonly Item[]; errors: Errors }> = ({ items, errors }) => (
  <Rows name="prebuilds" errors={errors} hint={HINT}>
    {withSpares(items).map((item, at) => {
      const cells = Object.entries(CELLS.prebuilds.cells),
        values: Item = {
          ...item,
          interval_hours: String(numberOf(item.interval_hours)),
          zones: wordsOf(item.zones).join(", "),
          custom_fields: formatFields(itemsOf(item.custom_fields)),
        };
      return (
        <>
          <div class={`cells labeled ${spareClass(items, at)}`} role="group" aria-label={`Prebuild ${at + 1}`}>
            {cells.map(([key, [name, label]]) => (
              <Cell id={`${name}_${at}`} name={name} label={label} value={textOf(values[key])} errors={errors} />
            ))}
            <RemoveButton label={`Remove prebuild ${at + 1}`} />
            <input type="hidden" name="prebuild_user_id" value={textOf(item.user_id)} />
          </div>
          <RowErrors ids={cells.map(([, [name]]) => `${name}_${at}`)} errors={errors} />
        </>
      );
    })}
    <div class="row scripted">
      <AddButton label="Add a prebuild" />
    </div>
  </Rows>
);

/** Parses `size=large, db=postgres`, or the JSON of {@link formatFields}. */
function parseFields(text: string): unknown {
  try {
    if (text.startsWith("[{")) return JSON.parse(text);
  } catch { /* Read as pairs, it is rejected as a field that the template does not declare. */ }
  return text.split(",").filter((pair) => pair.trim() !== "").map((pair) => {
    const [name, value = ""] = pair.split(/=(.*)/s);
    return { name: name.trim(), value: value.trim() };
  });
}

/** Formats custom fields as pairs, or as JSON if pairs would alter a value, such as one with a comma. */
function formatFields(fields: readonly Item[]): string {
  const pairs = fields.map(({ name, value }) => `${textOf(name)}=${textOf(value)}`).join(", "),
    json = JSON.stringify(fields);
  return !/[\r\n]/.test(pairs) && JSON.stringify(parseFields(pairs)) === json ? pairs : json;
}
