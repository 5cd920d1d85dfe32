import { Hono } from "hono";
import { PERMISSIONS } from "../accounts/mod.ts";
import { answer } from "./answer.ts";
import type { Gate } from "./gate.ts";
import type { ApiParts, SignedIn } from "./parts.ts";

/** `/api/ping`, `/api/server-info`, `/api/permissions` and `/api/icons`. */
export function serverInfoRoutes({ node, version, zone, webProxy }: ApiParts, gate: Gate): Hono<SignedIn> {
  const routes = new Hono<SignedIn>();
  routes.get("/ping", gate.signedIn({ forEveryToken: true }), (c) => answer(c, { status: true, version, zone }));
  routes.get("/server-info", gate.signedIn({ forEveryToken: true }), (c) => {
    return answer(c, { version, wildcard_domain: webProxy?.wildcard ?? "", clustered: node.status().clustered });
  });
  routes.get("/permissions", gate.signedIn(), (c) => {
    const permissions = PERMISSIONS.map(({ id, name, group, description }) => ({ id, name, group, description }));
    return answer(c, { count: permissions.length, permissions });
  });
  // There are no built-in icons; templates may use any `icon_url`.
  routes.get("/icons", gate.signedIn(), (c) => answer(c, []));
  return routes;
}
