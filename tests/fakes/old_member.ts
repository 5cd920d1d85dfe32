import { encodeValue, formatTimestamp, type Value } from "../../src/cluster/records/mod.ts";
import type { MemoryNode } from "./memory_node.ts";
import type { VirtualClock } from "./virtual_clock.ts";

/** Delivers a write of knot 0.4, which changes only the registers that it knows. */
export async function writeAsOld(
  { node, clock }: { node: MemoryNode; clock: VirtualClock },
  kind: string,
  id: string,
  fields: Record<string, Value>,
) {
  await clock.advance(1_000);
  const timestamp = formatTimestamp({ ms: clock.wallMs(), counter: 0, node: "4".repeat(32) });
  const registers = Object.entries(fields).map(([name, value]) =>
    [name, { timestamp, value: encodeValue(value) }] as const
  );
  node.accept([{ kind, id, fields: new Map(registers), sets: new Map() }]);
}
