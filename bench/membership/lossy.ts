/** Simulates clusters under constant packet loss, with one worker thread per core. */
/// <reference lib="deno.worker" />
import { callWorker, HEALTHY_LINK } from "../../tests/simulation/mod.ts";
import { formedCluster, SEED } from "./formed.ts";

/** The parameters of one run. */
export interface LossyPlan {
  readonly servers: number;
  /** Share of packets lost. */
  readonly loss: number;
  /** Virtual seconds. */
  readonly seconds: number;
  /** False blocks streams, so that they cannot mask packet loss. */
  readonly streams: boolean;
  readonly seed: number;
}

/** The result of a run under loss. */
export interface Lossy {
  readonly probes: number;
  readonly failed: number;
  readonly deaths: number;
}

/** Runs several seeds in parallel, dividing the duration among them. */
export async function underLoss(
  plan: Omit<LossyPlan, "seed">,
): Promise<Lossy & { readonly seeds: string }> {
  const jobs = navigator.hardwareConcurrency;
  const parts = await Promise.all(
    Array.from({ length: jobs }, (_, job) => inWorker({ ...plan, seconds: plan.seconds / jobs, seed: SEED + job })),
  );
  const sum = (of: (part: Lossy) => number) => parts.reduce((total, part) => total + of(part), 0);
  return {
    probes: sum(({ probes }) => probes),
    failed: sum(({ failed }) => failed),
    deaths: sum(({ deaths }) => deaths),
    seeds: jobs === 1 ? `seed ${SEED}` : `seeds ${SEED} to ${SEED + jobs - 1}`,
  };
}

async function inWorker(plan: LossyPlan): Promise<Lossy> {
  const worker = new Worker(import.meta.url, { type: "module" });
  try {
    return await callWorker<Lossy>(worker, plan, "A cluster under loss");
  } finally {
    worker.terminate();
  }
}

async function run({ servers, loss, seconds, streams, seed }: LossyPlan): Promise<Lossy> {
  const simulation = await formedCluster(servers, seed);
  let failed = 0, deaths = 0;
  simulation.log.onLine(({ message, fields }) => {
    if (message === "Probe failed") failed++;
    if (message === "Member changed state" && fields.state === "dead") deaths++;
  });
  simulation.conditions.setBaseline({ ...HEALTHY_LINK, loss });
  simulation.conditions.streamsBlocked = !streams;
  await simulation.clock.run(seconds * 1_000);
  return { probes: Math.round(servers * seconds), failed, deaths }; // One probe each second.
}

if (typeof WorkerGlobalScope !== "undefined" && self instanceof WorkerGlobalScope) {
  self.onmessage = async ({ data }: MessageEvent<LossyPlan>) => self.postMessage(await run(data));
}
