import { dump } from "js-yaml";
import type { CreateOutcome, Principal, Refusal, UpdateOutcome } from "../accounts/mod.ts";
import type { WriteOptions } from "../node/mod.ts";
import { fitted, type SpecificationIssue, specificationIssues, type YamlReader } from "../templates/mod.ts";
import type { Collection } from "./collection.ts";
import type { Group } from "./kinds/group.ts";
import { type Template, template as kind } from "./kinds/template.ts";

/** Features stand in a folder of their own in the file, as in the original's. */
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

/** Order of the file: what a reader looks for first, the long texts last. */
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
  "max_uptime",
  "max_uptime_unit",
  "idle_timeout_minutes",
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
  "ports",
  "max_port_visibility",
  "setup_timeout_seconds",
  "on_create_script",
  "on_start_script",
  "job",
  "volumes",
] as const;

/** Most values in the file of a template: a thousand groups, and lists of a hundred parts with all their names. */
const VALUES_MAX = 5_000;

const DEFAULTS = Object.fromEntries(Object.entries(kind.fields).map(([name, field]) => [name, field.default]));

/** What stands where in the file, for {@link fitted}. */
const MODEL = {
  ...DEFAULTS,
  schedule: [{ enabled: false }],
  groups: [""],
  zones: [""],
  custom_fields: [{}],
  ports: [{ port: 0 }],
};

/** How an import ended. */
export type ImportOutcome =
  | Exclude<CreateOutcome, Refusal>
  | (Exclude<UpdateOutcome, Refusal> & { readonly id: string })
  | Refusal;

/** Templates as files, which mean the same on another cluster: `${{ }}` stays verbatim, and groups go by name. */
export class TemplateFiles {
  readonly #templates: Collection<Template>;
  readonly #groups: Collection<Group>;
  readonly #yaml: YamlReader;

  constructor(
    { templates, groups, yaml }: { templates: Collection<Template>; groups: Collection<Group>; yaml: YamlReader },
  ) {
    this.#templates = templates;
    this.#groups = groups;
    this.#yaml = yaml;
  }

  /** YAML of one template; undefined where somebody may not see all of it, since a job may hold secrets. */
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
      max_port_visibility: template.max_port_visibility === "private" ? undefined : template.max_port_visibility,
      schedule: template.schedule.some((day) => day.enabled) ? template.schedule : undefined,
    };
    const kept = ORDER.filter((name) => ALWAYS.has(name) || !isEmpty(source[name])).map((name) => [name, source[name]]);
    // No folding: `${{ }}` and whatever else a job holds stays as it is, character for character.
    return dump(Object.fromEntries(kept), { lineWidth: -1, noRefs: true });
  }

  /** Makes or updates, by name, what {@link export} or the original wrote. */
  async import(principal: Principal, text: string, write?: WriteOptions): Promise<ImportOutcome> {
    const read = await this.#yaml.read(principal.userId, text, { valuesMax: VALUES_MAX });
    if (read.kind === "busy") return { kind: "unavailable", reason: read.reason };
    if (read.kind === "broken") {
      return invalidYaml(`cannot be read: ${read.line === 0 ? "" : `line ${read.line}: `}${read.reason}`);
    }
    const given = this.#inputIn(read.value);
    if (given === undefined) return invalidYaml("must have the fields of a template");
    const existing = typeof given.name === "string" ? this.#templates.get(principal, given.name) : undefined;
    const options = { write, by: "import" };
    if (existing === undefined) return await this.#templates.create(principal, given, options);
    const outcome = await this.#templates.update(principal, existing.id, { ...DEFAULTS, ...given }, options);
    return outcome.kind === "updated" ? { ...outcome, id: existing.id } : outcome;
  }

  /** What is wrong with `{platform, job, volumes}` before it is saved. */
  async validate(principal: Principal, input: unknown): Promise<readonly SpecificationIssue[]> {
    return await specificationIssues(input, { yaml: this.#yaml, userId: principal.userId });
  }

  #inputIn(parsed: unknown): Record<string, unknown> | undefined {
    const file = fitted(parsed, MODEL);
    if (!isObject(file)) return undefined;
    const { features, startup_script: _startup, shutdown_script: _shutdown, ...fields } = file;
    const isKnown = ([name]: [string, unknown]) => FEATURES.some((feature) => feature === name);
    const known = isObject(features) ? Object.fromEntries(Object.entries(features).filter(isKnown)) : {};
    // What is not the name of a group is refused later, by its name.
    const groups = Array.isArray(fields.groups)
      ? fields.groups.map((name) => this.#groups.idOf(String(name)) ?? name)
      : fields.groups;
    return { ...fields, groups, ...Object(fitted(known, MODEL)) };
  }
}

function invalidYaml(why: string): Refusal {
  return { kind: "invalid", fields: { yaml: why } };
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function isEmpty(value: unknown): boolean {
  if (typeof value === "object" && value !== null) return Object.keys(value).length === 0;
  return value === undefined || value === "" || value === 0 || value === false;
}
