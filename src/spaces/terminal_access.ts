import { OPERATOR, Permission, type Principal } from "../accounts/mod.ts";
import type { Node } from "../node/mod.ts";
import type { Resources } from "../resources/mod.ts";
import type { Engines } from "./engines.ts";
import { whereIs } from "./inside.ts";
import { type Space, type SpaceStatus, statusOf } from "./space.ts";
import type { SpaceService } from "./space_service.ts";

/** Whether somebody can open a terminal in a space. */
export type TerminalAccess =
  /** It runs on this server, or starts: then a shell waits for it. */
  | { readonly kind: "open"; readonly space: Space; readonly standing: "running" | "starting" }
  /** There is none that they may see. */
  | { readonly kind: "not_found" }
  | { readonly kind: "forbidden"; readonly space: Space; readonly reason: string }
  | { readonly kind: "off"; readonly space: Space; readonly standing: SpaceStatus }
  /** It runs on another server, which people reach at `url`; "" where that is not known. */
  | { readonly kind: "elsewhere"; readonly space: Space; readonly hostname: string; readonly url: string };

/** What the decision needs. */
export interface TerminalAccessParts {
  readonly node: Node;
  readonly nodeId: string;
  readonly engines: Engines;
  readonly service: SpaceService;
  readonly resources: Pick<Resources, "templates">;
}

/** As of this moment. `idOrName`: names are those of one's own spaces. A space's owner alone may open its terminal. */
export function terminalAccess(
  { service, resources, ...parts }: TerminalAccessParts,
  principal: Principal,
  idOrName: string,
): TerminalAccess {
  const space = service.get(principal, idOrName);
  if (space === undefined) return { kind: "not_found" };
  const forbidden = (reason: string) => ({ kind: "forbidden", space, reason }) as const;
  if (!principal.can(Permission.UseWebTerminal)) return forbidden("This needs the permission Use Web Terminal");
  if (space.user_id !== principal.userId) return forbidden("Only its owner can open a terminal in a space");
  if (resources.templates.get(OPERATOR, space.template_id)?.with_terminal !== true) {
    return forbidden("The space's template has no terminal");
  }
  const standing = statusOf(space);
  if (standing !== "running" && standing !== "starting") return { kind: "off", space, standing };
  const place = whereIs(space, parts);
  return place.kind === "elsewhere" ? { ...place, space } : { kind: "open", space, standing };
}
