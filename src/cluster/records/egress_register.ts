/**
 * The registers that restrict the outbound connections of a template or space.
 *
 * `egress` holds "none" or a list, whose removed entries stay removed (see `revocations.ts`). It holds "open" only from
 * the record's creation until its first restriction. Lifting a restriction does not overwrite the register. It writes
 * the register's timestamp to `egress_lifted`, and so lifts only the version that its writer saw.
 *
 * For example, one server opens a template while another removes an entry from its list. After the merge, `egress` has
 * a newer timestamp than the lifted one, so the shorter list applies, whichever edit was later.
 */
import type { RecordState, RecordView, Value } from "./record.ts";
import { readRegister } from "./value.ts";

/** Checks whether the restriction in a record's `egress` register was lifted. Readers then see "open". */
export function isEgressLifted(state: RecordState): boolean {
  const register = state.fields.get("egress");
  return register !== undefined && readRegister(state, "egress_lifted") === register.timestamp;
}

/** Checks whether a record has a restriction, which a server before 0.5 would ignore. */
export function restrictsEgress(state: RecordState | undefined): boolean {
  return state?.fields.has("egress") === true && readRegister(state, "egress") !== "open" && !isEgressLifted(state);
}

/** Returns the registers to write for a policy. `record` is undefined on creation. */
export function egressRegisters(
  record: RecordView | undefined,
  policy: string | readonly string[],
): Record<string, Value> {
  if (policy === "open") {
    return (record?.fields.egress ?? "open") === "open" ? {} : { egress_lifted: record!.timestampOf("egress") };
  }
  const egress = typeof policy === "string" ? policy : [...policy];
  return record?.fields.egress_lifted ? { egress, egress_lifted: "" } : { egress };
}
