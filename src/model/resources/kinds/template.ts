import { createHash } from "node:crypto";
import { z } from "zod";
import { type Stored } from "../change.ts";
import { Permission, type Rejection } from "../../accounts/mod.ts";
import { line, list, textOfBytes } from "../../../base/mod.ts";
import { mixedVersionError, type Node } from "../../../cluster/node/mod.ts";
import { egressRegisters, readFields, type RecordView } from "../../../cluster/records/mod.ts";
import {
  type EgressPolicy,
  healthTarget,
  isContainerJob,
  issuesByField,
  JOB_BYTES_MAX,
  jobText,
  PLATFORMS,
  shareJobFormat,
  type Specification,
  validateSpecification,
  whyUnenforceable,
  zoneAllowed,
} from "../../templates/mod.ts";
import { defineKind, type ItemOf, LONG_BODY_BYTES_MAX, type ResourceMetadata } from "../definition.ts";
import { checkEgressSupport, egressField, StoredEgress } from "../egress_field.ts";
import {
  choiceField,
  flagField,
  nameField,
  numberField,
  recordsField,
  rowsField,
  textField,
  zonesField,
} from "../fields.ts";
import { checkSetupSupport } from "../repository.ts";
import { checkPrebuilds, isPrebuildRecord, prebuildsField } from "../template_prebuilds.ts";
import { variableName } from "./variable.ts";

const DESCRIPTION_CHARACTERS_MAX = 4_096;
const HEALTH_CONFIG_CHARACTERS_MAX = 65_536;
/** A script is passed as one argument, which Linux limits to 128 KiB. */
const SCRIPT_BYTES_MAX = 64 * 1024;
const SETUP_TIMEOUT_SECONDS_MAX = 86_400;
const ACCESS_SWITCHES = ["with_terminal", "with_ssh", "with_code_server", "with_run_command"];
const GROUPS_MAX = 1_000;
/** Maximum number of custom fields, and of ports. */
const ROWS_MAX = 100;

/** Protocols of a port. */
export const PORT_PROTOCOLS = ["tcp", "http", "https"] as const;

/** The `Host` that a web port's application receives: the browser's, or `localhost:PORT`. */
export const PORT_HOST_HEADERS = ["original", "localhost"] as const;

const DAYS = 7;
const ANY_TIME = { enabled: false, from: "12:00am", to: "11:59pm" };

const time = line.regex(/^$|^(1[0-2]|0?[1-9]):[0-5]\d(am|pm)$/, "must be a time like 9:00am");
const day = z.object({ enabled: z.boolean().default(false), from: time.default(""), to: time.default("") })
  .refine((value) => !value.enabled || (value.from !== "" && value.to !== ""), "requires a start time and an end time");
const customField = z.object({
  name: variableName,
  description: z.string().max(DESCRIPTION_CHARACTERS_MAX).default(""),
});
const PORT_RANGE = "must be from 1 to 65535";
const port = z.object({
  name: line.max(64).refine((text) => !/[=,]/.test(text), "must not contain '=' or ','").default(""),
  port: z.int().min(1, PORT_RANGE).max(65_535, PORT_RANGE),
  protocol: z.enum(PORT_PROTOCOLS),
});

const scriptField = (label: string, hint: string) =>
  textField(label, {
    control: "code",
    hint,
    rule: textOfBytes(SCRIPT_BYTES_MAX, "64 KiB").refine((text) => !text.includes("\0"), "must not contain NUL"),
    isPrivate: true,
  });

const days = rowsField("Schedule", {
  row: ANY_TIME,
  rule: list(day, DAYS).refine((given) => given.length === 0 || given.length === DAYS, "must have seven days, or none"),
});

/**
 * Templates define how spaces are created. Users can read the active templates of their groups and this zone,
 * without private fields. Reading everything and editing require Manage Templates.
 */
