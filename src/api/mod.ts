/** The REST API. Handlers authenticate, parse the request, call a service and format the response. */
export { accessOf } from "./gate.ts";
export type { ApiParts } from "./parts.ts";
export { type Api, apiRoutes } from "./routes.ts";
