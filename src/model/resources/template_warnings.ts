import { closestMatch } from "../../base/mod.ts";
import type { SpecificationIssue, Validation } from "../templates/mod.ts";

type Input = Readonly<Record<string, unknown>>;

const REFERENCES_MAX = 100;

/** Names the settings of an unvalidated template that would have no effect. */
export function ineffectiveSettings(template: Input): SpecificationIssue[] {
  const hasDays = Array.isArray(template.schedule) && template.schedule.some((day) => day?.enabled === true);
  const scripts = "use on_create_script and on_start_script";
  const reasons = {
    max_uptime: (template.max_uptime_unit || "disabled") === "disabled" && "max_uptime_unit is not minute, hour or day",
    schedule: hasDays && !template.schedule_enabled && "schedule_enabled is off",
    auto_start: !template.schedule_enabled && "schedule_enabled is off",
    health_check_config: (template.health_check_type || "none") === "none" && "health_check_type is none",
    with_vscode_tunnel: "connect VS Code over SSH",
    disable_user_activity: "knot does not track file activity",
    startup_script_id: scripts,
    shutdown_script_id: scripts,
  };
  const ignored = Object.entries(reasons).filter(([field, reason]) => template[field] && reason)
    .map(([field, reason]) => ({ field, message: `is ignored: ${reason}`, line: 0 }));
  const unrendered = ["on_create_script", "on_start_script"].filter((field) =>
    typeof template[field] === "string" && template[field].includes("${{")
  )
    .map((field) => ({
      field,
      message: "is not rendered as a template: pass values in the job's environment",
      line: 0,
    }));
  return [...ignored, ...unrendered];
}

/** Names the variables and custom fields that a job reads but that are not defined. */
export function undefinedReferences(
  references: Validation["references"],
  { template, variables }: { template: Input; variables: readonly string[] },
): SpecificationIssue[] {
  const { custom_fields } = template;
  const custom = Array.isArray(custom_fields)
    ? custom_fields.slice(0, REFERENCES_MAX).map((field) => String(field?.name))
    : undefined;
  return references.slice(0, REFERENCES_MAX).flatMap(({ field, name }) => {
    const [, group, key] = name.split("."), defined = group === "var" ? variables : custom;
    if (defined === undefined || defined.includes(key)) return [];
    const suggestion = closestMatch(key, defined.slice(0, REFERENCES_MAX));
    const problem = group === "var" ? "is not a variable in this zone" : "is not a custom field of the template";
    return [{
      field,
      message: `${name} ${problem}${suggestion === undefined ? "" : `, did you mean "${suggestion}"?`}`,
      line: 0,
    }];
  });
}