export const template = defineKind({
  records: ["template"],
  one: "template",
  many: "templates",
  about: "A template defines the image, volumes and settings of a space. Add a starter template or create your own.",
  icon: "layout-template",
  hasTile: true,
  permission: Permission.ManageTemplates,
  listedFor: "everybody",
  readFor: "everybody",
  bodyBytesMax: LONG_BODY_BYTES_MAX,
  fields: {
    name: nameField,
    description: textField("Description", { control: "text", rule: z.string().max(DESCRIPTION_CHARACTERS_MAX) }),
    platform: choiceField("Platform", PLATFORMS, { isRequired: true, ignoresEmpty: undefined }),
    icon_url: textField("Icon URL", {
      rule: line.max(2_048)
        .refine((text) => !/^\s*(javascript|vbscript|file):/i.test(text), "must be a URL or a path"),
    }),
    active: flagField("Active (available for new spaces)", { default: true }),
    groups: recordsField("Groups", { of: "group", idsMax: GROUPS_MAX, hint: "Select none to allow all users." }),
    zones: zonesField,
    egress: egressField,
    with_terminal: flagField("Web terminal"),
    with_vscode_tunnel: flagField("VS Code tunnel", { isCompatibilityOnly: true }),
    with_code_server: flagField("Browser editor"),
    with_ssh: flagField("SSH"),
    with_run_command: flagField("Run commands", { default: true }),
    max_port_visibility: choiceField("Maximum web port visibility", ["private", "authenticated", "public"], {
      hint: "The widest audience that a space's owner may open a web port to.",
    }),
    port_host_header: choiceField("Host header of private web ports", PORT_HOST_HEADERS, {
      hint: "With “localhost”, development servers accept requests without configuration.",
    }),
    allow_node_migration: flagField("May move to another node", { isCompatibilityOnly: true }),
    disable_user_activity: flagField("Do not track user activity", { isCompatibilityOnly: true }),
    disable_snapshots: flagField("Take no snapshots", {
      hint: "Spaces then have no snapshots, and can only be forked on their own host.",
    }),
    require_update: flagField("Require an update before the next start", {
      hint: "Owners of outdated spaces must confirm the update, which discards files outside volumes.",
    }),
    compute_units: numberField("Compute units"),
    storage_units: numberField("Storage units"),
    max_uptime: numberField("Maximum uptime", { hint: "The unit “disabled” sets no limit." }),
    max_uptime_unit: choiceField("Uptime unit", ["disabled", "minute", "hour", "day"]),
    idle_timeout_minutes: numberField("Idle timeout (minutes)", {
      hint: "Stops a space after this long without input, output, port traffic or busy jobs. 0 disables it.",
    }),
    schedule_enabled: flagField("Only run spaces during scheduled hours"),
    schedule: {
      ...days,
      read(stored) {
        const read = days.read?.(stored) ?? [];
        return read.length === DAYS ? read : Array<typeof ANY_TIME>(DAYS).fill(ANY_TIME);
      },
    },
    auto_start: flagField("Start spaces automatically on schedule"),
    custom_fields: rowsField("Custom fields", {
      row: { name: "", description: "" },
      rule: list(customField, ROWS_MAX)
        .refine(
          (fields) => new Set(fields.map(({ name }) => name)).size === fields.length,
          "must not contain duplicate names",
        ),
    }),
    ports: rowsField("Ports", { row: { name: "", port: 0, protocol: "tcp" }, rule: list(port, ROWS_MAX) }),
    health_check_type: choiceField("Type", ["none", "agent", "tcp", "http", "program", "custom"]),
    health_check_config: textField("Target or command", {
      rule: z.string().max(HEALTH_CONFIG_CHARACTERS_MAX),
      isPrivate: true,
    }),
    health_check_skip_ssl_verify: flagField("Do not verify TLS certificates"),
    health_check_timeout: numberField("Timeout (seconds)"),
    health_check_interval: numberField("Interval (seconds)"),
    health_check_max_failures: numberField("Failure threshold"),
    health_check_auto_restart: flagField("Restart unhealthy spaces"),
    startup_script_id: textField("Startup script", { rule: z.string().max(64), isCompatibilityOnly: true }),
    shutdown_script_id: textField("Shutdown script", { rule: z.string().max(64), isCompatibilityOnly: true }),
    on_create_script: scriptField("Script for first creation", "Runs once, after the repository is cloned."),
    on_start_script: scriptField("Script for every start", "Runs after each start of the space."),
    setup_timeout_seconds: numberField("Timeout per setup step (seconds)", {
      max: SETUP_TIMEOUT_SECONDS_MAX,
      hint: "0 uses the default of 30 minutes.",
    }),
    prebuilds: prebuildsField,
    job: textField("Job", { control: "code", rule: jobText, isPrivate: true }),
    volumes: textField("Volumes", { control: "code", rule: jobText, isPrivate: true }),
  },
  /** `usage` and `deployed` count all and running spaces. They are 0 here, and the API fills them in. */
  computed: {
    hash: z.string(),
    usage: z.number(),
    deployed: z.number(),
    is_managed: z.boolean(),
    /** False until a release after 0.2, which ignored `with_run_command`, has saved the access switches. */
    run_command_enforced: z.boolean(),
  },
  searched: ["description", "platform"],
  columns: ["platform", "description", "groups", "zones", "active", "updated_at"],
  unlisted: ["job", "volumes", "health_check_config", "on_create_script", "on_start_script", "prebuilds"],
  example: { name: "debian", create: "--set platform=docker --file debian.yaml", edit: "--set zones=au,gb" },
  rules(deps) {
    const { node, zone, yaml } = deps;
    return {
      validate({ task, id, record, given, isUndeletion }) {
        if (task !== "delete") {
          const invalid = isUndeletion ? undefined : checkHealthTarget(record, given) ?? checkSchedule(record, given);
          return invalid ?? checkSetupSupport(node, given.on_create_script, given.on_start_script) ??
            checkRolloutSupport(node, record, given) ?? checkEgressSupport(node, given.egress) ??
            checkEnforceable(record, given);
        }
        const spaces = node.list("space").filter((space) =>
          space.fields.template_id === id && !isPrebuildRecord(space)
        ).length;
        return spaces === 0 ? undefined : { kind: "wrong_state", code: "in_use", reason: deletionBlocker(spaces) };
      },
      computed(record, fields) {
        const hash: string = templateHash(fields);
        return {
          hash,
          usage: 0,
          deployed: 0,
          is_managed: false,
          run_command_enforced: record.fields.run_command_enforced === true,
        };
      },
      isFor(principal, { active, zones, groups }) {
        const isIn = (id: string) => principal.groups.includes(id) && node.get("group", id) !== undefined;
        return active && zoneAllowed(zones, zone) && (groups.length === 0 || groups.some(isIn));
      },
      async store(change): Promise<Stored | Rejection> {
        const { principal, record, given, isUndeletion, sent = Object.keys(given) } = change;
        // A deleted template cannot be edited, so it returns even with a job that today's validation rejects.
        const rejection = isUndeletion
          ? undefined
          : await checkSpecification(record, given, { yaml, userId: principal.userId });
        if (rejection !== undefined) return rejection;
        const checked = isUndeletion ? {} : await checkPrebuilds(deps, change);
        if ("kind" in checked) return checked;
        const savesSwitches = sent.some((name) => ACCESS_SWITCHES.includes(name));
        const startsEnforcing = savesSwitches && record?.fields.run_command_enforced !== true;
        const { egress, ...others } = given, registers = egress && egressRegisters(record, egress);
        return {
          values: { ...others, ...registers, ...checked, ...(startsEnforcing && { run_command_enforced: true }) },
        };
      },
    };
  },
});

