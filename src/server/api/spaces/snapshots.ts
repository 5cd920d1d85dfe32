import { type Context, Hono } from "hono";
import { z } from "zod";
import { Permission, type Principal } from "../../../model/accounts/mod.ts";
import type { Space } from "../../../model/spaces/mod.ts";
import {
  ForkInput,
  RecoveryInput,
  RecoveryPlan,
  RestoreInput,
  RestoreReport,
  SnapshotError,
  SnapshotInfo,
  SnapshotReport,
} from "../../../runtime/snapshots/mod.ts";
import { attachmentHeaders } from "../../http/mod.ts";
import type { AuthMiddleware } from "../auth/auth_middleware.ts";
import type { ApiDeps, SignedIn } from "../deps.ts";
import { readBody } from "../request/body.ts";
import { ApiError } from "../response/api_error.ts";
import { rejectionError } from "../response/rejection_error.ts";
import { respond } from "../response/respond.ts";
import { spaceIn } from "./spaces.ts";

const text = z.string();
const file = z.object({ name: text, type: text, size: z.number(), modified_at: text });
const newSpace = { response: z.object({ status: z.boolean(), space_id: text }), statuses: [201] };
const restoreId = z.object({ restore_id: text });

/** The OpenAPI descriptions of {@link snapshotRoutes}. */
export const SNAPSHOT_ROUTES = {
  "POST /api/spaces/{id}/snapshot": { summary: "Request a snapshot of the space's volumes", response: SnapshotReport },
  "GET /api/spaces/{id}/snapshot": {
    summary: "Get the status of the latest requested snapshot",
    response: SnapshotReport,
  },
  "GET /api/spaces/{id}/snapshots": {
    summary: "List the space's snapshots, newest first",
    response: z.object({ snapshots: z.array(SnapshotInfo), warnings: z.array(text) }),
  },
  "GET /api/spaces/{id}/snapshots/{snapshot}/files": {
    summary: "List a directory of a snapshot",
    query: ["path"],
    response: z.object({
      snapshot: SnapshotInfo,
      path: text,
      entry: file,
      files: z.array(file),
      is_truncated: z.boolean(),
      is_in_volume: z.boolean(),
    }),
  },
  "GET /api/spaces/{id}/snapshots/{snapshot}/download": {
    summary: "Download a file of a snapshot, or a directory as tar",
    query: ["path"],
    media: "application/octet-stream",
  },
  "POST /api/spaces/{id}/restore": {
    summary: "Request a restore of the space's volumes, or of one path",
    body: RestoreInput,
    response: restoreId,
  },
  "POST /api/spaces/{id}/restore/undo": { summary: "Request that the last restore be reverted", response: restoreId },
  "GET /api/spaces/{id}/restore": {
    summary: "Get the status of the latest restore, fork or recovery",
    response: RestoreReport,
  },
  "POST /api/spaces/{id}/fork": {
    summary: "Create a space with a copy of this one's files",
    body: ForkInput,
    ...newSpace,
  },
  "GET /api/spaces/{id}/recover/plan": {
    summary: "Describe the recovery of a space whose host is lost",
    query: ["zone", "snapshot_id"],
    response: RecoveryPlan,
  },
  "POST /api/spaces/{id}/recover": {
    summary: "Recover a space whose host is lost on another server",
    body: RecoveryInput,
    ...newSpace,
  },
  "GET /api/recoverable-spaces": {
    summary: "List the spaces whose host is lost",
    query: ["node_id"],
    response: z.object({ spaces: z.array(z.object({ space_id: text, name: text, username: text, node_id: text })) }),
  },
};

type Handler = (c: Context<SignedIn>, principal: Principal, space: Space) => Promise<Response>;

/** Creates the routes of snapshots, restores, forks and recoveries, under `/api`. */
export function snapshotRoutes(deps: ApiDeps, auth: AuthMiddleware): Hono<SignedIn> {
  const { browser, requests, recoveries, status } = deps.spaces.snapshots;
  const use = auth.permit(Permission.UseSpaces, { or: [Permission.ManageSpaces] });
  const routes = new Hono<SignedIn>();
  const route = (method: "GET" | "POST", path: string, handle: Handler) =>
    routes.on(
      method,
      `/spaces/:id/${path}`,
      use,
      (c) => handle(c, c.var.principal, spaceIn(c, deps)).catch(throwRejection),
    );
  const pathIn = (c: Context) => ({ snapshot_id: c.req.param("snapshot"), path: c.req.query("path") });

  route("POST", "snapshot", async (c, principal, space) => {
    await requests.snapshot(principal, space);
    return respond(c, await status.snapshotReport(spaceIn(c, deps)));
  });
  route(
    "GET",
    "snapshot",
    async (c, _, space) => respond(c, await status.snapshotReport(space) ?? throwNotRequested("snapshot", space)),
  );
  route("GET", "snapshots", async (c, principal, space) => respond(c, await browser.list(principal, space)));
  route(
    "GET",
    "snapshots/:snapshot/files",
    async (c, principal, space) => respond(c, await browser.files(principal, space, pathIn(c))),
  );
  route("GET", "snapshots/:snapshot/download", async (c, principal, space) => {
    const { body, fileName, size } = await browser.download(principal, space, pathIn(c));
    return c.body(body, 200, attachmentHeaders(fileName, size));
  });
  route("POST", "restore", async (c, principal, space) => {
    return respond(c, { restore_id: await requests.restore(principal, space, await readBody(c)) });
  });
  route(
    "POST",
    "restore/undo",
    async (c, principal, space) => respond(c, { restore_id: await requests.undo(principal, space) }),
  );
  route(
    "GET",
    "restore",
    async (c, _, space) => respond(c, await status.restoreReport(space) ?? throwNotRequested("restore", space)),
  );
  route("POST", "fork", async (c, principal, space) => {
    return respond(c, { status: true, space_id: await requests.fork(principal, space, await readBody(c)) }, 201);
  });
  route(
    "GET",
    "recover/plan",
    async (c, principal, space) => respond(c, await recoveries.plan(principal, space, c.req.query())),
  );
  route("POST", "recover", async (c, principal, space) => {
    return respond(c, { status: true, space_id: await recoveries.recover(principal, space, await readBody(c)) }, 201);
  });
  routes.get("/recoverable-spaces", use, async (c) => {
    const candidates = Promise.try(() => recoveries.candidates(c.var.principal, c.req.query("node_id") || undefined));
    const spaces = (await candidates.catch(throwRejection))
      .map(({ space_id, name, node_id, user_id }) => ({
        space_id,
        name,
        node_id,
        username: deps.resources.users.nameOf(user_id) ?? "",
      }));
    return respond(c, { spaces });
  });
  return routes;
}

function throwRejection(error: unknown): never {
  const rejection = SnapshotError.rejectionOf(error);
  if (rejection.kind === "missing") throw new ApiError(404, rejection.reason);
  throw rejectionError(rejection, rejection.kind === "invalid" ? "request" : "space");
}

function throwNotRequested(task: string, { name }: Space): never {
  throw new ApiError(404, `No ${task} of space "${name}" has been requested`);
}
