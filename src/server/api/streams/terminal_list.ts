import { z } from "zod";
import { Permission } from "../../../model/accounts/mod.ts";
import { statusOf } from "../../../model/spaces/mod.ts";
import type { AuthMiddleware } from "../auth/auth_middleware.ts";
import type { ApiDeps } from "../deps.ts";
import { callSpace } from "../spaces/connection.ts";
import { spaceIn } from "../spaces/spaces.ts";
import { route } from "../route.ts";

const text = z.string();
const Terminal = z.object({ name: text, shell: text, job: text, created_at: text, detached_at: text.nullable() });

/** Builds the route behind `knot spaces terminals`. */
export function terminalListRoutes(deps: ApiDeps, auth: AuthMiddleware) {
  return [route("GET /api/spaces/:id/terminals", {
    access: auth.permit(Permission.UseWebTerminal),
    summary: "List the caller's terminals in a space",
    response: z.object({ count: z.number(), terminals: z.array(Terminal) }),
  }, async (c) => {
    const isRunning = statusOf(spaceIn(c, deps)) === "running";
    const found = isRunning ? await callSpace(c, deps, "usage", (connection) => connection.terminals()) : [];
    const timeBefore = (ms: number) => new Date(deps.clock.wallMs() - ms).toISOString();
    const terminals = found.map(({ name, shell = "", job = "", ageMs, detachedMs }) => ({
      name,
      shell,
      job,
      created_at: timeBefore(ageMs),
      detached_at: detachedMs === undefined ? null : timeBefore(detachedMs),
    }));
    return { count: terminals.length, terminals };
  })];
}
