import { type Random, shuffled } from "../../../src/base/mod.ts";
import type { LinkRule } from "../netns/mod.ts";

/** A fault to inject. Servers are identified by index. */
export type Fault =
  /** `kill -9`, followed by a restart when the fault ends. */
  | { readonly kind: "kill"; readonly server: number }
  /** `kill -9` of all servers simultaneously, so that only durable data survives. */
  | { readonly kind: "power_cut" }
  /** SIGSTOP and later SIGCONT. Sockets stay open but unresponsive. */
  | { readonly kind: "pause"; readonly server: number }
  /** Nothing passes between the two sides, in either direction. */
  | { readonly kind: "partition"; readonly sides: readonly [readonly number[], readonly number[]] }
  /** Traffic is blocked in one direction only. */
  | { readonly kind: "one_way"; readonly sides: readonly [readonly number[], readonly number[]] }
  /** All links lose packets. */
  | { readonly kind: "loss"; readonly percent: number };

/** The kinds of {@link Fault}, in reporting order. */
export const FAULT_KINDS = [
  "kill",
  "power_cut",
  "pause",
  "partition",
  "one_way",
  "loss",
] as const satisfies Fault["kind"][];

/** Maximum concurrent faults. */
const FAULTS_MAX = 3;
const LOSS_PERCENT = { least: 5, more: 40 };

/** Draws one to three faults for one round. No server is killed or paused by two faults at the same time. */
export function randomFaults(servers: number, random: Random): Fault[] {
  const victims = shuffled(Array.from({ length: servers }, (_, index) => index), random).slice(1);
  const drawn = shuffled(FAULT_KINDS, random).slice(0, 1 + random.below(FAULTS_MAX));
  const kinds = drawn.includes("power_cut") ? drawn.filter((kind) => kind !== "kill" && kind !== "pause") : drawn;
  return kinds.map((kind) => {
    switch (kind) {
      case "power_cut":
        return { kind };
      case "kill":
      case "pause":
        return { kind, server: victims.pop()! };
      case "partition":
      case "one_way":
        return { kind, sides: randomSides(servers, random) };
      case "loss":
        return { kind, percent: LOSS_PERCENT.least + random.below(LOSS_PERCENT.more) };
    }
  });
}

/** Two sides, neither of them empty. */
function randomSides(servers: number, random: Random): [number[], number[]] {
  const order = shuffled(Array.from({ length: servers }, (_, index) => index), random);
  const cut = 1 + random.below(servers - 1);
  return [order.slice(0, cut), order.slice(cut)];
}

/** Returns the packet filter rules of a network fault, or none for other faults. */
export function rulesOf(fault: Fault, addresses: readonly string[]): LinkRule[] {
  if (fault.kind === "loss") return [{ lossPercent: fault.percent }];
  if (fault.kind !== "partition" && fault.kind !== "one_way") return [];
  const [near, far] = fault.sides;
  const there = near.flatMap((a) => far.map((b) => ({ from: addresses[a], to: addresses[b] })));
  return fault.kind === "one_way" ? there : [...there, ...there.map(({ from, to }) => ({ from: to, to: from }))];
}

/** Describes a fault, using `names` for the servers. */
export function describeFault(fault: Fault, names: readonly string[]): string {
  const side = (servers: readonly number[]) => servers.map((server) => names[server]).join("+");
  switch (fault.kind) {
    case "kill":
    case "pause":
      return `${fault.kind} ${names[fault.server]}`;
    case "power_cut":
      return "power cut";
    case "partition":
      return `partition ${side(fault.sides[0])} | ${side(fault.sides[1])}`;
    case "one_way":
      return `one way ${side(fault.sides[0])} ⇥ ${side(fault.sides[1])}`;
    case "loss":
      return `${fault.percent} % loss`;
  }
}
