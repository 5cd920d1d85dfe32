/** The step between a build's setup and its stop. */
import { shellScript } from "../../base/mod.ts";
import type { Prebuild, PrebuildState } from "../../model/spaces/mod.ts";
import type { LocalSpaces } from "../connect/mod.ts";
import { scriptOutput } from "../drivers/mod.ts";
import { type Environments, outerShell } from "../provisioning/mod.ts";
import { assertCanRead } from "./access.ts";
import type { PrebuildCacheDeps } from "./cache.ts";
import { jobOf, type SpaceJob } from "./inputs.ts";
import sealCloneScript from "./scripts/seal_clone.sh" with { type: "text" };

/** Prepares a clone for copying; see the script for its output. */
export const SEAL_CLONE = shellScript(sealCloneScript);
const TIMEOUT_MS = 10 * 60_000;
/** Bounds the register, which holds every submodule's URL. */
const OUTPUT_BYTES_MAX = 32 * 1024;

/** Dependencies of {@link sealPrebuild}. */
export interface SealDeps extends PrebuildCacheDeps {
  readonly localSpaces: LocalSpaces;
  readonly environments: Environments;
}

/** Prepares the clone of a running build for copying, and returns what it holds. Throws if no space could use it. */
export async function sealPrebuild(
  deps: SealDeps,
  space: Prebuild,
  signal: AbortSignal,
): Promise<Pick<PrebuildState, "commit" | "remotes">> {
  const { localSpaces, environments, clock } = deps, { directory } = space.setup, job = await jobOf(deps, space);
  if (!isOnOwnVolume(job, directory)) {
    throw new Error(
      `The clone in ${directory} is not on a volume of the space, so it cannot be copied. ` +
        "Mount a volume whose name contains ${{ .space.id }}, and set the job's working_dir to it",
    );
  }
  const local = localSpaces.running(space.space_id);
  const output = await scriptOutput(outerShell(local, (await environments.of(local)).variables), SEAL_CLONE, {
    operation: "prepare the clone for copying",
    args: [directory],
    timeoutMs: TIMEOUT_MS,
    stdoutBytesMax: OUTPUT_BYTES_MAX,
    clock,
    signal,
  });
  const [commit, ...submodules] = output.split("\n"), remotes = [...new Set([space.clone_url, ...submodules])];
  if (!/^[\da-f]{40,64}$/.test(commit)) throw new Error("Cannot prepare the clone for copying: Git printed no commit");
  // If even the builder fails the check, as with an image without Git, the admin learns of it from the failed build.
  await assertCanRead(deps, { space, spaceJob: job, prebuildJob: job, remotes, signal });
  return { commit, remotes };
}

function isOnOwnVolume({ job: { container, volumes } }: SpaceJob, directory: string): boolean {
  const [innermost] = container.mounts.filter(({ target }) => `${directory}/`.startsWith(target.replace(/\/*$/, "/")))
    .sort((a, b) => b.target.length - a.target.length);
  return volumes.some(({ name, owner }) => name === innermost?.source && owner === "space");
}
