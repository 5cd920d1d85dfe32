import type { Context } from "hono";
import { z } from "zod";
import {
  DeletedRecords,
  Dependents,
  dependentsOf,
  History,
  type Outcome,
  RecordHistory,
  RevertPlan,
  RevertRequest,
  ReviewRequest,
  UndeletePlan,
  Undeleter,
  UndeleteRequest,
  VersionContents,
} from "../../../model/history/mod.ts";
import { apiPath, type Collection } from "../../../model/resources/mod.ts";
import { createAuthMiddleware } from "../auth/auth_middleware.ts";
import type { ApiDeps } from "../deps.ts";
import { readBody } from "../request/body.ts";
import { WRITE_QUERY, writeOptions } from "../request/write_options.ts";
import { rejectionError } from "../response/rejection_error.ts";
import { setCopiesHeader } from "../response/respond.ts";
import { route } from "../route.ts";
import { limitOf } from "./collection_routes.ts";

/** Versions in a history without `?limit=`. */
const LIMIT_DEFAULT = 50;

/** Creates the routes that show and restore the past versions of one kind of record. */
export function historyRoutes(collection: Collection, deps: ApiDeps) {
  const { kind } = collection, { one, many, permission = 0 } = kind;
  const access = createAuthMiddleware(deps, permission).permit(permission);
  const history = new History(deps, collection), undeleter = new Undeleter(deps, collection);
  // To the compiler, the kind is a path parameter. `ApiResponses` thus has one `GET /api/:kind/:id/history` for all kinds.
  const segment = apiPath(kind) as ":kind", record = `/api/${segment}/:id` as const;
  const idIn = (c: Context) => c.req.param("id") ?? "";
  const change = async (c: Context) => ({ write: writeOptions(c), input: await readBody(c) });
  const respond = <T>(c: Context, outcome: Outcome<T>) => {
    if (outcome.kind !== "done") throw rejectionError(outcome, kind.api?.one ?? one);
    const { copies, members } = outcome;
    if (copies !== undefined && members !== undefined) setCopiesHeader(c, { copies, members });
    return outcome.value;
  };
  return [
    route(`GET ${record}/history`, {
      access,
      summary: `List the versions of a ${one}, which may be deleted, with their changes`,
      query: ["limit"],
      response: RecordHistory,
    }, async (c) => respond(c, await history.list(c.var.principal, idIn(c), { limit: limitOf(c) ?? LIMIT_DEFAULT }))),
    route(`GET ${record}/history/:version`, {
      access,
      summary: `Get one version of a ${one}`,
      response: VersionContents,
    }, async (c) => respond(c, await history.show(c.var.principal, idIn(c), c.req.param("version") ?? ""))),
    route(`POST ${record}/revert`, {
      access,
      summary: `Revert a ${one} to an earlier version`,
      query: WRITE_QUERY,
      body: RevertRequest,
      response: RevertPlan,
    }, async (c) => {
      const request = await change(c);
      return respond(c, await history.revert(c.var.principal, idIn(c), request));
    }),
    route(`POST ${record}/review`, {
      access,
      summary: `Mark the edits of a ${one} that lost a merge as reviewed`,
      query: WRITE_QUERY,
      body: ReviewRequest,
      response: z.object({ reviewed: z.number() }),
    }, async (c) => {
      const request = await change(c);
      return respond(c, await history.review(c.var.principal, idIn(c), request));
    }),
    route(`POST ${record}/undelete`, {
      access,
      summary: `Bring back a deleted ${one} under a new ID`,
      query: WRITE_QUERY,
      body: UndeleteRequest,
      response: UndeletePlan,
    }, async (c) => {
      const request = await change(c);
      return respond(c, await undeleter.undelete(c.var.principal, idIn(c), request));
    }),
    route(`GET ${record}/dependents`, {
      access,
      summary: `List the records that use a ${one}`,
      response: z.object({ dependents: Dependents }),
    }, (c) => {
      const found = collection.record(idIn(c));
      if (found === undefined && !collection.isBuiltIn(idIn(c))) throw rejectionError({ kind: "not_found" }, one);
      return { dependents: found ? dependentsOf(deps, c.var.principal, found) : [] };
    }),
    // Not below the kind's path, where "deleted" is a valid name.
    route(`GET /api/deleted/${segment}`, {
      access,
      summary: `List the deleted ${many} that can be undeleted`,
      response: DeletedRecords,
    }, async (c) => respond(c, await undeleter.list(c.var.principal))),
  ];
}
