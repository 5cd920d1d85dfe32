import type { Container } from "../../../src/runtime/drivers/mod.ts";
import { scheduleAt } from "../../../src/model/spaces/schedule.ts";
import { type Space, spaceOf } from "../../../src/model/spaces/space.ts";
import { LONG_RUNNING, TEMPLATES } from "./templates.ts";
import type { World } from "./world.ts";

/** Lists the violated invariants. Only meaningful once faults have ended and the spaces had time to converge. */
export async function violations(world: World): Promise<string[]> {
  const placed: Array<Container & { readonly nodeId: string }> = [];
  for (const { engines, foreign, nodeId } of world.hosts) {
    for (const engine of engines) {
      const containers = engine.containers({});
      await world.pass(3_000);
      placed.push(
        ...(await containers).filter(({ id }) => !foreign.has(`${engine.name} ${id}`)).map((found) => ({
          ...found,
          nodeId,
        })),
      );
    }
  }
  const [{ disk }, other] = world.hosts;
  const spaces = disk.list("space").map((record) => spaceOf(disk, record));
  const problems = [
    ...world.hosts.flatMap(({ destructiveCalls }) => destructiveCalls),
    ...world.scripts.violations,
    ...world.unfinishedSetups().map((id) => `the setup of ${id} has not ended`),
  ];
  if (other.disk.list("space").map(({ version }) => version).join() !== spaces.map(({ version }) => version).join()) {
    problems.push("the servers do not have the same spaces");
  }
  for (const space of spaces) {
    const own = placed.filter(({ labels }) => labels["knot.space"] === space.space_id);
    const host = world.hosts.find(({ nodeId }) => nodeId === space.node_id);
    if (host === undefined && own.length === 0) continue; // Hosted by the server that is not simulated.
    const nowMs = host?.wallMs ?? 0;
    problems.push(
      ...problemsOf(space, own, nowMs).map((problem) => `${space.template_id} ${space.space_id}: ${problem}`),
    );
  }
  for (const { name, labels } of placed) {
    if (!spaces.some(({ space_id }) => space_id === labels["knot.space"])) problems.push(`${name} is left over`);
  }
  return problems;
}

function problemsOf(
  { wanted, state, node_id, template_id }: Space,
  containers: ReadonlyArray<Container & { nodeId: string }>,
  nowMs: number,
): string[] {
  const { schedule } = TEMPLATES[template_id];
  const isOpen = schedule === undefined || scheduleAt(schedule, { nowMs, timezone: "UTC" }).isOpen;
  const running = containers.filter((container) => container.state === "running");
  const phase = state?.phase ?? "stopped";
  const rules: Array<[holds: boolean, problem: string]> = [
    [containers.length <= 1, `has ${containers.length} containers`],
    [containers.every(({ nodeId }) => nodeId === node_id), "has a container on another server"],
    [(state?.request ?? "") === wanted.request, "its last request was not accepted"],
    [wanted.request === "" || state?.server === node_id, "another server wrote its state"],
    [["running", "stopped", "failed"].includes(phase), `is stuck in phase ${phase}`],
    [running.length === (phase === "running" ? 1 : 0), `is ${phase}, and ${running.length} run`],
    [wanted.run || phase === "stopped" || schedule !== undefined, `is ${phase}, and should not run`],
    [isOpen || phase !== "running", "runs outside its schedule"],
    [!wanted.run || phase === "running" || state?.reason !== "", `is ${phase} without a reason`],
  ];
  return rules.filter(([holds]) => !holds).map(([, problem]) => problem);
}

/** Describes the spaces that have not stopped. */
export function running(world: World): string[] {
  const [{ disk }] = world.hosts;
  return disk.list("space").map((record) => spaceOf(disk, record))
    .filter(({ node_id }) => world.hosts.some(({ nodeId }) => nodeId === node_id))
    .filter(({ state }) => state !== undefined && !["stopped", "failed"].includes(state.phase))
    .map(({ space_id, state }) => `${space_id} is ${state?.phase}`);
}

/** Describes the spaces that could run but do not. */
export function idle(world: World): string[] {
  const [{ disk }] = world.hosts;
  const isSimulated = ({ node_id }: Space) => world.hosts.some(({ nodeId }) => nodeId === node_id);
  return disk.list("space").map((record) => spaceOf(disk, record)).filter(isSimulated)
    .filter(({ template_id, state }) => LONG_RUNNING.includes(template_id) && state?.phase !== "running")
    .map(({ space_id, template_id, state }) =>
      `${template_id} ${space_id}: is ${state?.phase} after a start request: ${state?.reason}`
    );
}
