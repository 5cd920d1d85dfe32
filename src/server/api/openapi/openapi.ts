import { z } from "zod";
import { createDocument, type ZodOpenApiPathsObject } from "zod-openapi";
import { OPEN_ACCESS } from "../auth/auth_middleware.ts";
import { ErrorBody } from "../response/api_error.ts";
import { type Route, route } from "../route.ts";

/** Adds `GET /api/openapi.json`, which describes the given routes and itself. */
export function withOpenApiRoute(others: readonly Route[], version: string): readonly Route[] {
  let document: object | undefined;
  const routes: readonly Route[] = [
    ...others,
    route("GET /api/openapi.json", {
      access: OPEN_ACCESS,
      summary: "Get the OpenAPI document",
      response: z.looseObject({ openapi: z.string() }),
    }, (c) => c.json(document ??= openApi(routes, version))),
  ];
  return routes;
}

/** Builds the OpenAPI 3.1 document. */
function openApi(routes: readonly Route[], version: string): ReturnType<typeof createDocument> {
  const paths: ZodOpenApiPathsObject = {};
  for (const described of routes) {
    const [method, path] = described.name.replace(/:(\w+)/g, "{$1}").split(" ");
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

function operation(
  path: string,
  { summary, access, body, query = [], response, media, statuses = [200] }: Route,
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
    ...(access === OPEN_ACCESS && { security: [] }),
    ...(body && { requestBody: { required: true, content: { "application/json": { schema: body } } } }),
    responses: {
      ...Object.fromEntries(
        statuses.map((status) => [status, { description: "Success", ...(content && { content }) }]),
      ),
      default: { description: "Error", content: { "application/json": { schema: ErrorBody } } },
    },
  };
}
