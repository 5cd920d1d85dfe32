import type { Context } from "hono";
import { z } from "zod";
import { Permission, type Principal } from "../../../model/accounts/mod.ts";
import { describeForkPlacement, findSpace, type Space } from "../../../model/spaces/mod.ts";
import {
  DeletionInput,
  DeletionReport,
  Exclusions,
  ForkInput,
  RecoveryInput,
  RecoveryPlan,
  RestoreInput,
  RestoreReport,
  SearchReport,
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
import { SPACE_CREATED, spaceIn } from "./spaces.ts";
import { route } from "../route.ts";

const text = z.string();
const file = z.object({ name: text, type: text, size: z.number(), modified_at: text });
const restoreId = z.object({ restore_id: text });
const SPACE_PLACED = {
  ...SPACE_CREATED,
  response: SPACE_CREATED.response.extend({
    zone: text,
    warning: text.optional().describe("Why a fork is not on its source's host, unless the request chose another zone"),
  }),
};

/** Creates the routes of snapshots, restores, forks and recoveries. */
export function snapshotRoutes(deps: ApiDeps, auth: AuthMiddleware) {
  const { browser, deletions, setExclusions, requests, recoveries, status } = deps.spaces.snapshots;
  const access = auth.permit(Permission.UseSpaces, { or: [Permission.ManageSpaces] });
  const onSpace =
    <T>(handle: (c: Context<SignedIn>, principal: Principal, space: Space) => Promise<T>) => (c: Context<SignedIn>) =>
      handle(c, c.var.principal, spaceIn(c, deps)).catch(throwRejection);
  const pathIn = (c: Context) => ({ snapshot_id: c.req.param("snapshot"), path: c.req.query("path") });
  const snapshotReport = async (space: Space) =>
    await status.snapshotReport(space) ?? throwNotRequested("snapshot", space);

  return [
    route(
      "POST /api/spaces/:id/snapshot",
      {
        access,
        summary: "Request a snapshot of the space's volumes",
        response: SnapshotReport,
      },
      onSpace(async (c, principal, space) => {
        await requests.snapshot(principal, space);
        return await snapshotReport(spaceIn(c, deps));
      }),
    ),
    route("GET /api/spaces/:id/snapshot", {
      access,
      summary: "Get the status of the latest requested snapshot",
      response: SnapshotReport,
    }, onSpace((_c, _principal, space) => snapshotReport(space))),
    route("GET /api/spaces/:id/snapshots", {
      access,
      summary: "List the space's snapshots, newest first",
      response: z.object({ snapshots: z.array(SnapshotInfo), warnings: z.array(text) }),
    }, onSpace((_c, principal, space) => browser.list(principal, space))),
    route("GET /api/spaces/:id/snapshots/search", {
      access: auth.permit(Permission.UseSpaces, { secret: true, or: [Permission.ManageSpaces] }),
      summary: "Find the snapshots that contain a path, in all spaces of the space's owner",
      query: ["path"],
      response: SearchReport,
    }, (c) => deletions.search(c.var.principal, c.req.param("id"), c.req.query()).catch(throwRejection)),
    route("POST /api/spaces/:id/snapshots/delete", {
      access,
      summary: "Delete snapshots and erase their data. Requires an unscoped token",
      body: DeletionInput,
      response: DeletionReport,
    }, async (c) => {
      const input = await readBody(c);
      return await deletions.delete(c.var.principal, c.req.param("id"), input).catch(throwRejection);
    }),
    route("GET /api/spaces/:id/snapshots/exclusions", {
      access,
      summary: "List the paths that the space's snapshots leave out",
      response: Exclusions,
    }, (c) => ({ paths: spaceIn(c, deps).snapshot_excludes ?? [] })),
    route("PUT /api/spaces/:id/snapshots/exclusions", {
      access,
      summary: "Replace the paths that the space's snapshots leave out. Requires an unscoped token",
      body: Exclusions,
      response: Exclusions,
    }, onSpace(async (c, principal, space) => ({ paths: await setExclusions(principal, space, await readBody(c)) }))),
    route("GET /api/spaces/:id/snapshots/:snapshot/files", {
      access,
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
    }, onSpace((c, principal, space) => browser.files(principal, space, pathIn(c)))),
    route(
      "GET /api/spaces/:id/snapshots/:snapshot/download",
      {
        access,
        summary: "Download a file of a snapshot, or a directory as tar",
        query: ["path"],
        media: "application/octet-stream",
      },
      onSpace(async (c, principal, space) => {
        const { body, fileName, size } = await browser.download(principal, space, pathIn(c));
        return c.body(body, 200, attachmentHeaders(fileName, size));
      }),
    ),
    route(
      "POST /api/spaces/:id/restore",
      {
        access,
        summary: "Request a restore of the space's volumes, or of one path",
        body: RestoreInput,
        response: restoreId,
      },
      onSpace(async (c, principal, space) => ({
        restore_id: await requests.restore(principal, space, await readBody(c)),
      })),
    ),
    route("POST /api/spaces/:id/restore/undo", {
      access,
      summary: "Request that the last restore be reverted",
      response: restoreId,
    }, onSpace(async (_c, principal, space) => ({ restore_id: await requests.undo(principal, space) }))),
    route(
      "GET /api/spaces/:id/restore",
      {
        access,
        summary: "Get the status of the latest restore, fork or recovery",
        response: RestoreReport,
      },
      onSpace(async (_c, _principal, space) =>
        await status.restoreReport(space) ?? throwNotRequested("restore", space)
      ),
    ),
    route(
      "POST /api/spaces/:id/fork",
      {
        access,
        summary: "Create a space with a copy of this one's files",
        body: ForkInput,
        ...SPACE_PLACED,
      },
      onSpace(async (c, principal, space) => {
        const input = await readBody(c), space_id = await requests.fork(principal, space, input);
        const fork = findSpace(deps.node, space_id) ?? space;
        const warning = describeForkPlacement(deps, space, fork, ForkInput.parse(input).zone);
        return { status: true, space_id, zone: fork.zone, ...warning && { warning } };
      }),
    ),
    route("GET /api/spaces/:id/recover/plan", {
      access,
      summary: "Describe the recovery of a space whose host is lost",
      query: ["zone", "snapshot_id"],
      response: RecoveryPlan,
    }, onSpace((c, principal, space) => recoveries.plan(principal, space, c.req.query()))),
    route(
      "POST /api/spaces/:id/recover",
      {
        access,
        summary: "Recover a space whose host is lost on another server",
        body: RecoveryInput,
        ...SPACE_PLACED,
      },
      onSpace(async (c, principal, space) => {
        const space_id = await recoveries.recover(principal, space, await readBody(c));
        return { status: true, space_id, zone: (findSpace(deps.node, space_id) ?? space).zone };
      }),
    ),
    route("GET /api/recoverable-spaces", {
      access,
      summary: "List the spaces whose host is lost",
      query: ["node_id"],
      response: z.object({ spaces: z.array(z.object({ space_id: text, name: text, username: text, node_id: text })) }),
    }, async (c) => {
      const candidates = Promise.try(() => recoveries.candidates(c.var.principal, c.req.query("node_id") || undefined));
      const spaces = (await candidates.catch(throwRejection)).map(({ space_id, name, node_id, user_id }) => (
        { space_id, name, node_id, username: deps.resources.users.nameOf(user_id) ?? "" }
      ));
      return { spaces };
    }),
  ];
}

function throwRejection(error: unknown): never {
  const rejection = SnapshotError.rejectionOf(error);
  if (rejection.kind === "missing") throw new ApiError(404, rejection.code, rejection.reason);
  throw rejectionError(rejection, rejection.kind === "invalid" ? "request" : "space");
}

function throwNotRequested(task: string, { name }: Space): never {
  throw new ApiError(404, "operation_not_found", `No ${task} of space "${name}" has been requested`);
}
