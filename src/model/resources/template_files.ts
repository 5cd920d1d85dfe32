import { dump } from "js-yaml";
import type { CreateOutcome, Principal, Rejection, UpdateOutcome } from "../accounts/mod.ts";
import type { WriteOptions } from "../../cluster/node/mod.ts";
import { check, closestMatch } from "../../base/mod.ts";
import {
  coerceToModel,
  describeIssue,
  issuesByField,
  type SpecificationIssue,
  validateSpecificationInput,
  type YamlReader,
} from "../templates/mod.ts";
import { inputSchema } from "./input_schema.ts";
import { ineffectiveSettings, undefinedReferences } from "./template_warnings.ts";
import { misspelledRestrictions, unknownKeys } from "./unknown_keys.ts";
import type { Collection } from "./collection.ts";
import type { Group } from "./kinds/group.ts";
import { type Template, template as kind } from "./kinds/template.ts";

/** The fields under `features:` in a file, as in upstream. */
const FEATURES = [
  "with_terminal",
  "with_vscode_tunnel",
  "with_code_server",
  "with_ssh",
  "with_run_command",
  "allow_node_migration",
] as const;

/** Fields that are written also when they are empty. */
const ALWAYS = new Set(["name", "platform", "active", "compute_units"]);

/** Field order in exported files, with long values last. */
const ORDER = [
  "name",
  "description",
  "platform",
  "icon_url",
  "active",
  "compute_units",
  "storage_units",
  "features",
  "groups",
  "zones",
  "egress",
  "max_uptime",
  "max_uptime_unit",
  "idle_timeout_minutes",
  "require_update",
  "schedule_enabled",
  "schedule",
  "auto_start",
  "custom_fields",
  "health_check_type",
  "health_check_config",
  "health_check_skip_ssl_verify",
  "health_check_timeout",
  "health_check_interval",
  "health_check_max_failures",
  "health_check_auto_restart",
  "disable_user_activity",
  "disable_snapshots",
  "ports",
  "max_port_visibility",
  "port_host_header",
  "setup_timeout_seconds",
  "prebuilds",
  "on_create_script",
  "on_start_script",
  "job",
  "volumes",
] as const;

/** Enough YAML nodes for a thousand groups and lists of a hundred rows. */
const VALUES_MAX = 5_000;

const DEFAULTS = Object.fromEntries(Object.entries(kind.fields).map(([name, field]) => [name, field.default]));

/** The types of the fields, for {@link coerceToModel}. */
const MODEL = {
  ...DEFAULTS,
  schedule: [{ enabled: false }],
  groups: [""],
  zones: [""],
  custom_fields: [{}],
  ports: [{ port: 0 }],
  prebuilds: [{ interval_hours: 0 }],
};

/** The errors that prevent saving a template, and the warnings that do not. */
export interface TemplateReview {
  readonly errors: readonly SpecificationIssue[];
  readonly warnings: readonly SpecificationIssue[];
}

/** The result of an import. */
export type ImportOutcome =
  | (Exclude<CreateOutcome | UpdateOutcome, Rejection> & { readonly id: string } & Pick<TemplateReview, "warnings">)
  | Rejection;

interface TemplateFilesDeps {
  readonly templates: Collection<Template>;
  readonly groups: Collection<Group>;
  readonly yaml: YamlReader;
  /** Lists the drivers that the cluster's servers announce. */
  readonly drivers: () => readonly string[];
  /** Returns the variables that apply on this server. */
  readonly variables: () => Readonly<Record<string, string | Error>>;
}

/** The fields of a template file in the shape of the API, with a review of its keys. */
interface ParsedFile extends TemplateReview {
  readonly kind: "parsed";
  readonly fields: Readonly<Record<string, unknown>>;
}

/**
 * Exports, imports and validates templates. Files are portable: `${{ }}` stays verbatim, and groups go by name.
 */
export class TemplateFiles {
  readonly #templates: Collection<Template>;
  readonly #groups: Collection<Group>;
  readonly #yaml: YamlReader;
  readonly #drivers: TemplateFilesDeps["drivers"];
  readonly #variables: TemplateFilesDeps["variables"];

