import { z } from "zod";
import { PERMISSIONS } from "../../../model/accounts/mod.ts";
import type { AuthMiddleware } from "../auth/auth_middleware.ts";
import type { ApiDeps } from "../deps.ts";
import { route } from "../route.ts";

/** `/api/ping`, `/api/server-info`, `/api/permissions` and `/api/icons`. */
export function serverInfoRoutes({ node, version, zone, webProxy }: ApiDeps, auth: AuthMiddleware) {
  const text = z.string();
  const permissions = PERMISSIONS.map(({ id, name, group, description }) => ({ id, name, group, description }));
  return [
    route("GET /api/ping", {
      access: auth.signedIn({ forEveryToken: true }),
      summary: "Get the server's version and zone",
      response: z.object({ status: z.boolean(), version: text, zone: text }),
    }, () => ({ status: true, version, zone })),
    route("GET /api/server-info", {
      access: auth.signedIn({ forEveryToken: true }),
      summary: "Get server information",
      response: z.object({ version: text, wildcard_domain: text, clustered: z.boolean() }),
    }, () => ({ version, wildcard_domain: webProxy?.wildcard ?? "", clustered: node.status().clustered })),
    route("GET /api/permissions", {
      access: auth.signedIn(),
      summary: "List permissions",
      response: z.object({
        count: z.number(),
        permissions: z.array(z.object({ id: z.number(), name: text, group: text, description: text })),
      }),
    }, () => ({ count: permissions.length, permissions })),
    route("GET /api/icons", {
      access: auth.signedIn(),
      summary: "List built-in icons, of which there are none: templates may use any icon_url",
      response: z.array(z.unknown()),
    }, () => []),
  ];
}
