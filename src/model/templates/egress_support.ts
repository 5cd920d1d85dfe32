/** What a job and its runtime need in order to be held to an egress policy. */
import type { Job, JobContainer } from "./container_spec.ts";
import type { EgressPolicy } from "./egress.ts";

/** Each of these lets root enter or reconfigure the host's network. */
const ESCAPING_CAPABILITIES = ["ALL", "CAP_SYS_ADMIN", "CAP_SYS_MODULE"];

/** Lists the job's settings that would bypass a restriction, such as `privileged` or `pid: host in service "db"`. */
export function egressBypasses(job: Job): string[] {
  return inEachContainer(job, ({ privileged, network, pid, capAdd }) => [
    privileged && "privileged",
    network !== "" && "network",
    pid !== undefined && `pid: ${pid}`,
    ...capAdd.map((name) => ESCAPING_CAPABILITIES.includes(name) && `cap_add: ${name.replace("CAP_", "")}`),
  ]);
}

/** Lists the job's settings that can bypass a restriction, depending on what they expose. `ownPaths` are knot's own. */
export function egressRisks(job: Job, ownPaths: readonly string[]): string[] {
  return inEachContainer(job, ({ mounts, devices }) => [
    mounts.some(({ source }) => /^[/.~]/.test(source) && !ownPaths.includes(source)) && "volumes with a host path",
    devices.length > 0 && "devices",
  ]);
}

/**
 * Explains why a platform or driver cannot enforce a policy, or returns undefined if it can.
 *
 * @param options `isHcl` is set for a job in Nomad's own format, which knot does not parse
 */
export function whyUnenforceable(
  platform: string | undefined,
  policy: EgressPolicy,
  { isHcl }: { readonly isHcl: boolean },
): string | undefined {
  if (policy === "open") return undefined;
  if (platform === "kubernetes") return "Kubernetes cannot restrict outbound access. Use Docker or Podman";
  if (platform !== "nomad" || (policy === "none" && !isHcl)) return undefined;
  return 'Nomad can only enforce "none", and only for a job in the container format. Use Docker or Podman';
}

function inEachContainer(job: Job, find: (container: JobContainer) => Array<string | false>): string[] {
  const found = (container: JobContainer) => find(container).filter((setting) => setting !== false);
  const inServices = job.services?.flatMap(({ name, container }) =>
    found(container).map((setting) => `${setting} in service "${name}"`)
  );
  return [...found(job.container), ...inServices ?? []];
}
