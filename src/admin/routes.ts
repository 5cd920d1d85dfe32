import { type Context, Hono } from "hono";
import { bodyLimit } from "hono/body-limit";
import { HTTPException } from "hono/http-exception";
import { z } from "zod";
import { type Logger, silentLogger } from "../base/mod.ts";
import { CALLS } from "./admin.ts";
import { localAdmin, type LocalAdminParts } from "./local_admin.ts";

/** The largest request is a user: names, a password and a hundred roles. */
const BODY_BYTES_MAX = 64 * 1024;

/** What {@link adminRoutes} serves. */
export interface AdminRoutesParts extends LocalAdminParts {
  /** Begins a graceful stop of this process; must return at once. */
  readonly stop?: () => void;
  /** Streams a backup of the database. */
  readonly backup?: () => AsyncIterable<Uint8Array>;
  readonly log?: Logger;
}

/**
 * The routes of the admin socket, one for each of {@link CALLS}. Each outcome is the answer, with status 200 whatever its kind; other statuses mean that
 * there is no outcome: `{error}` says why. Nobody signs in here: who may open the socket may do everything.
 */
export function adminRoutes({ stop, backup, log = silentLogger, ...parts }: AdminRoutesParts): Hono {
  const admin = localAdmin(parts);
  const routes = new Hono();
  routes.use(
    bodyLimit({ maxSize: BODY_BYTES_MAX, onError: (c) => c.json({ error: "The request is too large" }, 413) }),
  );
  routes.get("/ping", (c) => c.json({ pid: Deno.pid }));
  for (const [name, { input }] of Object.entries(CALLS)) {
    routes.post(`/${name}`, async (c) => {
      const outcome: unknown = await Reflect.get(admin, name)(await body<unknown>(c, input));
      return c.json(outcome instanceof Map ? [...outcome] : outcome);
    });
  }
  if (backup) routes.post("/backup", (c) => c.body(ReadableStream.from(backup())));
  if (stop) {
    routes.post("/stop", (c) => {
      stop();
      return c.json({ kind: "stopping" });
    });
  }
  routes.notFound((c) => c.json({ error: `This server does not support "${c.req.method} ${c.req.path}"` }, 404));
  routes.onError((cause, c) => {
    if (cause instanceof HTTPException) return c.json({ error: cause.message }, cause.status);
    log.error("Admin request failed", { path: c.req.path, cause });
    return c.json({ error: "Internal server error; see the server log for details" }, 500);
  });
  return routes;
}

/** The request's body in its shape; the error names fields, never values: one of them is a password. */
async function body<T>(c: Context, schema: z.ZodType<T>): Promise<T> {
  const sent: unknown = await c.req.json().catch(() => undefined);
  const checked = schema.safeParse(sent);
  if (checked.success) return checked.data;
  const fields = checked.error.issues.map(({ path }) => path.join(".") || "body").join(", ");
  throw new HTTPException(400, { message: `The request is malformed: ${fields}` });
}
