import type { Container } from "../drivers/mod.ts";
import type { Hours } from "./schedule.ts";
import type { DesiredState, Health, ObservedState, Phase } from "./space.ts";

/** Labels by which a server knows its containers and volumes again. */
export const LABELS = {
  space: "knot.space",
  server: "knot.server",
  /** The click for which a container was made. */
  request: "knot.request",
  /** What it was made from, see `Builder.madeFrom`. */
  madeFrom: "knot.made-from",
  template: "knot.template",
  /** Where its volumes are in it, as JSON. */
  folders: "knot.folders",
  /** Their names in the engine, as JSON. */
  volumes: "knot.volumes",
} as const;

/** A container that ends by itself within this time of its start is not well. */
export const QUICK_END_MS = 60_000;
/** A container that ends by itself so often, soon after its start each time, is given up. */
const QUICK_ENDS_MAX = 3;

/** All that decides what happens next to one space. */
export interface Facts<C extends Container = Container> {
  readonly wanted: DesiredState;
  /** As this server last said it; undefined for a space that is new here. */
  readonly state: ObservedState | undefined;
  /** Those of this space that this server may touch. */
  readonly containers: readonly C[];
  /** For people: why it must not run at all; else "". */
  readonly barred: string;
  readonly hours: Hours;
  /** Whether it may start by itself when its hours begin. */
  readonly startsByItself: () => boolean;
  /** Longest run, in ms; Infinity for no end. */
  readonly uptimeMsMax: number;
  /** How often in a row the container ended by itself soon after its start. */
  readonly quickEnds: number;
  readonly health: Health;
  /** Its template has it restarted when it is ill. */
  readonly restartsIll: boolean;
  readonly nowMs: number;
}

/** The next thing to do. Each is carried out as a whole, and everything is looked at anew after it. */
export type Step<C extends Container = Container> =
  /** All is as it should be, until something changes or this moment. */
  | { readonly kind: "rest"; readonly untilMs: number }
  /** Tell people what is. */
  | { readonly kind: "report"; readonly phase: Phase; readonly reason?: string }
  /** Give an update up, and go on with the container that it was to replace. */
  | { readonly kind: "go_back"; readonly reason: string }
  /** Make the container, in place of the given one, which may run until then. */
  | { readonly kind: "make"; readonly replaced?: C }
  | { readonly kind: "start" | "stop" | "remove"; readonly container: C };

/**
 * Brings what is closer to what should be, from any state: after a crash at any moment, and whatever somebody did to the container by hand.
 * Pure. Where a request is done with (`stopped`, `failed`, `running`), only a new request, the clock or the container itself bring new steps.
 */
export function nextStep<C extends Container>(facts: Facts<C>): Step<C> {
  const { wanted, state } = facts;
  const removing = facts.containers.find(({ state }) => state === "removing");
  if (removing !== undefined) return { kind: "remove", container: removing }; // The engine may have died meanwhile.
  const [container, ...others] = byWorth(facts);
  const [surplus] = isOnTrial(facts, container) ? others.slice(1) : others;
  if (surplus !== undefined) return { kind: "remove", container: surplus };
  if (container?.state === "stopping") return { kind: "stop", container }; // Whoever stops it: what follows needs its end.
  const isOn = container?.state === "running";
  if (wanted.request !== (state?.request ?? "")) return answer(facts, { isOn });
  switch (state?.phase) {
    case "starting":
      if (container === undefined) return { kind: "make" };
      if (isUpdating(facts) && !isNew(facts, container)) return { kind: "make", replaced: container };
      return isOn ? { kind: "report", phase: "running" } : { kind: "start", container };
    case "running":
      return isOn ? whileRunning(facts, state) : ended(facts, container, others);
    case "restarting":
      return isOn ? { kind: "stop", container } : { kind: "report", phase: "starting", reason: state.reason };
    case "stopping":
      return isOn ? { kind: "stop", container } : { kind: "report", phase: "stopped", reason: state.reason };
    default: // Stopped, failed, or never started.
      if (isOn) return { kind: "stop", container };
      if (container?.state === "created") return { kind: "remove", container }; // It never ran: nothing is lost.
      return byItself(facts);
  }
}

