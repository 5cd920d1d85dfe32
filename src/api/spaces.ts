import { type Context, Hono } from "hono";
import { Permission } from "../accounts/mod.ts";
import { extendSpace, type LifecycleAction, type Space } from "../spaces/mod.ts";
import { answer, answerCreated, answerDone, answerList } from "./answer.ts";
import { ApiError } from "./api_error.ts";
import { readBody } from "./body.ts";
import type { Gate } from "./gate.ts";
import type { ApiParts, SignedIn } from "./parts.ts";
import { refusalError } from "./refusal_error.ts";
import { listBody, spaceBody } from "./space_body.ts";
import { idempotencyKey, writeOptions } from "./write_options.ts";

/** Routes under `/api/spaces`: shapes and states are the original's. */
export function spaceRoutes(parts: ApiParts, gate: Gate): Hono<SignedIn> {
  const { service } = parts.spaces;
  const use = gate.permit(Permission.UseSpaces, { or: [Permission.ManageSpaces] });
  const routes = new Hono<SignedIn>();
  const found = (c: Context<SignedIn>) => spaceIn(c, parts);

  routes.get("/", use, async (c) => {
    const { principal } = c.var;
    const asked = c.req.query("user_id") || undefined;
    const userId = asked && (parts.resources.users.idOf(asked) ?? asked);
    const zones = c.req.query("all_zones") === "true" ? undefined : parts.zone;
    const spaces = service.list(principal, userId).filter(({ zone }) => zones === undefined || zone === zones);
    const shown = (space: Space) => listBody(parts, space);
    return await answerList(c, { name: "spaces", items: spaces, shown, rest: { count: spaces.length } });
  });

  routes.post("/", use, async (c) => {
    const options = { write: writeOptions(c), key: idempotencyKey(c), isKeyStrict: true };
    const input = await readBody(c);
    const outcome = await service.create(c.var.principal, input, options);
    if (outcome.kind !== "created") throw refusalError(outcome, "space");
    return answerCreated(c, "space_id", outcome);
  });

  routes.get("/:id", use, (c) => answer(c, spaceBody(parts, found(c))));

  routes.post("/:id/extend", use, async (c) => {
    const input = await readBody(c);
    const outcome = await extendSpace(parts, c.var.principal, found(c), input);
    if (outcome.kind !== "updated") throw refusalError(outcome, "space");
    return answerDone(c, outcome);
  });

  routes.put("/:id", use, async (c) => {
    const write = writeOptions(c);
    const input = await readBody(c);
    const outcome = await service.update(c.var.principal, found(c).space_id, input, { write });
    if (outcome.kind !== "updated") throw refusalError(outcome, "space");
    return answerDone(c, outcome);
  });

  routes.delete("/:id", use, async (c) => {
    const outcome = await service.delete(c.var.principal, found(c).space_id, { write: writeOptions(c) });
    if (outcome.kind !== "deleted") throw refusalError(outcome, "space");
    return answerDone(c, outcome);
  });

  for (const action of ["start", "stop", "restart", "update"] satisfies LifecycleAction[]) {
    routes.post(`/:id/${action}`, use, async (c) => {
      const outcome = await service.act(c.var.principal, found(c).space_id, action, writeOptions(c));
      if (outcome.kind !== "updated") throw refusalError(outcome, "space");
      return answerDone(c, outcome);
    });
  }

  routes.post("/:id/stop-for-user", use, async (c) => {
    const userId = parts.resources.users.idOf(c.req.param("id"));
    const refused = await service.stopAll(c.var.principal, userId, writeOptions(c));
    if (refused !== undefined) throw refusalError(refused, "user");
    return c.body(null, 200);
  });

  routes.get("/:id/custom-field/:name", use, (c) => {
    const name = c.req.param("name");
    const field = service.customFieldsOf(found(c)).find((answer) => answer.name === name);
    if (field === undefined) throw new ApiError(404, "The template of this space asks for no field of this name");
    return answer(c, field);
  });
  routes.put("/:id/custom-field", use, async (c) => {
    const write = writeOptions(c);
    const field = await readBody(c);
    const space = found(c);
    const others = space.custom_fields.filter(({ name }) => name !== Object(field).name);
    const input = { custom_fields: [...others, field] };
    const outcome = await service.update(c.var.principal, space.space_id, input, { version: space.version, write });
    if (outcome.kind !== "updated") throw refusalError(outcome, "space");
    return answerDone(c, outcome);
  });
  return routes;
}

/** The space that the path names. @throws {ApiError} 404 where the caller sees none */
export function spaceIn(c: Context<SignedIn>, { spaces: { service } }: ApiParts): Space {
  const space = service.get(c.var.principal, c.req.param("id") ?? "");
  if (space === undefined) throw noSpace();
  return space;
}

/** There is none, or none that the caller may see. */
export function noSpace(): ApiError {
  return new ApiError(404, "No space has this id, and none of yours this name");
}
