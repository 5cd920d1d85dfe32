/** Upstream's routes for single files. A failure inside the space is a 200 response with `success: false`. */
import { Buffer, isUtf8 } from "node:buffer";
import type { Context } from "hono";
import { z } from "zod";
import { Permission } from "../../../model/accounts/mod.ts";
import { check } from "../../../base/mod.ts";
import {
  ConnectError,
  deleteFile,
  readFile,
  type SpaceConnection,
  writeFile,
  writeSymlink,
} from "../../../runtime/connect/mod.ts";
import { LONG_BODY_BYTES_MAX } from "../../../model/resources/mod.ts";
import { respond, wantsMessagePack } from "../response/respond.ts";
import { readBody } from "../request/body.ts";
import type { AuthMiddleware } from "../auth/auth_middleware.ts";
import type { ApiDeps, SignedIn } from "../deps.ts";
import { rejectionError } from "../response/rejection_error.ts";
import { connectionError, throwAsApiError, withConnection } from "./connection.ts";
import { route } from "../route.ts";
import { ErrorBody } from "../response/api_error.ts";

const NEWLINE = 10;

// Upstream's client sends zero values for the fields that it does not use.
const path = z.string().max(4096).regex(/^[^\0]*$/, "must not contain NUL characters");
const count = z.int().min(0).default(0);
const Target = z.object({ path: path.min(1), workdir: path.default("") });

/** Body of `files/read`. `offset` is a line number, starting at 1. */
const ReadRequest = Target.extend({ offset: count, limit: count });

/** Body of `files/write`. */
const WriteRequest = Target.extend({
  content: z.string().default(""),
  mode: z.enum(["", "overwrite", "append", "prepend"]).default(""),
  mtime_ns: z.number().min(0).max(2 ** 63).nullish(),
  file_perm: z.int().min(0).max(0o7777).nullish(),
  symlink_target: path.default(""),
});

/** Body of `files/delete`. */
const DeleteRequest = Target.extend({ recursive: z.boolean().default(false) });

/** In MessagePack, the content need not be UTF-8. */
const BinaryWriteRequest = WriteRequest.extend({
  content: z.union([z.string(), z.instanceof(Uint8Array)]).default(""),
});

const Result = ErrorBody.pick({ error: true, code: true }).partial().extend({ success: z.boolean() });
const total = z.number().optional();

/** Builds the routes under `/api/spaces`. */
export function spaceFileRoutes(deps: ApiDeps, auth: AuthMiddleware) {
  const access = auth.permit(Permission.CopyFiles);
  const handler = <T>(
    action: "files" | "write_files",
    schema: z.ZodType<T>,
    run: (space: SpaceConnection, request: T, c: Context) => Promise<object>,
    maxBytes?: number,
  ) =>
  async (c: Context<SignedIn>) => {
    const request = check(schema, await readBody(c, maxBytes, { binaryField: "content" }));
    if (!request.ok) throw rejectionError({ kind: "invalid", fields: request.fields }, "request");
    using space = await withConnection(c, deps, action, (connection) => connection);
    try {
      return respond(c, { success: true, ...await run(space, request.value, c) });
    } catch (error) {
      if (!(error instanceof ConnectError) || error.code !== "rejected") throwAsApiError(error);
      return respond(c, { success: false, ...connectionError(error).body });
    }
  };

  const read = handler("files", ReadRequest, async (space, request, c) => {
    const file = await readFile(space, request);
    const { content, ...range } = request.offset > 0 || request.limit > 0
      ? selectLines(file, request)
      : { content: file };
    return {
      content: wantsMessagePack(c) && !isUtf8(content) ? content : content.toString(),
      size: content.length,
      ...range,
    };
  });
  const write = handler(
    "write_files",
    BinaryWriteRequest,
    async (space, { mode, mtime_ns, file_perm, symlink_target, ...request }) => {
      if (symlink_target !== "") return await writeSymlink(space, request, symlink_target).then(() => ({}));
      const content = Buffer.from(request.content);
      const metadata = {
        permissions: file_perm || undefined,
        modifiedAtMs: mtime_ns ? Math.round(mtime_ns / 1e6) : undefined,
      };
      await writeFile(space, { ...request, ...metadata, content, mode: mode || undefined });
      return { bytes_written: content.length };
    },
    LONG_BODY_BYTES_MAX,
  );
  return [
    route("POST /api/spaces/:id/files/read", {
      access,
      summary: "Read a file, or a range of its lines",
      body: ReadRequest,
      response: Result.extend({
        content: z.string().optional(),
        size: total,
        total_lines: total,
        offset: total,
        limit: total,
      }),
    }, read),
    route("POST /api/spaces/:id/files/write", {
      access,
      summary: "Write a file or create a symbolic link",
      body: WriteRequest,
      response: Result.extend({ bytes_written: total }),
    }, write),
    route(
      "POST /api/spaces/:id/files/delete",
      {
        access,
        summary: "Delete a file or directory",
        body: DeleteRequest,
        response: Result.extend({ removed: total }),
      },
      handler(
        "write_files",
        DeleteRequest,
        async (space, request) => ({ removed: await deleteFile(space, request, request) }),
      ),
    ),
  ];
}

/** Selects a range of lines, without the final line break. A limit of 0 selects the rest of the file. */
function selectLines(file: Buffer, { offset, limit }: { offset: number; limit: number }) {
  const first = offset || 1;
  const last = limit === 0 ? Infinity : first + limit - 1;
  let lines = 0, start = file.length, end = 0;
  for (let position = 0; position < file.length; position++) {
    if (++lines === first) start = position;
    while (position < file.length && file[position] !== NEWLINE) position++;
    if (lines <= last) end = position;
  }
  return { content: file.subarray(start, end), total_lines: lines, offset: first, limit };
}
