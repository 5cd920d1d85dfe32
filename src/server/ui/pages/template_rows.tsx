import type { Child, FC } from "hono/jsx";
import { PORT_PROTOCOLS } from "../../../model/resources/mod.ts";
import { trimLine } from "../../../base/mod.ts";
import { type FormBody, numberIn } from "../form_body.ts";
import { minutesOf } from "../../../model/spaces/mod.ts";
import { fieldTime, storedTime } from "../clock_time.ts";
import type { Errors } from "../parts/fields.tsx";
import { escapedText } from "../parts/escaped_text.ts";
import { Icon } from "../parts/icon.tsx";
import { numberOf, textOf } from "../values.ts";

/** One row's unvalidated values. */
export type Item = Readonly<Record<string, unknown>>;

/** Empty rows below the filled ones, for browsers without scripts; the others add rows by a button. */
const SPARE_ROWS = 3;

/** Port presets: name, port and protocol. */
const USUAL_PORTS = ["Web 8080 http", "Vite 5173 http", "JupyterLab 8888 http", "PostgreSQL 5432 tcp"] as const;

const DAYS = ["Sunday", "Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday"] as const;

/** Form names and labels of row cells, by input name. */
export const CELLS: Readonly<
  Record<string, { readonly row: string; readonly cells: Readonly<Record<string, readonly [string, string]>> }>
> = {
  custom_fields: {
    row: "Custom field",
    cells: { name: ["custom_field_name", "Name"], description: ["custom_field_description", "Description"] },
  },
  ports: {
    row: "Port",
    cells: { name: ["port_name", "Name"], port: ["port_number", "Port"], protocol: ["port_protocol", "Protocol"] },
  },
  prebuilds: {
    row: "Prebuild",
    cells: {
      repo: ["prebuild_repo", "Repository"],
      branch: ["prebuild_branch", "Branch"],
      user: ["prebuild_user", "Builder"],
      custom_fields: ["prebuild_custom_fields", "Custom field values"],
      interval_hours: ["prebuild_interval_hours", "Interval (hours)"],
      zones: ["prebuild_zones", "Only in zones"],
    },
  },
};

/** One more than the limit, so that validation reports it. */
export const ROWS_MAX = 101;

/** Names of all cells, for the summary of errors: "Sunday: From", "Port 1: Port". */
export const ROW_LABELS: Readonly<Record<string, string>> = Object.fromEntries([
  ["schedule", "Schedule"],
  ["custom_fields", "Custom fields"],
  ["ports", "Ports"],
  ["prebuilds", "Prebuilds"],
  ...DAYS.flatMap((label, day) => [
    [`schedule_${day}`, label],
    [`schedule_${day}_from`, `${label}: From`],
    [`schedule_${day}_to`, `${label}: To`],
  ]),
  ...Object.values(CELLS).flatMap(({ row, cells }) =>
    Object.values(cells).flatMap(([name, label]) =>
      Array.from({ length: ROWS_MAX }, (_, at) => [`${name}_${at}`, `${row} ${at + 1}: ${label}`])
    )
  ),
]);

/** The cell of a row that a service names by its path: `schedule.0.from` → `schedule_0_from`, `ports.2.port` → `port_number_2`. */
export function cellOf(path: string): string {
  const [list, at, part] = path.split(".");
  if (at === undefined) return path;
  if (list === "schedule") return part === undefined ? `schedule_${at}` : `schedule_${at}_${part}`;
  const cell = CELLS[list]?.cells[part ?? ""];
  return cell === undefined ? list : `${cell[0]}_${at}`;
}

/** Seven days from Sunday; none when no day was filled in, which is how a template without a schedule is stored. */
export function readSchedule(form: FormBody): Item[] {
  const days = DAYS.map((_, day) => ({
    enabled: form.flag(`schedule_${day}_enabled`),
    from: storedTime(form.line(`schedule_${day}_from`)),
    to: storedTime(form.line(`schedule_${day}_to`)),
  }));
  return days.some((day) => day.enabled || day.from !== "" || day.to !== "") ? days : [];
}

/** Rows with a name or a description. */
export function readCustomFields(form: FormBody): Item[] {
  const descriptions = form.list("custom_field_description");
  return form.list("custom_field_name")
    .map((name, at) => ({ name: trimLine(name), description: descriptions[at] ?? "" }))
    .filter((field) => field.name !== "" || field.description.trim() !== "").slice(0, ROWS_MAX);
}

