import type { FC } from "hono/jsx";
import { KINDS, repositoryName, type Template } from "../../../model/resources/mod.ts";
import { STARTER_TEMPLATES } from "../../../model/templates/mod.ts";
import { fieldTime, storedTime } from "../clock_time.ts";
import type { FormBody, Input } from "../form_body.ts";
import { choicesOf, Controls, inputOf } from "../general_form.tsx";
import type { FormView } from "../page_overrides.ts";
import { EgressFields, readEgress } from "../parts/egress_fields.tsx";
import { CodeArea, type Errors, Part } from "../parts/fields.tsx";
import { itemsOf, numberOf, textOf, wordsOf } from "../values.ts";
import { PrebuildRows, readPrebuilds } from "./template_prebuild_rows.tsx";
import {
  CustomFieldRows,
  PortRows,
  readCustomFields,
  readPorts,
  readSchedule,
  ScheduleRows,
  shortDays,
} from "./template_rows.tsx";

const { fields: FIELDS } = KINDS.templates;
type Name = keyof typeof FIELDS;

const GENERAL = ["name", "platform", "icon_url", "description", "active", "require_update"] satisfies Name[];
const AUDIENCE = ["groups", "zones"] satisfies Name[];
const ACCESS = ["with_terminal", "with_ssh", "with_code_server", "with_run_command"] satisfies Name[];
const SETUP = ["on_create_script", "on_start_script", "setup_timeout_seconds"] satisfies Name[];
const LIMITS = [
  "compute_units",
  "storage_units",
  "max_uptime",
  "max_uptime_unit",
  "idle_timeout_minutes",
  "disable_snapshots",
] satisfies Name[];
const HEALTH = [
  "health_check_type",
  "health_check_config",
  "health_check_timeout",
  "health_check_interval",
  "health_check_max_failures",
  "health_check_skip_ssl_verify",
  "health_check_auto_restart",
] satisfies Name[];

/** Initial values for a new template: a working example. */
export const SUGGESTED: Input = {
  platform: "container",
  job: STARTER_TEMPLATES[0].job,
  volumes: STARTER_TEMPLATES[0].volumes,
  with_terminal: true,
  with_ssh: true,
  with_code_server: true,
  port_host_header: "localhost",
  health_check_timeout: 10,
  health_check_interval: 30,
  health_check_max_failures: 3,
};

/** Converts a template to form values, normalizing `09:00am` to `9:00am`. */
export function templateInput(template: Template): Input {
  const sameTime = (text: string) => storedTime(fieldTime(text) ?? text);
  const schedule = template.schedule.map((day) => ({ ...day, from: sameTime(day.from), to: sameTime(day.to) }));
  // Omitting the unenforced switch makes the next save send it, which starts its enforcement.
  const with_run_command = template.with_run_command || template.run_command_enforced
    ? template.with_run_command
    : undefined;
  const input = { ...inputOf(KINDS.templates, template), schedule, with_run_command };
  return Object.fromEntries(Object.entries(input).filter(([, value]) => value !== undefined));
}

/** Reads the form's row fields and its outbound access. */
export function readTemplate(form: FormBody): Input {
  return {
    egress: readEgress(form),
    schedule: readSchedule(form),
    custom_fields: readCustomFields(form),
    ports: readPorts(form),
    prebuilds: readPrebuilds(form),
  };
}

function orNone(words: readonly string[], none: string): string {
  return words.filter((word) => word !== "").join(", ") || none;
}

type View = FormView<Template>;

