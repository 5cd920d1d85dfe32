import assert from "node:assert/strict";
import type { Container } from "../drivers/mod.ts";
import { ALWAYS_OPEN } from "./schedule.ts";
import { type Facts, LABELS, nextStep } from "./next_step.ts";
import type { ObservedState } from "./space.ts";

const HOUR_MS = 3_600_000;
const NOW_MS = 1_000 * HOUR_MS;

function containerThat(state: Container["state"], exitCode = 0): Container {
  return { id: "c1", name: "ana-web", labels: { [LABELS.request]: "r1" }, state, exitCode };
}
const ON = containerThat("running"), OFF = containerThat("stopped", 143);
const OPEN = { isOpen: true, sinceMs: NOW_MS - HOUR_MS, untilMs: NOW_MS + 8 * HOUR_MS };
const CLOSED = { isOpen: false, sinceMs: NOW_MS - HOUR_MS, untilMs: NOW_MS + 15 * HOUR_MS };

/** A space that somebody started two hours ago, and that runs. */
function factsWith(
  { state = {}, ...changes }: Partial<Omit<Facts, "state">> & { state?: Partial<ObservedState> },
): Facts {
  return {
    wanted: { run: true, request: "r1", restart: false, renew: false },
    state: {
      server: "s1",
      request: "r1",
      phase: "running",
      reason: "",
      since_ms: NOW_MS - 2 * HOUR_MS,
      engine: "docker",
      container_id: "c1",
      made_from: "",
      template_id: "",
      has_started: true,
      health: "unknown",
      update_failed: "",
      ...state,
    },
    containers: [ON],
    barred: "",
    hours: ALWAYS_OPEN,
    startsByItself: () => false,
    uptimeMsMax: Infinity,
    quickEnds: 0,
    health: { kind: "unknown", reason: "" },
    restartsIll: false,
    nowMs: NOW_MS,
    ...changes,
  };
}

const REST = { kind: "rest", untilMs: Infinity };
const ILL = { kind: "ill", reason: "no answer" } as const;
const RENEW = { run: true, request: "r2", restart: true, renew: true };
const STOPPED = { phase: "stopped" } as const;

const CASES: ReadonlyArray<readonly [what: string, facts: Parameters<typeof factsWith>[0], step: object]> = [
  ["leaves a space that runs alone", {}, REST],
  ["looks again when the hours end", { hours: OPEN }, { kind: "rest", untilMs: OPEN.untilMs }],
  ["stops when the hours are over", { hours: CLOSED }, {
    kind: "report",
    phase: "stopping",
    reason: "Its hours are over.",
  }],
  ["looks again when the longest time is over", { uptimeMsMax: 3 * HOUR_MS }, {
    kind: "rest",
    untilMs: NOW_MS + HOUR_MS,
  }],
  [
    "stops after the longest time",
    { uptimeMsMax: 2 * HOUR_MS },
    { kind: "report", phase: "stopping", reason: "It ran for its longest time." },
  ],
  [
    "does not start outside of the hours",
    {
      state: STOPPED,
      wanted: { run: true, request: "r2", restart: false, renew: false },
      containers: [OFF],
      hours: CLOSED,
    },
    { kind: "report", phase: "stopped", reason: "It is outside of its hours." },
  ],
  [
    "starts by itself when the hours begin",
    { state: STOPPED, containers: [OFF], hours: OPEN, startsByItself: () => true },
    { kind: "report", phase: "starting" },
  ],
  [
    "does not start by itself what was stopped within the hours",
    {
      state: { ...STOPPED, since_ms: NOW_MS - HOUR_MS / 2 },
      containers: [OFF],
      hours: OPEN,
      startsByItself: () => true,
    },
    REST,
  ],
  [
    "waits for the hours to begin",
    { state: STOPPED, containers: [OFF], hours: CLOSED, startsByItself: () => true },
    { kind: "rest", untilMs: CLOSED.untilMs },
  ],
  ["tells that a space is ill", { health: ILL }, { kind: "report", phase: "running", reason: "no answer" }],
  [
    "restarts an ill space if its template says so",
    { health: ILL, restartsIll: true },
    { kind: "report", phase: "restarting", reason: "no answer" },
  ],
  [
    "lets the old container run until the new one can be made",
    { wanted: RENEW, state: { request: "r2", phase: "starting" } },
    { kind: "make", replaced: ON },
  ],
  ["replaces the old container", { wanted: RENEW, state: { request: "r2", phase: "starting" }, containers: [OFF] }, {
    kind: "make",
    replaced: OFF,
  }],
  ["starts again what ended by itself", { containers: [OFF] }, {
    kind: "report",
    phase: "starting",
    reason: "Its container ended by itself with code 143.",
  }],
  ["gives up what ends again and again", { containers: [OFF], quickEnds: 3 }, {
    kind: "report",
    phase: "failed",
    reason: "Its container ended by itself with code 143, 3 times soon after its start.",
  }],
  ["says what a template lacks whose container has nothing to do", {
    containers: [{ ...OFF, exitCode: 0 }],
    quickEnds: 3,
  }, {
    kind: "report",
    phase: "failed",
    reason: "Its container ended by itself with code 0, 3 times soon after its start. " +
      "Its template needs a command that goes on.",
  }],
  ["ends a removal that was broken off", {
    state: { phase: "starting" },
    containers: [ON, containerThat("removing")],
  }, { kind: "remove", container: containerThat("removing") }],
  ["waits for a container that somebody stops", { containers: [containerThat("stopping")] }, {
    kind: "stop",
    container: containerThat("stopping"),
  }],
];

for (const [what, facts, expected] of CASES) {
  Deno.test(`nextStep() ${what}`, () => assert.deepEqual(nextStep(factsWith(facts)), expected));
}
