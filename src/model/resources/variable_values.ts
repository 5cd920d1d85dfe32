import { type Sealer, SecretError } from "../accounts/mod.ts";
import type { Node } from "../../cluster/node/mod.ts";
import { readFields, type RecordView } from "../../cluster/records/mod.ts";
import { zoneAllowed } from "../templates/mod.ts";

/**
 * Resolves variables by name, including protected ones: the local value, else the zone's, else the global one. A value
 * that this server cannot decrypt resolves to an error, so that only the templates that use it fail.
 */
export function variableValues(
  { node, zone, sealer }: { node: Node; zone: string; sealer: Pick<Sealer, "open"> },
): Readonly<Record<string, string | SecretError>> {
  const rank = ({ kind, sets }: RecordView) => kind === "local_variable" ? 2 : sets.zones?.includes(zone) ? 1 : 0;
  const records = [...node.list("template_variable"), ...node.list("local_variable")]
    .filter(({ kind, id, sets }) => zoneAllowed(sets.zones ?? [], zone) && !node.inConflict(kind, id))
    .sort((a, b) => rank(a) - rank(b));
  return Object.fromEntries(records.map((record) => {
    const { name, value, protected_value } = readFields(record, { name: "", value: "", protected_value: "" });
    if (protected_value === "") return [name, value];
    return [name, sealer.open(protected_value) ?? SecretError.unreadableOn(node, `the variable "${name}"`)];
  }));
}
