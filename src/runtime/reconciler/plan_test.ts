import assert from "node:assert/strict";
import type { Instance } from "../drivers/mod.ts";
import { ALWAYS_OPEN } from "../../model/spaces/schedule.ts";
import { planStep, type Snapshot } from "./plan.ts";
import type { ObservedState } from "../../model/spaces/space.ts";

const HOUR_MS = 3_600_000;
const NOW_MS = 1_000 * HOUR_MS;

function instanceIn(state: Instance["state"], exitCode = 0): Instance {
  return { id: "c1", spaceId: "web", requestId: "r1", specHash: "", templateId: "", state, exitCode };
}
const ON = instanceIn("running"), OFF = instanceIn("stopped", 143);
const OPEN = { isOpen: true, sinceMs: NOW_MS - HOUR_MS, untilMs: NOW_MS + 8 * HOUR_MS };
const CLOSED = { isOpen: false, sinceMs: NOW_MS - HOUR_MS, untilMs: NOW_MS + 15 * HOUR_MS };

/** Builds the snapshot of a space that has been running for two hours. */
function snapshotWith(
  { state = {}, ...changes }: Partial<Omit<Snapshot, "state">> & { state?: Partial<ObservedState> },
): Snapshot {
  return {
    desired: { run: true, request: "r1", restart: false, renew: false },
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
    instances: [ON],
    blocked: undefined,
    transferred: undefined,
    keepsRootFilesystem: true,
    isLaunching: false,
    schedule: ALWAYS_OPEN,
    canAutoStart: () => false,
    maxUptimeMs: Infinity,
    crashes: 0,
    health: { kind: "unknown", reason: "" },
    restartsUnhealthy: false,
    nowMs: NOW_MS,
    ...changes,
  };
}

const CONVERGED = { kind: "converged", untilMs: Infinity };
const UNHEALTHY = { kind: "unhealthy", reason: "no response" } as const;
const RENEW = { run: true, request: "r2", restart: true, renew: true };
const STOPPED = { phase: "stopped" } as const;

const CASES: ReadonlyArray<readonly [description: string, snapshot: Parameters<typeof snapshotWith>[0], step: object]> =
  [
    ["leaves a running space alone", {}, CONVERGED],
    ["wakes up when the schedule closes", { schedule: OPEN }, { kind: "converged", untilMs: OPEN.untilMs }],
    ["stops a space when the schedule has closed", { schedule: CLOSED }, {
      kind: "report",
      phase: "stopping",
      reason: "Stopped by the template's schedule.",
    }],
    ["wakes up at the maximum uptime", { maxUptimeMs: 3 * HOUR_MS }, {
      kind: "converged",
      untilMs: NOW_MS + HOUR_MS,
    }],
    [
      "stops a space at the maximum uptime",
      { maxUptimeMs: 2 * HOUR_MS },
      { kind: "report", phase: "stopping", reason: "Stopped after reaching the template's maximum uptime (2 hours)." },
    ],
    [
      "rejects a start outside the schedule",
      {
        state: STOPPED,
        desired: { run: true, request: "r2", restart: false, renew: false },
        instances: [OFF],
        schedule: CLOSED,
      },
      { kind: "report", phase: "stopped", reason: "The template's schedule does not allow a start now." },
    ],
    [
      "starts a space automatically when the schedule opens",
      { state: STOPPED, instances: [OFF], schedule: OPEN, canAutoStart: () => true },
      { kind: "auto_start" },
    ],
    [
      "does not auto-start a space that was stopped in the current window",
      {
        state: { ...STOPPED, since_ms: NOW_MS - HOUR_MS / 2 },
        instances: [OFF],
        schedule: OPEN,
        canAutoStart: () => true,
      },
      CONVERGED,
    ],
    [
      "waits for the schedule to open",
      { state: STOPPED, instances: [OFF], schedule: CLOSED, canAutoStart: () => true },
      { kind: "converged", untilMs: CLOSED.untilMs },
    ],
    ["shows why the runtime keeps an instance pending", {
      state: { phase: "starting" },
      instances: [{ ...ON, state: "pending", reason: "no capacity" }],
    }, { kind: "report", phase: "starting", reason: "no capacity" }],
    ["does not replace an instance whose node is unreachable", { instances: [{ ...ON, state: "unknown" }] }, CONVERGED],
    ["removes a stopped instance that cannot be restarted", {
      state: { phase: "starting" },
      instances: [OFF],
      keepsRootFilesystem: false,
    }, { kind: "remove", instance: OFF }],
    ["reports an instance that exited before it was seen running", {
      state: { phase: "starting" },
      instances: [{ ...OFF, reason: "evicted" }],
      keepsRootFilesystem: false,
      isLaunching: true,
    }, { kind: "report", phase: "starting", reason: "The container exited with code 143: evicted." }],
    [
      "removes the previous owner's container after a transfer",
      { state: STOPPED, instances: [OFF], transferred: OFF },
      {
        kind: "remove",
        instance: OFF,
      },
    ],
    ["reports an unhealthy space", { health: UNHEALTHY }, { kind: "report", phase: "running", reason: "no response" }],
    [
      "restarts an unhealthy space if the template enables that",
      { health: UNHEALTHY, restartsUnhealthy: true },
      { kind: "report", phase: "restarting", reason: "no response" },
    ],
    [
      "keeps the old container running while an update is prepared",
      { desired: RENEW, state: { request: "r2", phase: "starting" } },
      { kind: "create", replaces: ON },
    ],
    ["replaces the old container", { desired: RENEW, state: { request: "r2", phase: "starting" }, instances: [OFF] }, {
      kind: "create",
      replaces: OFF,
    }],
    ["restarts a container that exited", { instances: [OFF] }, {
      kind: "report",
      phase: "starting",
      reason: "The container exited with code 143.",
    }],
    ["fails a crash loop", { instances: [OFF], crashes: 3 }, {
      kind: "report",
      phase: "failed",
      reason: "The container exited with code 143, 3 times shortly after starting.",
    }],
    ["explains a command that keeps exiting with code 0", {
      instances: [{ ...OFF, exitCode: 0 }],
      crashes: 3,
    }, {
      kind: "report",
      phase: "failed",
      reason: "The container exited with code 0, 3 times shortly after starting. " +
        "The template needs a long-running command, such as sleep infinity.",
    }],
    ["completes an interrupted removal", {
      state: { phase: "starting" },
      instances: [ON, instanceIn("removing")],
    }, { kind: "remove", instance: instanceIn("removing") }],
    ["waits for a container that is stopping", { instances: [instanceIn("stopping")] }, {
      kind: "stop",
      instance: instanceIn("stopping"),
    }],
  ];

for (const [description, snapshot, expected] of CASES) {
  Deno.test(`planStep() ${description}`, () => assert.deepEqual(planStep(snapshotWith(snapshot)), expected));
}