/** The form of one template. */
export const TemplateForm: FC<{ view: View }> = ({ view }) => {
  const { values, errors, item } = view;
  const isUnenforced = item?.run_command_enforced === false && !item.with_run_command;
  return (
    <>
      <FieldsPart
        title="General"
        names={GENERAL}
        holds={orNone([textOf(values.name), values.active === true ? "" : "inactive"], "")}
        open={item === undefined || item.in_conflict}
        view={view}
      />
      <Part title="Container" holds={`platform: ${textOf(values.platform)}`} open>
        <CodeArea name="job" label={FIELDS.job.label} value={textOf(values.job)} rows={14} errors={errors}>
          {view.warnings?.map((warning) => <p class="notice" role="status">Warning: {warning}</p>)}
          {view.checked === true && !view.warnings?.length && Object.keys(errors).length === 0
            ? <p class="notice good" role="status">No problems found. Your changes are not saved yet.</p>
            : <p class="quiet">“Check” validates the job and volumes without saving.</p>}
        </CodeArea>
        <CodeArea name="volumes" label={FIELDS.volumes.label} value={textOf(values.volumes)} rows={4} errors={errors} />
      </Part>
      <FieldsPart
        title="Setup"
        names={SETUP}
        holds={orNone(
          [values.on_create_script ? "first creation" : "", values.on_start_script ? "every start" : ""],
          "no scripts",
        )}
        view={view}
      />
      <Rows view={view} />
      <EgressFields value={values.egress} errors={errors} />
      <FieldsPart title="Groups and zones" names={AUDIENCE} holds={audienceText(view)} view={view} />
      <Part
        title="Access"
        holds={orNone(ACCESS.filter((name) => values[name] === true).map((name) => FIELDS[name].label), "none")}
        open={isUnenforced || hasError(errors, ACCESS)}
      >
        {isUnenforced && (
          <p class="notice">
            “Run commands” is off but not enforced, because an earlier release saved this template. Saving it starts the
            enforcement.
          </p>
        )}
        <div class="choices">
          <Controls fields={FIELDS} names={ACCESS} view={view} />
        </div>
      </Part>
      <FieldsPart title="Quotas" names={LIMITS} holds={limitsText(values)} view={view} />
      <FieldsPart title="Health check" names={HEALTH} holds={textOf(values.health_check_type)} view={view} />
    </>
  );
};

/** A form section generated from field definitions. */
const FieldsPart: FC<{ title: string; names: readonly Name[]; holds: string; open?: boolean; view: View }> = (
  { title, names, holds, open = false, view },
) => (
  <Part title={title} holds={holds} open={open || hasError(view.errors, names)}>
    <Controls fields={FIELDS} names={names} view={view} />
  </Part>
);

/** Checks whether any of the fields, or their rows, has an error. */
function hasError(errors: Errors, names: readonly string[]): boolean {
  return Object.keys(errors).some((field) => names.some((name) => field === name || field.startsWith(`${name}_`)));
}

/** The prebuild, ports, schedule and custom field sections. */
const Rows: FC<{ view: View }> = ({ view }) => {
  const { values, errors } = view;
  const [ports, days, questions] = [values.ports, values.schedule, values.custom_fields].map(itemsOf);
  const prebuilds = itemsOf(values.prebuilds);
  return (
    <>
      <Part
        title="Prebuilds"
        holds={orNone(prebuilds.map(({ repo }) => repositoryName(textOf(repo))), "none")}
        open={hasError(errors, ["prebuilds", "prebuild"])}
      >
        <PrebuildRows items={prebuilds} errors={errors} />
      </Part>
      <Part
        title="Ports"
        holds={orNone(ports.map(({ name, port }) => `${textOf(name)} ${numberOf(port)}`.trim()), "none")}
        open={ports.length > 0 || hasError(errors, ["ports", "port"])}
      >
        <PortRows items={ports} errors={errors} />
        <Controls fields={FIELDS} names={["max_port_visibility", "port_host_header"]} view={view} />
      </Part>
      <Part
        title="Schedule"
        holds={values.schedule_enabled === true ? orNone([shortDays(days)], "no days enabled") : "always available"}
        open={values.schedule_enabled === true || hasError(errors, ["schedule", "auto_start"])}
      >
        <Controls fields={FIELDS} names={["schedule_enabled"]} view={view} />
        <ScheduleRows days={days} errors={errors} />
        <Controls fields={FIELDS} names={["auto_start"]} view={view} />
      </Part>
      <Part
        title="Custom fields"
        holds={orNone(questions.map(({ name }) => textOf(name)), "none")}
        open={hasError(errors, ["custom_fields", "custom_field"])}
      >
        <CustomFieldRows items={questions} errors={errors} />
      </Part>
    </>
  );
};

function audienceText({ values, choices: { group } }: View): string {
  const chosen = wordsOf(values.groups);
  const names = choicesOf(group, chosen).filter(({ value }) => chosen.includes(value)).map(({ label }) => label);
  return `${orNone(names, "all users")}; ${orNone(wordsOf(values.zones), "all zones")}`;
}

function limitsText(values: Input): string {
  const { compute_units, storage_units, max_uptime, max_uptime_unit } = values;
  return orNone([
    compute_units ? `${numberOf(compute_units)} compute units` : "",
    storage_units ? `${numberOf(storage_units)} storage units` : "",
    values.idle_timeout_minutes ? `stopped after ${numberOf(values.idle_timeout_minutes)} idle minutes` : "",
    max_uptime && max_uptime_unit !== "disabled"
      ? `stopped after ${numberOf(max_uptime)} ${textOf(max_uptime_unit)}s`
      : "",
  ], "none");
}