/** Rows with a name or a port. */
export function readPorts(form: FormBody): Item[] {
  const ports = form.list("port_number");
  const protocols = form.list("port_protocol");
  return form.list("port_name")
    .map((name, at) => ({
      name: trimLine(name),
      port: numberIn(trimLine(ports[at] ?? "")),
      protocol: protocols[at] ?? "",
    }))
    .filter((row, at) => row.name !== "" || (ports[at] ?? "").trim() !== "").slice(0, ROWS_MAX);
}

/** Display order of the days. */
const WEEK = [1, 2, 3, 4, 5, 6, 0] as const;

const DAY_MINUTES = 24 * 60;

/** Start and end times for each day. */
export const ScheduleRows: FC<{ days: readonly Item[]; errors: Errors }> = ({ days, errors }) => (
  <Rows name="schedule" errors={errors}>
    {WEEK.map((day) => (
      <>
        <div class="cells week" role="group" aria-label={DAYS[day]} id={`schedule_${day}`}>
          <label class="check">
            <input
              type="checkbox"
              name={`schedule_${day}_enabled`}
              value="true"
              checked={days[day]?.enabled === true}
            />
            {DAYS[day]}
          </label>
          <TimeCell id={`schedule_${day}_from`} label="From" value={textOf(days[day]?.from)} errors={errors} />
          <TimeCell id={`schedule_${day}_to`} label="To" value={textOf(days[day]?.to)} errors={errors} />
          <Hours day={days[day]} />
        </div>
        <RowErrors ids={[`schedule_${day}`, `schedule_${day}_from`, `schedule_${day}_to`]} errors={errors} />
      </>
    ))}
    <div class="row scripted">
      <button class="button" type="button" data-copy="">Copy Monday to all days</button>
    </div>
  </Rows>
);

/** A time input. Invalid values use a text input, because a time input would discard them. */
const TimeCell: FC<{ id: string; label: string; value: string; errors: Errors }> = ({ id, label, value, errors }) => {
  const time = fieldTime(value);
  return (
    <Cell
      id={id}
      name={id}
      label={label}
      value={time ?? value}
      type={time === undefined ? "text" : "time"}
      errors={errors}
    />
  );
};

/** A bar showing a day's scheduled hours, which may wrap past midnight. */
const Hours: FC<{ day: Item | undefined }> = ({ day }) => {
  const from = minutesOf(textOf(day?.from));
  const to = minutesOf(textOf(day?.to));
  const spans = day?.enabled !== true || from === undefined || to === undefined
    ? []
    : from < to
    ? [[from, to]]
    : [[0, to], [from, DAY_MINUTES]];
  return (
    <svg class="bar" aria-hidden="true">
      {spans.map(([start, end]) => <rect x={percent(start)} width={percent(end - start)} />)}
    </svg>
  );
};

function percent(minutes: number): string {
  return `${(100 * minutes / DAY_MINUTES).toFixed(1)}%`;
}

/** The days of a schedule in short: "Mon, Tue". */
export function shortDays(days: readonly Item[]): string {
  return WEEK.filter((day) => days[day]?.enabled === true).map((day) => DAYS[day].slice(0, 3)).join(", ");
}

/** The editor for custom fields. */
export const CustomFieldRows: FC<{ items: readonly Item[]; errors: Errors }> = ({ items, errors }) => (
  <Rows
    name="custom_fields"
    errors={errors}
    hint="Users fill in these fields when they create a space."
  >
    {withSpares(items).map((item, at) => (
      <>
        <div class={`cells two ${spareClass(items, at)}`} role="group" aria-label={`Custom field ${at + 1}`}>
          <Cell
            id={`custom_field_name_${at}`}
            name="custom_field_name"
            label="Name"
            value={textOf(item.name)}
            errors={errors}
          />
          <Cell
            id={`custom_field_description_${at}`}
            name="custom_field_description"
            label="Description"
            value={textOf(item.description)}
            errors={errors}
          />
          <RemoveButton label={`Remove custom field ${at + 1}`} />
        </div>
        <RowErrors ids={[`custom_field_name_${at}`, `custom_field_description_${at}`]} errors={errors} />
      </>
    ))}
    <div class="row scripted">
      <AddButton label="Add a custom field" />
    </div>
  </Rows>
);