/** The first step of a new request. */
function answer({ wanted, barred, hours }: Facts, { isOn }: { isOn: boolean }): Step<never> {
  const reason = !wanted.run ? "" : barred || (hours.isOpen ? "" : "It is outside of its hours.");
  if (!wanted.run || reason !== "") return { kind: "report", phase: isOn ? "stopping" : "stopped", reason };
  return { kind: "report", phase: isOn && wanted.restart && !wanted.renew ? "restarting" : "starting" };
}

/** Runs as it should, unless its owner is gone, or the clock or its health say otherwise. */
function whileRunning(
  { barred, hours, uptimeMsMax, health, restartsIll, nowMs }: Facts,
  state: ObservedState,
): Step<never> {
  const endsAtMs = state.since_ms + uptimeMsMax;
  if (barred !== "") return { kind: "report", phase: "stopping", reason: barred };
  if (!hours.isOpen) return { kind: "report", phase: "stopping", reason: "Its hours are over." };
  if (nowMs >= endsAtMs) return { kind: "report", phase: "stopping", reason: "It ran for its longest time." };
  if (health.kind === "ill" && restartsIll) return { kind: "report", phase: "restarting", reason: health.reason };
  if (health.kind !== state.health) return { kind: "report", phase: "running", reason: health.reason };
  return { kind: "rest", untilMs: Math.min(endsAtMs, hours.untilMs) };
}

/** A container that should run, and does not. */
function ended(
  { quickEnds }: Facts,
  container: Container | undefined,
  others: readonly Container[],
): Step<never> {
  if (container === undefined) {
    return { kind: "report", phase: "starting", reason: "Its container was removed by hand, and is made again." };
  }
  const how = `ended by itself with code ${container.exitCode}`;
  if (quickEnds < QUICK_ENDS_MAX) return { kind: "report", phase: "starting", reason: `Its container ${how}.` };
  const advice = container.exitCode === 0 ? " Its template needs a command that goes on." : "";
  const reason = `Its container ${how}, ${quickEnds} times soon after its start.${advice}`;
  return others.length > 0 ? { kind: "go_back", reason } : { kind: "report", phase: "failed", reason };
}

/** A stopped space starts when its hours begin, if its template says so and somebody has started it before. */
function byItself({ startsByItself, hours, state }: Facts): Step<never> {
  if (!hours.isOpen) return { kind: "rest", untilMs: hours.untilMs };
  const isDue = state !== undefined && state.request !== "" && state.since_ms < hours.sinceMs;
  return isDue && startsByItself() ? { kind: "report", phase: "starting" } : { kind: "rest", untilMs: Infinity };
}

/** The container that counts, then those that may go: one that runs counts, else one that ran. While an update is tried, the new one does. */
export function byWorth<C extends Container>(facts: Facts<C>): C[] {
  const worth = (container: C) =>
    isUpdating(facts) && isNew(facts, container)
      ? 0
      : 1 + ["running", "stopping", "stopped", "created", "removing"].indexOf(container.state);
  return facts.containers.toSorted((a, b) =>
    worth(a) - worth(b) || Number(isNew(facts, a)) - Number(isNew(facts, b)) || (a.id < b.id ? -1 : 1)
  );
}

/** It was made for the last click that was answered. */
function isNew({ state }: Facts, { labels }: Container): boolean {
  return labels[LABELS.request] === state?.request;
}

function isUpdating({ wanted, state }: Facts): boolean {
  return wanted.renew && wanted.request === state?.request && state.update_failed === "" &&
    ["starting", "running", "restarting"].includes(state.phase);
}

/** What an update replaces stays until the new container has run for a while. */
function isOnTrial(facts: Facts, container: Container | undefined): boolean {
  if (container === undefined || !isUpdating(facts) || !isNew(facts, container)) return false;
  const { state, nowMs } = facts;
  const hasLasted = Math.abs(nowMs - state!.since_ms) >= QUICK_END_MS;
  return container.state !== "running" || state!.phase !== "running" || !hasLasted;
}