/** Errors in an unchanged job or volume definition do not block an edit, unless the job format changes or the job becomes restricted. */
async function checkSpecification(
  record: RecordView | undefined,
  given: Partial<Specification>,
  deps: Parameters<typeof validateSpecification>[1],
): Promise<Rejection | undefined> {
  const stored = readFields(record ?? { fields: {} }, { platform: "manual", job: "", volumes: "" });
  const egress = StoredEgress.parse(record?.fields.egress), specification = { ...stored, egress, ...given };
  const becomesRestricted = egress === "open" && specification.egress !== "open";
  const changed = ["job", "volumes"].filter((field) =>
    field in given || (field === "job" && becomesRestricted) || !shareJobFormat(specification.platform, stored.platform)
  );
  if (changed.length === 0) return undefined;
  const { errors, unavailable } = await validateSpecification(specification, deps);
  if (unavailable !== undefined) return { kind: "unavailable", code: "overloaded", reason: unavailable };
  const relevant = errors.filter(({ field }) => changed.includes(field));
  return relevant.length === 0 ? undefined : { kind: "invalid", fields: issuesByField(relevant) };
}

/** Rejects a restriction that the template's platform cannot enforce. */
function checkEnforceable(
  record: RecordView | undefined,
  given: { readonly egress?: EgressPolicy; readonly platform?: string; readonly job?: string },
): Rejection | undefined {
  if ((given.egress ?? given.platform ?? given.job) === undefined) return undefined;
  const stored = readFields(record ?? { fields: {} }, { platform: "", job: "" });
  const { platform, job, egress } = { ...stored, egress: StoredEgress.parse(record?.fields.egress), ...given };
  const reason = whyUnenforceable(platform, egress, { isHcl: !isContainerJob(job) });
  return reason === undefined ? undefined : { kind: "invalid", fields: { egress: `cannot be enforced: ${reason}` } };
}