/** Ports that a space opens. */
export const PortRows: FC<{ items: readonly Item[]; errors: Errors }> = ({ items, errors }) => (
  <Rows name="ports" errors={errors}>
    {withSpares(items).map((item, at) => (
      <>
        <div class={`cells ${spareClass(items, at)}`} role="group" aria-label={`Port ${at + 1}`}>
          <Cell id={`port_name_${at}`} name="port_name" label="Name" value={textOf(item.name)} errors={errors} />
          <Cell
            id={`port_number_${at}`}
            name="port_number"
            label="Port"
            value={String(numberOf(item.port))}
            type="number"
            errors={errors}
          />
          <div>
            <label for={`port_protocol_${at}`}>Protocol</label>
            <select id={`port_protocol_${at}`} name="port_protocol">
              {PORT_PROTOCOLS.map((protocol) => (
                <option value={protocol} selected={protocol === item.protocol}>{protocol}</option>
              ))}
            </select>
          </div>
          <RemoveButton label={`Remove port ${at + 1}`} />
        </div>
        <RowErrors ids={[`port_name_${at}`, `port_number_${at}`, `port_protocol_${at}`]} errors={errors} />
      </>
    ))}
    <div class="row scripted">
      <AddButton label="Add a port" />
      <span class="quiet">Presets:</span>
      {USUAL_PORTS.map((port) => (
        <button class="button" type="button" data-add={port}>{port.replace(/ \w+$/, "")}</button>
      ))}
    </div>
  </Rows>
);

/** `static/form.js` shows the first spare row, and keeps one behind it. */
export const AddButton: FC<{ label: string }> = ({ label }) => (
  <button class="button" type="button" data-add="">
    <Icon name="plus" />
    {label}
  </button>
);

/** Removes its row; needs scripts. */
export const RemoveButton: FC<{ label: string }> = ({ label }) => (
  <button class="button plain scripted" type="button" data-remove="" title="Remove" aria-label={label}>
    <Icon name="x" />
  </button>
);

/** A list of rows, with the error of the list as a whole. */
export const Rows: FC<{ name: string; hint?: string; errors: Errors; children?: Child }> = (
  { name, hint, errors, children },
) => (
  <div
    class="field"
    id={name}
    role="group"
    aria-label={ROW_LABELS[name]}
    aria-describedby={hint === undefined ? undefined : `${name}-hint`}
  >
    {hint === undefined ? null : <small id={`${name}-hint`}>{hint}</small>}
    <div class="stack tight">{children}</div>
    {errors[name] === undefined ? null : <p class="error">{`${ROW_LABELS[name]} ${errors[name]}`}</p>}
  </div>
);

/** A row cell. Multi-line values set through the API need a control that preserves line breaks. */
export const Cell: FC<
  { id: string; name: string; label: string; value: string; type?: "text" | "number" | "time"; errors: Errors }
> = (
  { id, name, label, value, type = "text", errors },
) => (
  <div>
    <label for={id}>{label}</label>
    {/[\r\n]/.test(value) ? <textarea id={id} name={name} rows={2}>{escapedText(`\n${value}`)}</textarea> : (
      <input
        id={id}
        name={name}
        type={type === "number" ? "text" : type}
        value={value}
        inputmode={type === "number" ? "numeric" : undefined}
        autocomplete="off"
        aria-invalid={errors[id] === undefined ? undefined : "true"}
        aria-describedby={errors[id] === undefined ? undefined : `${id}-error`}
      />
    )}
  </div>
);

/** A row's errors, shown below it to keep the cells aligned. */
export const RowErrors: FC<{ ids: readonly string[]; errors: Errors }> = ({ ids, errors }) => (
  <>
    {ids.filter((id) => errors[id] !== undefined).map((id) => (
      <p class="error" id={`${id}-error`}>{`${ROW_LABELS[id]} ${errors[id]}`}</p>
    ))}
  </>
);

/** Returns the class that hides a spare row in browsers with scripts. */
export function spareClass(items: readonly Item[], at: number): string {
  return at < items.length ? "" : "spare";
}

/** Appends the empty rows. */
export function withSpares(items: readonly Item[]): Item[] {
  return [...items, ...Array.from({ length: SPARE_ROWS }, () => ({}))];
}
