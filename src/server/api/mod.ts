/** The REST API. Handlers authenticate, parse the request, call a service and format the response. */
export { accessOf } from "./auth/auth_middleware.ts";
export type { ApiDeps } from "./deps.ts";
export { type Api, type ApiResponses, apiRoutes } from "./routes.ts";