/** Rejects a health check without a target, which would always fail and could restart spaces in a loop. */
function checkHealthTarget(record: RecordView | undefined, given: Partial<HealthCheck>): Rejection | undefined {
  if (given.health_check_type === undefined && given.health_check_config === undefined) return undefined;
  const stored = readFields(record ?? { fields: {} }, { health_check_type: "none", health_check_config: "" });
  const { health_check_type: type, health_check_config: config } = { ...stored, ...given };
  if ((type !== "tcp" && type !== "http") || healthTarget(type, config) !== undefined) return undefined;
  const reason = type === "tcp" ? "must be a port, such as 5432" : "must be a port or a URL, such as 8080/health";
  return { kind: "invalid", fields: { health_check_config: `${reason}, for a ${type} health check` } };
}

/** Rejects a schedule without days, which would stop every space of the template. */
function checkSchedule(record: RecordView | undefined, given: Partial<Schedule>): Rejection | undefined {
  if (given.schedule_enabled === undefined && given.schedule === undefined) return undefined;
  const stored = readFields(record ?? { fields: {} }, { schedule_enabled: false });
  const { schedule_enabled, schedule } = { ...stored, schedule: days.read?.(record?.fields.schedule) ?? [], ...given };
  if (!schedule_enabled || schedule.some(({ enabled }) => enabled)) return undefined;
  return { kind: "invalid", fields: { schedule: "must have at least one enabled day" } };
}

/** Rejects `require_update` while a server would start outdated spaces regardless. */
function checkRolloutSupport(
  node: Node,
  record: RecordView | undefined,
  given: { readonly require_update?: boolean },
): Rejection | undefined {
  if (!given.require_update || record?.fields.require_update === true) return undefined;
  const reason = mixedVersionError(node.status(), "rollouts", "Requiring an update");
  return reason === undefined ? undefined : { kind: "wrong_state", code: "upgrade_required", reason };
}

/** Explains why a template that spaces use cannot be deleted. */
export function deletionBlocker(spaces: number): string {
  const [are, them] = spaces === 1 ? ["One space is", "it"] : [`${spaces} spaces are`, "them"];
  return `${are} using this template. Delete ${them} or switch to another template first. To prevent new spaces, ` +
    "deactivate the template instead";
}

/** A template as returned to readers. */
export type Template = ItemOf<typeof template>;

interface Schedule {
  readonly schedule_enabled: boolean;
  readonly schedule: ReadonlyArray<{ readonly enabled: boolean }>;
}

interface HealthCheck {
  readonly health_check_type: string;
  readonly health_check_config: string;
}

/** Checks whether a field exceeds the size limit, which is possible if it was stored before the limit existed. */
export function isLegacyOversizedText(text: string): boolean {
  return text.length > JOB_BYTES_MAX / 3 && new TextEncoder().encode(text).length > JOB_BYTES_MAX;
}

/** Hashes the fields that upstream hashes, to 16 hex digits. Computed, so that it is correct after a merge. */
function templateHash(
  fields: Omit<
    Template,
    keyof ResourceMetadata | "hash" | "usage" | "deployed" | "is_managed" | "run_command_enforced"
  >,
): string {
  const parts = [
    fields.job,
    fields.volumes,
    fields.platform,
    fields.with_terminal,
    fields.with_vscode_tunnel,
    fields.with_code_server,
    fields.with_ssh,
    fields.with_run_command,
    fields.custom_fields.map((field) => [field.name, field.description]),
  ];
  return createHash("sha256").update(JSON.stringify(parts)).digest("hex").slice(0, 16);
}
