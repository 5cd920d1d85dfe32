import { DriverError } from "../driver.ts";
import type { ApiClient } from "../scheduler/api_client.ts";
import type { JobSpec } from "./job.ts";
import { type Placement, placementFailure } from "./job_status.ts";

interface NodeStub {
  readonly ID: string;
  readonly Status: string;
  readonly SchedulingEligibility: string;
}

/**
 * Chooses the node for a job's first host volume: the least loaded one on which Nomad could place the job. Left to
 * itself, Nomad puts all volumes on one node, and the jobs follow them.
 *
 * @throws {DriverError} with Nomad's reason if the job fits nowhere
 */
export async function chooseNode(
  api: ApiClient,
  job: JobSpec,
  { missingVolumes, load }: { readonly missingVolumes: readonly string[]; readonly load: (nodeId: string) => number },
): Promise<string> {
  const dryRunJob = withoutVolumes(job, missingVolumes);
  const failureOn = async (nodeIds: readonly string[]) => {
    const constraint = {
      LTarget: "${node.unique.id}",
      Operand: "set_contains_any",
      RTarget: nodeIds.join(",") || "none",
    };
    const body = { Job: { ...dryRunJob, Constraints: [...job.Constraints ?? [], constraint] } };
    const query = job.Namespace ? { namespace: job.Namespace } : {};
    return placementFailure(
      await api.json<Placement>({ operation: "plan the job", method: "PUT", path: `/job/${job.ID}/plan`, query, body }),
    );
  };
  let candidates = (await api.json<NodeStub[]>({ operation: "list nodes", path: "/nodes" }))
    .filter((node) => node.Status === "ready" && node.SchedulingEligibility === "eligible")
    .map(({ ID }) => ID).sort((a, b) => load(a) - load(b));
  const failure = await failureOn(candidates);
  if (failure !== undefined) throw new DriverError("rejected", `Nomad cannot place the space: ${failure}`);
  // A plan does not name its node, so find the first feasible one by bisection.
  while (candidates.length > 1) {
    const firstHalf = candidates.slice(0, candidates.length >> 1);
    candidates = await failureOn(firstHalf) === undefined ? firstHalf : candidates.slice(firstHalf.length);
  }
  return candidates[0];
}

function withoutVolumes(job: JobSpec, names: readonly string[]): JobSpec {
  const TaskGroups = (job.TaskGroups ?? []).slice(0, 1).map((group) => ({
    ...group,
    Volumes: Object.fromEntries(
      Object.entries(group.Volumes ?? {}).filter(([, { Source }]) => !names.includes(Source)),
    ),
    Tasks: (group.Tasks ?? []).map((task) => ({ ...task, VolumeMounts: null })),
  }));
  return { ...job, TaskGroups };
}
