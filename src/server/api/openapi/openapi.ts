import { Hono } from "hono";
import { z } from "zod";
import { createDocument, type ZodOpenApiPathsObject } from "zod-openapi";
import { apiPath, idName, inputSchema, type Kind, KINDS } from "../../../model/resources/mod.ts";
import type { AuthMiddleware } from "../auth/auth_middleware.ts";
import { OTHER_ROUTES, type RouteDescription } from "./other_routes.ts";
import type { SignedIn } from "../deps.ts";
import { responseSchema } from "../response/serializer.ts";
import { extraUserSchema } from "../resources/users.ts";

const error = z.object({
  error: z.string(),
  fields: z.record(z.string(), z.string()).optional().meta({ description: "Validation errors by field" }),
});

/** `GET /api/openapi.json`: the OpenAPI 3.1 document. */
export function openApiRoutes(version: string, auth: AuthMiddleware): Hono<SignedIn> {
  const routes = new Hono<SignedIn>();
  let document: object | undefined;
  routes.get("/", auth.open, (c) => c.json(document ??= openApi(version)));
  return routes;
}

/** Builds the OpenAPI document. */
export function openApi(version: string): ReturnType<typeof createDocument> {
  const paths: ZodOpenApiPathsObject = {};
  for (
    const [route, described] of [OTHER_ROUTES, ...Object.values(KINDS).map(routesOf)].flatMap(
      Object.entries<RouteDescription>,
    )
  ) {
    const [method, path] = route.split(" ");
    paths[path] = { ...paths[path], [method.toLowerCase()]: operation(path, described) };
  }
  return createDocument({
    openapi: "3.1.0",
    info: { title: "knot", version },
    components: { securitySchemes: { bearer: { type: "http", scheme: "bearer" } } },
    security: [{ bearer: [] }],
    paths,
  }, {
    allowEmptySchema: { transform: true },
    // Null handling is a preprocessing step, so the real schema is the second stage of the pipe.
    override({ zodSchema: { _zod: { def } }, jsonSchema, io }) {
      if (io !== "input" || def.type !== "pipe" || def.in._zod.def.type !== "transform") return;
      const { $schema: _schema, ...schema } = z.toJSONSchema(def.out, { io, unrepresentable: "any" });
      Object.assign(jsonSchema, schema);
    },
  });
}

/** Describes a kind's CRUD routes. */
function routesOf(kind: Kind): Readonly<Record<string, RouteDescription>> {
  const { many, one, permission } = kind;
  const path = `/api/${apiPath(kind)}`;
  const shown = (context: { isListed: boolean }) =>
    responseSchema(kind, { ...context, more: kind === KINDS.users ? extraUserSchema(context) : {} });
  const list = z.array(shown({ isListed: true }));
  const body = inputSchema(kind, "create");
  const write = ["wait", "copies"];
  const isOwned = permission === undefined;
  const page = { count: z.number(), [many]: list, next_cursor: z.string().optional() };
  return {
    [`GET ${path}`]: {
      summary: `List ${many}`,
      query: isOwned ? ["user_id"] : ["limit", "cursor", ...(kind === KINDS.users ? ["state"] : [])],
      response: isOwned ? list : z.object(page),
    },
    [`POST ${path}`]: {
      summary: `Create a ${one}`,
      query: write,
      body,
      statuses: [201],
      response: z.object({ status: z.boolean(), [idName(kind)]: z.string() }),
    },
    ...(isOwned ? {} : {
      [`GET ${path}/{id}`]: {
        summary: `Get a ${one} by ID or name`,
        query: ["wait"],
        response: shown({ isListed: false }),
      },
    }),
    [`PUT ${path}/{id}`]: { summary: `Update a ${one}`, query: write, body: inputSchema(kind, "edit") },
    [`DELETE ${path}/{id}`]: { summary: `Delete a ${one}`, query: write },
  };
}

function operation(
  path: string,
  { summary, isOpen, body, query = [], response, media, statuses = [200] }: RouteDescription,
) {
  const names = [...path.matchAll(/\{(\w+)\}/g)].map(([, name]) => name);
  const shape = (fields: readonly string[], type: z.ZodType) =>
    z.object(Object.fromEntries(fields.map((name) => [name, type])));
  const content = media !== undefined
    ? { [media]: { schema: z.string() } }
    : response && { "application/json": { schema: response } };
  return {
    summary,
    requestParams: { path: shape(names, z.string()), query: shape(query, z.string().optional()) },
    ...(isOpen && { security: [] }),
    ...(body && { requestBody: { required: true, content: { "application/json": { schema: body } } } }),
    responses: {
      ...Object.fromEntries(
        statuses.map((status) => [status, { description: "Success", ...(content && { content }) }]),
      ),
      default: { description: "Error", content: { "application/json": { schema: error } } },
    },
  };
}
