/** Checks that a user may read a prebuild's repository, before any of its files reach that user's space. */
import { isDeepStrictEqual } from "node:util";
import { type Clock, printable, shellScript } from "../../base/mod.ts";
import type { Space } from "../../model/spaces/mod.ts";
import { runScript, type StartCommand } from "../drivers/mod.ts";
import { type GitFilesDeps, gitFilesOf, INSTALL_GIT_FILES } from "../provisioning/mod.ts";
import type { SpaceJob } from "./inputs.ts";
import checkAccessScript from "./scripts/check_access.sh" with { type: "text" };

/** Checks access to remotes; see the script for its arguments. */
export const CHECK_ACCESS = shellScript(checkAccessScript);
/** A Git server that does not respond delays the space's start by this much. Further remotes add to it. */
const TIMEOUT_MS = 30_000, REMOTE_TIMEOUT_MS = 2_000;

/** A user's space, and the prebuild that it would get. */
export interface AccessRequest {
  readonly space: Space;
  readonly spaceJob: SpaceJob;
  readonly prebuildJob: SpaceJob;
  /** The URLs of the repository and its submodules. */
  readonly remotes: readonly string[];
  readonly signal: AbortSignal;
}

/**
 * Runs `git ls-remote` for each remote with the Git credentials of the space's owner, and throws unless all succeed.
 *
 * The check runs in a worker without volumes, because a user can enter a space during its setup and could forge the
 * result there. The worker gets only the variables and host paths that both jobs have. The user's own could redirect
 * Git, and the builder's own could hold the builder's credentials.
 */
export async function assertCanRead(deps: GitFilesDeps & { clock: Clock }, request: AccessRequest): Promise<void> {
  const { space, spaceJob, prebuildJob: { driver, workload }, remotes, signal } = request;
  const built = workload.job.container, own = spaceJob.workload.job.container;
  const container = {
    ...built,
    environment: built.environment.filter((entry) => own.environment.includes(entry)),
    mounts: built.mounts.filter((mount) => own.mounts.some((other) => isDeepStrictEqual(mount, other))),
  };
  // In a user's private network, a space named "git" answers for the host "git". The user cannot do that in the builder's.
  const networkOwners = new Set([space.user_id, ...remotes.some(hasShortHostname) ? [workload.userId] : []]);
  for (const userId of networkOwners) {
    await using worker = await driver.volumes.startWorker({
      purpose: "access",
      access: "read",
      online: true,
      volumes: {},
      workload: {
        ...workload,
        spaceId: space.space_id,
        userId,
        egress: spaceJob.workload.egress,
        job: { ...workload.job, container },
      },
      signal,
    });
    const start: StartCommand = (command) => driver.exec(worker.instance, command);
    const { exitCode, stdout, stderr } = await runScript(start, CHECK_ACCESS, {
      operation: "check access to the repository",
      args: [INSTALL_GIT_FILES, built.runner?.caCertificates ?? "", ...remotes],
      input: [new TextEncoder().encode(gitFilesOf(deps, space).secrets)],
      timeoutMs: TIMEOUT_MS + remotes.length * REMOTE_TIMEOUT_MS,
      clock: deps.clock,
      signal,
    });
    if (exitCode === 0 && stdout.toString().trim() === `readable ${remotes.length}`) continue;
    throw new Error(printable(stderr.replace(/\s+/g, " ")) || `The access check failed with exit code ${exitCode}`);
  }
}

/** Checks whether a Git URL, such as `ssh://git@server/shop.git` or `server:shop.git`, has a host without a domain. */
function hasShortHostname(url: string): boolean {
  return /^(?:[\w+.-]+:\/\/)?(?:[^@/]*@)?[\w-]+\.?(?::(?!\/\/)|\/)/.test(url);
}
