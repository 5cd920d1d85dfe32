import { z } from "zod";
import { lineKey, proposeIdentifier, systemClock } from "../../../base/mod.ts";
import { KINDS } from "../../../model/resources/mod.ts";
import {
  claimedZones,
  describeIssue,
  healthTarget,
  validateSpecification,
  YamlReader,
} from "../../../model/templates/mod.ts";
import { decryptField, type UpstreamEntry } from "./file.ts";
import type { Importer } from "./importer.ts";
import { flag, proposeDisplayName, strings, text } from "./values.ts";

/** Job and volumes are imported verbatim, so that an operator can fix one that does not validate here. */
const Template = z.object({
  groups: strings,
  zones: strings,
  active: flag,
  with_run_command: flag,
  schedule_enabled: flag,
  job: text,
  volumes: text,
});
const Variable = z.object({ zones: strings, value: text, protected: flag, restricted: flag, local: flag });

const UNSUPPORTED_PLATFORMS = ["manual", "apple"];

/** Settings that upstream's custom fields have gained since 0.32. */
const CUSTOM_FIELD_SETTINGS = ["type", "options", "default", "required"];

/** Base64 of at least a nonce, one byte and a tag. */
const MAY_BE_CIPHERTEXT = /^(?=.{40})[A-Za-z0-9+/]+={0,2}$/;

/** Imports templates. Groups must be imported first. */
export function importTemplates(importer: Importer, entries: readonly UpstreamEntry[]): void {
  const { fields } = KINDS.templates;
  const templates = importer.select(entries, "template", "template_id", Template);
  const schema = fields.name.rule as z.ZodType<string>;
  const names = importer.assignNames(templates, {
    kind: "template",
    field: "name",
    schema,
    propose: proposeDisplayName,
  });
  const otherFields = Object.keys(fields).filter((name) => name !== "name" && !(name in Template.shape));
  for (const template of templates) {
    const { id, label, entry, data: { groups, zones, ...data } } = template;
    const liveGroups = importer.existing(label, "group", groups);
    // An empty list means unrestricted, so the deleted groups are kept if no other remains.
    const appliesToNobody = groups.length > 0 && liveGroups.length === 0;
    if (appliesToNobody) {
      importer.note("warning", label, "all its groups are deleted, so nobody can use it until you edit them");
    }
    if (entry.startup_script_id || entry.shutdown_script_id) {
      importer.note(
        "skipped",
        `scripts of ${label}`,
        "upstream scripts do not run here; use the template's setup scripts",
      );
    }
    const values = importer.readFields(template, fields, otherFields);
    const problem = healthCheckProblem(values.health_check_type, String(values.health_check_config));
    if (problem !== undefined) {
      importer.note("changed", label, `its ${values.health_check_type} health check was disabled: ${problem}`);
      values.health_check_type = "none";
    }
    for (const field of Array.isArray(entry.custom_fields) ? entry.custom_fields : []) {
      const dropped = CUSTOM_FIELD_SETTINGS.filter((name) => field?.[name] && field[name] !== "text");
      if (dropped.length === 0) continue;
      const message = `is optional plain text here; dropped its settings: ${dropped.join(", ")}`;
      importer.note("changed", `custom field "${field.name}" of ${label}`, message);
    }
    if (entry.with_vscode_tunnel) {
      importer.note("skipped", `VS Code tunnel of ${label}`, "enable SSH or the browser editor instead");
    }
    if (values.schedule instanceof Array && values.schedule.length === 0 && data.schedule_enabled) {
      importer.note(
        "warning",
        label,
        "its schedule is enabled but empty, so its spaces cannot start until you edit it",
      );
    }
    importer.add("template", template, { ...values, ...data, name: names.get(id)!, run_command_enforced: true }, {
      zones,
      groups: appliesToNobody ? groups : liveGroups,
    });
  }
}

/** Finds a health check that would always fail here, and could restart the template's spaces in a loop. */
function healthCheckProblem(type: unknown, config: string): string | undefined {
  if (type === "custom") return "it is an upstream script; rewrite it as a shell command";
  if ((type === "tcp" || type === "http") && healthTarget(type, config) === undefined) return "its target is invalid";
}

/** Warns about the imported templates whose spaces cannot start here. Variables must be imported first. */
export async function validateTemplates(importer: Importer): Promise<void> {
  const yaml = new YamlReader(systemClock);
  const variables = new Set(
    ["template_variable", "local_variable"].flatMap((kind) => importer.fieldsOf(kind)).map(({ name }) => name),
  );
  for (const fields of importer.fieldsOf("template")) {
    const label = `template "${fields.name}"`;
    const warn = (cause: string) => importer.note("warning", label, `needs an edit before use: ${cause}`);
    const specification = {
      platform: String(fields.platform),
      job: String(fields.job),
      volumes: String(fields.volumes),
    };
    if (UNSUPPORTED_PLATFORMS.includes(specification.platform)) {
      warn(`the platform "${specification.platform}" is not supported`);
    }
    const { errors, references } = await validateSpecification(specification, { yaml, userId: "" });
    for (const error of errors) warn(describeIssue(error));
    const used = new Set(references.flatMap(({ name }) => name.startsWith(".var.") ? name.split(".")[2] : []));
    for (const name of used.difference(variables)) {
      importer.note(
        "warning",
        label,
        `refers to the undefined variable "${name}"; create it unless the job tests for it`,
      );
    }
  }
}

/** Imports template variables. Local variables stay local. */
export function importVariables(importer: Importer, entries: readonly UpstreamEntry[]): void {
  const { sealer, server } = importer.target;
  const variables = importer.select(entries, "variable", "templatevar_id", Variable);
  const names = importer.assignNames(variables, {
    kind: "template_variable",
    field: "name",
    schema: KINDS.variables.fields.name.rule as z.ZodType<string>,
    propose: (name, attempt) => proposeIdentifier(name, attempt, { fallback: "var", separator: "_" }),
    scopes: ({ local, zones }) => local ? ["!local"] : claimedZones(zones).map(lineKey),
  });
  for (const variable of variables) {
    const { id, label, data: { zones, local, value, ...flags } } = variable;
    // Upstream writes a protected value encrypted only if it came from another server.
    const decrypted = flags.protected ? decryptField(value, server) : value;
    if (decrypted === undefined && value.length % 4 === 0 && MAY_BE_CIPHERTEXT.test(value)) {
      importer.note(
        "warning",
        label,
        "imported unchanged, but looks encrypted; check that server.encrypt is upstream's key",
      );
    }
    importer.add(local ? "local_variable" : "template_variable", variable, {
      ...flags,
      name: names.get(id)!,
      value: flags.protected ? "" : value,
      protected_value: flags.protected ? sealer.seal(decrypted ?? value) : "",
    }, { zones });
  }
}
