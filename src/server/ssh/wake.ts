import type { Clock } from "../../base/mod.ts";
import { ConnectError } from "../../runtime/connect/mod.ts";
import type { Node } from "../../cluster/node/mod.ts";
import {
  findSpace,
  reasonOf,
  type Space,
  type SpaceService,
  type SpaceStatus,
  statusOf,
  waitUntil,
} from "../../model/spaces/mod.ts";
import type { Login } from "./login.ts";

/** Leaves time to pull a large image. */
const WAKE_TIMEOUT_MINUTES = 15;

/** Dependencies of {@link wakeSpace}. */
export interface WakeDeps {
  readonly node: Node;
  readonly service: Pick<SpaceService, "act">;
  readonly clock: Clock;
}

/**
 * Starts a space on behalf of the user, subject to quota and schedule, and waits until it runs.
 *
 * @throws {ConnectError} `not_running` with the reason.
 */
export async function wakeSpace(
  deps: WakeDeps,
  { principal, space: { space_id: id, name } }: Login,
  signal: AbortSignal,
): Promise<void> {
  const failure = (reason: string) => new ConnectError("not_running", `Cannot start space "${name}": ${reason}`);
  const isUp = (space: Space) => ["starting", "running"].includes(statusOf(space));
  const current = () => {
    const space = findSpace(deps.node, id);
    if (!space) throw failure("the space was deleted");
    return space;
  };
  const waitWhile = async (status: SpaceStatus) => {
    const limits = { clock: deps.clock, signal, timeoutMs: WAKE_TIMEOUT_MINUTES * 60_000 };
    if (await waitUntil(deps.node, [id], () => statusOf(current()) !== status, limits)) return;
    throw failure(`still ${status} after ${WAKE_TIMEOUT_MINUTES} minutes`);
  };

  await waitWhile("stopping");
  if (!isUp(current())) {
    const outcome = await deps.service.act(principal, id, "start");
    // A concurrent connection may have started the space.
    if (outcome.kind !== "updated" && !isUp(current())) {
      throw failure("reason" in outcome ? outcome.reason : "the request was rejected");
    }
  }
  await waitWhile("starting");
  if (!isUp(current())) throw failure(reasonOf(current()) || "the space was stopped while starting");
}
