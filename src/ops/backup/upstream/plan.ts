import { formatRfc3339 } from "../../../base/mod.ts";
import { auditRow } from "../../../cluster/node/mod.ts";
import { idTimeMs, RECORD_ID_ENTROPY_BYTES, recordId } from "../../../cluster/records/mod.ts";
import type { Row } from "../../../cluster/storage/mod.ts";
import { newClusterRows } from "../new_cluster.ts";
import type { RestorePlan, RestoreTarget } from "../restore_plan.ts";
import { importGroups, importRoles, importTokens, importUsers } from "./accounts.ts";
import { KNOWN_LISTS, type UpstreamBackup, type UpstreamEntry } from "./file.ts";
import { Importer } from "./importer.ts";
import { importSpaces } from "./spaces.ts";
import { importTemplates, importVariables, validateTemplates } from "./templates.ts";
import { parseTimeMs } from "./values.ts";

/** Converts an upstream backup into the database of a new cluster's first server. */
export async function planUpstreamImport(backup: UpstreamBackup, target: RestoreTarget): Promise<RestorePlan> {
  const upstreamNodeId = String(backup.CfgValues.find(({ name }) => name === "node_id")?.value ?? "");
  const isUuidV7 = idTimeMs(upstreamNodeId) !== undefined;
  const nodeId = isUuidV7 ? upstreamNodeId : recordId(target.nowMs, target.entropy(RECORD_ID_ENTROPY_BYTES));
  const importer = new Importer(target, nodeId);
  importGroups(importer, backup.Groups);
  importRoles(importer, backup.Roles);
  importUsers(importer, backup.Users.flatMap(({ User }) => User ? [User] : []));
  importTokens(importer, backup.Users.flatMap(({ Tokens }) => Tokens));
  importTemplates(importer, backup.Templates);
  importVariables(importer, backup.TemplateVars);
  await validateTemplates(importer);
  importSpaces(importer, backup.Users.flatMap(({ Spaces }) => Spaces), upstreamNodeId);
  reportUnsupported(importer, backup);
  const rows = [
    ...newClusterRows(target, { nodeId, records: importer.records }),
    ...auditRows(importer, backup.AuditLogs),
  ];
  return { source: "backup of upstream knot", rows, notes: importer.notes };
}

function reportUnsupported(importer: Importer, backup: UpstreamBackup): void {
  for (const { name } of backup.Volumes.filter((volume) => !volume.is_deleted)) {
    importer.note(
      "skipped",
      `standalone volume "${name}"`,
      "knot does not manage it; its data stays in the engine, and jobs can mount it by name",
    );
  }
  for (const [kind, count] of Object.entries(backup.unreadCounts ?? {})) {
    if (count > 0) importer.note("skipped", `${count} entries of ${kind}`, "knot has no such feature");
  }
  for (const [list, entries] of Object.entries(backup)) {
    if (KNOWN_LISTS.includes(list) || !Array.isArray(entries)) continue;
    const live = entries.filter((entry) => entry && !entry.is_deleted);
    for (const [name, { length }] of Map.groupBy(live, (entry) => entry.name)) {
      importer.note(
        "skipped",
        name ? `"${name}" in ${list}` : `${length} entries of ${list}`,
        "knot has no such feature",
      );
    }
  }
}

function auditRows(importer: Importer, entries: readonly UpstreamEntry[]): Row[] {
  const dated = entries.map((entry) => ({ entry, timeMs: parseTimeMs(entry.created_at ?? entry.when) }))
    .filter(({ timeMs }) => timeMs > 0).sort((a, b) => a.timeMs - b.timeMs);
  if (dated.length < entries.length) {
    importer.note("skipped", `${entries.length - dated.length} audit entries`, "their time is missing");
  }
  const asText = (value: unknown) =>
    typeof value === "object" && value !== null ? JSON.stringify(value) : String(value ?? "");
  let idMs = 0;
  return dated.map(({ entry, timeMs }) => {
    idMs = Math.max(timeMs, idMs + 1); // The numeric ID of an entry is this value, so it must be unique.
    const item = {
      ...Object.fromEntries(
        ["zone", "actor", "actor_type", "event", "details"].map((name) => [name, asText(entry[name])]),
      ),
      when: formatRfc3339(timeMs),
      // Upstream's token IDs are bearer values, which readers of the audit log must not obtain.
      properties: Object.fromEntries(
        Object.entries(entry.properties ?? {}).filter(([name]) => name !== "token_id").map((
          [name, value],
        ) => [name, asText(value)]),
      ),
    };
    return auditRow({
      id: recordId(idMs, importer.target.entropy(RECORD_ID_ENTROPY_BYTES)),
      text: JSON.stringify(item),
    });
  });
}
