import { type Random, seededRandom } from "../../src/base/mod.ts";
import { FAULT_KINDS, type FaultKind } from "./faults.ts";
import { LATECOMERS_MAX } from "./latecomers.ts";
import type { LinkCondition } from "./network_conditions.ts";

/** The parameters that a seed determines before the run. */
export interface Scenario {
  readonly nodes: number;
  /** Servers that join while there are faults. */
  readonly latecomers: number;
  readonly websocket: boolean;
  /** Servers use both transports. */
  readonly mixed: boolean;
  readonly baseline: LinkCondition;
  readonly faults: readonly FaultKind[];
  /** Mean time between two faults, and between two writes, in milliseconds. */
  readonly faultGapMs: number;
  readonly writeGapMs: number;
  /** Whether faults wait until all servers have joined. */
  readonly settled: boolean;
  /** Length of the fault phase. */
  readonly durationMs: number;
}

const NODES_MIN = 2;
const NODES_MAX = 8;
const LOSSES = [0, 0, 0, 0.01, 0.05, 0.2, 0.3];
const DUPLICATES = [0, 0, 0.02, 0.2];
/** Maximum one-way delay of a healthy link, as between antipodes. */
const DELAY_MS_MAX = 150;

/** A scenario and the random generators for its run. */
export interface Drawn {
  readonly scenario: Scenario;
  readonly random: Random;
  /** A separate generator for late joins, so that older seeds still reproduce. */
  readonly lateRandom: Random;
}

/** Derives a scenario from `seed`. `nodes`, `latecomers` and `minutes` override the drawn values. */
export function drawScenario(
  seed: number,
  { nodes, latecomers, minutes = 2 }: { nodes?: number; latecomers?: number; minutes?: number } = {},
): Drawn {
  const random = seededRandom(seed ^ 0x5eed);
  const lateRandom = seededRandom(seed ^ 0x1a7e);
  const drawnLatecomers = Math.max(0, lateRandom.below(2 * LATECOMERS_MAX + 1) - LATECOMERS_MAX);
  const pick = <T>(items: readonly T[]): T => items[random.below(items.length)];
  const drawnNodes = NODES_MIN + random.below(NODES_MAX - NODES_MIN + 1);
  // Half of the clusters have low latency, because only perfect links reveal false deaths.
  const delayMs = random.below(2) === 0 ? 10 : 1 + random.below(DELAY_MS_MAX);
  const settled = random.below(3) > 0;
  const share = random.float();
  const scenario: Scenario = {
    nodes: nodes ?? drawnNodes,
    latecomers: latecomers ?? drawnLatecomers,
    websocket: random.below(4) === 0,
    mixed: seed % 4 === 0,
    baseline: {
      loss: pick(LOSSES),
      delayMs,
      jitterMs: random.below(2) === 0 ? 0 : random.float() * delayMs,
      duplicates: pick(DUPLICATES),
    },
    // A server can move only after it has joined.
    faults: FAULT_KINDS.filter((kind) => random.float() < share && (settled || kind !== "move")),
    faultGapMs: 1_000 + random.below(15_000),
    writeGapMs: 100 + random.below(3_000),
    settled,
    durationMs: minutes * 60_000,
  };
  return { scenario, random, lateRandom };
}