  constructor({ templates, groups, yaml, drivers, variables }: TemplateFilesDeps) {
    this.#variables = variables;
    this.#templates = templates;
    this.#groups = groups;
    this.#yaml = yaml;
    this.#drivers = drivers;
  }

  /** Exports a template as YAML. Returns undefined without Manage Templates, because a job may hold secrets. */
  export(principal: Principal, idOrName: string): string | undefined {
    const template = principal.can(kind.permission ?? 0) ? this.#templates.get(principal, idOrName) : undefined;
    if (template === undefined) return undefined;
    const groups = template.groups.map((id) => this.#groups.nameOf(id) ?? id);
    const features = Object.fromEntries(FEATURES.filter((name) => template[name]).map((name) => [name, true]));
    const source: Readonly<Record<string, unknown>> = {
      ...template,
      groups,
      // Written even if false, because a template that omits it allows commands.
      features: { ...features, with_run_command: template.with_run_command },
      egress: template.egress === "open" ? undefined : template.egress,
      max_port_visibility: template.max_port_visibility === "private" ? undefined : template.max_port_visibility,
      port_host_header: template.port_host_header === "original" ? undefined : template.port_host_header,
      schedule: template.schedule.some((day) => day.enabled) ? template.schedule : undefined,
      prebuilds: template.prebuilds.map(({ user_id: _, ...entry }) =>
        Object.fromEntries(Object.entries(entry).filter(([, value]) => value === 0 || !isEmpty(value)))
      ),
    };
    const kept = ORDER.filter((name) => ALWAYS.has(name) || !isEmpty(source[name])).map((name) => [name, source[name]]);
    // Disable line folding to preserve jobs exactly.
    return dump(Object.fromEntries(kept), { lineWidth: -1, noRefs: true });
  }

  /** Creates a template, or updates the one of the same name, from a file exported here or by upstream. */
  async import(principal: Principal, text: string, write?: WriteOptions): Promise<ImportOutcome> {
    const file = await this.#parse(principal, text);
    if (file.kind !== "parsed") return file;
    if (file.errors.length > 0) return { kind: "invalid", fields: issuesByField(file.errors) };
    const { fields } = file, options = { write, by: "import" };
    const existing = typeof fields.name === "string" ? this.#templates.get(principal, fields.name) : undefined;
    // A file without `egress`, such as an export of an earlier release, must not lift a restriction.
    const whole = { ...DEFAULTS, ...fields, egress: fields.egress ?? existing?.egress };
    const outcome = existing === undefined
      ? await this.#templates.create(principal, fields, options)
      : await this.#templates.update(principal, existing.id, whole, options);
    if (outcome.kind !== "created" && outcome.kind !== "updated") return outcome;
    const { warnings } = await this.validate(principal, whole);
    return { id: existing?.id ?? "", ...outcome, warnings: [...file.warnings, ...warnings] };
  }

  /** Validates `platform`, `job` and `volumes`, and warns about other fields of `input` that would have no effect. */
  async validate(principal: Principal, input: unknown): Promise<TemplateReview> {
    const deps = { yaml: this.#yaml, schedulers: this.#drivers(), userId: principal.userId },
      template = isObject(input) ? input : {};
    const { errors, warnings, references } = await validateSpecificationInput(input, deps);
    const variables = references.length === 0 ? {} : this.#variables();
    const used = Object.entries(variables)
      .flatMap(([name, value]) => typeof value === "string" ? [[`.var.${name}`, value]] : [])
      .filter(([name]) => references.some((reference) => reference.name === name));
    // Variables differ between zones and can change later, so an unsuitable value is only a warning.
    const unsuitable = errors.length > 0 || used.length === 0
      ? []
      : (await validateSpecificationInput(input, { ...deps, values: Object.fromEntries(used) })).errors;
    return {
      errors,
      warnings: [
        ...unsuitable.map((issue) => ({
          ...issue,
          message: `with this zone's variables, the start fails: ${issue.message}`,
        })),
        ...warnings,
        ...undefinedReferences(references, { template, variables: Object.keys(variables) }),
        ...ineffectiveSettings(template),
      ],
    };
  }

  /** Returns the warnings of {@link validate}, one line each. */
  async warnings(principal: Principal, input: unknown): Promise<string[]> {
    return (await this.validate(principal, input)).warnings.map(describeIssue);
  }

  /** Validates a template file without saving it. */
  async validateFile(principal: Principal, text: string): Promise<TemplateReview> {
    const file = await this.#parse(principal, text);
    if (file.kind === "unavailable") return { errors: issuesOf({ yaml: file.reason }), warnings: [] };
    if (file.fields.job && file.fields.platform === undefined) { // The platform decides how the job is parsed.
      const missing = issuesOf({ platform: 'is required with a job: add "platform: container", for example' });
      return { errors: [...file.errors, ...missing], warnings: file.warnings };
    }
    const checked = check(inputSchema(kind, "edit"), file.fields);
    const { errors, warnings } = checked.ok
      ? await this.validate(principal, { ...DEFAULTS, ...file.fields })
      : { errors: issuesOf(checked.fields), warnings: [] };
    return { errors: [...file.errors, ...errors], warnings: [...file.warnings, ...warnings] };
  }

  async #parse(principal: Principal, text: string): Promise<ParsedFile | { kind: "unavailable"; reason: string }> {
    const read = await this.#yaml.read(principal.userId, text, { valuesMax: VALUES_MAX });
    if (read.kind === "busy") return { kind: "unavailable", reason: read.reason };
    if (read.kind === "broken") {
      return invalidFile(`cannot be parsed: ${read.line === 0 ? "" : `line ${read.line}: `}${read.reason}`);
    }
    const file = coerceToModel(read.value, { ...MODEL, features: MODEL });
    if (!isObject(file)) return invalidFile("must be a mapping of template fields");
    if (!("job" in file) && ("services" in file || "image" in file)) {
      return invalidFile(
        'is a job, not a template: indent it under "job: |", and add "name" and "platform: container"',
      );
    }
    const { features = {}, ...fields } = file;
    if (!isObject(features)) return invalidFile('must have features as a mapping, such as "with_ssh: true"');
    for (const [name, value] of Object.entries(features)) {
      fields[FEATURES.some((feature) => feature === name) ? name : `features.${name}`] = value;
    }
    // An unknown group keeps its name, and saving rejects it. Omitted groups stay as they are.
    const groups = Array.isArray(fields.groups)
      ? fields.groups.map((name) => this.#groups.idOf(String(name)) ?? name)
      : fields.groups;
    return { kind: "parsed", fields: { ...fields, groups }, ...reviewKeys(fields) };
  }
}

/** Reports every unknown key: as an error if it may hide a restriction, and otherwise as a warning. */
function reviewKeys(fields: Readonly<Record<string, unknown>>): TemplateReview {
  const unknown = unknownKeys(kind, fields);
  const nested = unknown.flatMap((key) =>
    isObject(fields[key]) ? Object.keys(fields[key]).map((name) => `${key}.${name}`) : []
  );
  const errors = misspelledRestrictions(kind, [...unknown, ...nested]);
  const warnings = unknown.filter((key) => !Object.hasOwn(errors, key)).map((field) => {
    const suggestion = field === "startup_script"
      ? "on_start_script"
      : closestMatch(field, field.includes(".") ? [] : ORDER);
    return {
      field,
      message: `is ignored: unknown field${suggestion === undefined ? "" : `, did you mean "${suggestion}"?`}`,
      line: 0,
    };
  });
  return { errors: issuesOf(errors), warnings };
}

function issuesOf(errors: Readonly<Record<string, string>>): SpecificationIssue[] {
  return Object.entries(errors).map(([field, message]) => ({ field, message, line: 0 }));
}

function invalidFile(message: string): ParsedFile {
  return { kind: "parsed", fields: {}, errors: issuesOf({ yaml: message }), warnings: [] };
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function isEmpty(value: unknown): boolean {
  if (typeof value === "object" && value !== null) return Object.keys(value).length === 0;
  return value === undefined || value === "" || value === 0 || value === false;
}
