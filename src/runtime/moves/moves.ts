/** Assembles the parts of the module. */

import { MoveController, type MoveControllerDeps } from "./controller.ts";
import { type ReceiverDeps, serveIncomingMoves } from "./receiver.ts";
import { MoveService, type MoveServiceDeps } from "./service.ts";

/** The dependencies of {@link createMoves}. */
export type MovesDeps = Omit<MoveControllerDeps & MoveServiceDeps & ReceiverDeps, "controller">;

/** One server's part in moves: as entry server, source and target. */
export interface Moves {
  readonly service: MoveService;
  start(): void;
  close(): Promise<void>;
}

/** Creates the subsystem without starting it. */
export function createMoves(deps: MovesDeps): Moves {
  const controller = new MoveController(deps);
  serveIncomingMoves(deps.links, deps);
  return {
    service: new MoveService({ ...deps, controller }),
    start: () => controller.start(),
    close: () => controller.close(),
  };
}
