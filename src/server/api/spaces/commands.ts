import { Buffer } from "node:buffer";
import type { Context } from "hono";
import { z } from "zod";
import { Permission } from "../../../model/accounts/mod.ts";
import { check } from "../../../base/mod.ts";
import { feedInput, programOrShellLine, runCommand } from "../../../runtime/connect/mod.ts";
import type { Process } from "../../../runtime/drivers/mod.ts";
import { ApiError } from "../response/api_error.ts";
import { mediaType, readBody } from "../request/body.ts";
import type { AuthMiddleware } from "../auth/auth_middleware.ts";
import type { ApiDeps, SignedIn } from "../deps.ts";
import { callSpace, JSON_LINES, streamLines, streamResponse, withConnection } from "./connection.ts";
import { servicesOf } from "../../../model/spaces/mod.ts";
import { route } from "../route.ts";

const TAR = { "Content-Type": "application/x-tar" };
const COMMAND_SECONDS = 60, COMMAND_SECONDS_MAX = 3_600;

/** Linux limits one argument to 128 KiB. */
const line = z.string().max(128 * 1024 - 1);
const EXEC_BODY_BYTES_MAX = 256 * 1024;
/** Request body of `run-command`. */
const RunRequest = z.object({
  command: line.min(1),
  args: z.array(line).max(1_000).nullish(),
  timeout: z.number().min(0).max(COMMAND_SECONDS_MAX).nullish(),
  workdir: line.nullish(),
  service: line.nullish(),
});
/** Request body of `exec`. */
export const ExecRequest = z.object({
  command: z.array(line).min(1).max(10_000),
  workdir: line.default(""),
  service: line.optional(),
  /** Base64 stdin. For larger input, send it as the body, with `command` and `workdir` in the query. */
  input: z.base64().default(""),
});

const UsageBody = z.object({
  cpu_percent: z.number(),
  memory_used_bytes: z.number(),
  memory_limit_bytes: z.number(),
  disk_used_bytes: z.number(),
  disk_limit_bytes: z.number(),
});

/** Routes under `/api/spaces/{id}` for logs, usage, commands and archives. */
export function commandRoutes(deps: ApiDeps, auth: AuthMiddleware) {
  const run = auth.permit(Permission.RunCommands);
  const copy = auth.permit(Permission.CopyFiles, { secret: true });
  return [
    route("GET /api/spaces/:id/logs", {
      access: auth.permit(Permission.ViewLogs),
      summary: "Get a space's logs",
      query: ["tail", "follow", "source", "service"],
      media: JSON_LINES,
    }, (c) => getLogs(c, deps)),
    route("GET /api/spaces/:id/usage/current", {
      access: auth.permit(Permission.UseSpaces, { or: [Permission.ManageSpaces] }),
      summary: "Get a space's resource usage",
      response: UsageBody,
    }, (c) => getUsage(c, deps)),
    route("POST /api/spaces/:id/run-command", {
      access: run,
      summary: "Run a command and wait for it to exit",
      body: RunRequest,
      response: z.object({
        success: z.boolean(),
        output: z.string(),
        error: z.string(),
        code: z.string().optional().describe("The error code, if the command failed"),
        exit_code: z.number().optional().describe("Present if the code is command_failed"),
      }),
    }, (c) => postRunCommand(c, deps)),
    route("POST /api/spaces/:id/exec", {
      access: run,
      summary: "Run a command and stream its output",
      query: ["command", "workdir", "service"],
      body: ExecRequest,
      media: JSON_LINES,
    }, (c) => postExec(c, deps)),
    route("GET /api/spaces/:id/files", {
      access: copy,
      summary: "Download files as a tar archive",
      query: ["path"],
      media: TAR["Content-Type"],
    }, (c) => getFiles(c, deps)),
    route("PUT /api/spaces/:id/files", {
      access: copy,
      summary: "Upload and extract a tar archive",
      query: ["path", "owner"],
    }, (c) => putFiles(c, deps)),
    route("GET /api/spaces/:id/volumes", {
      access: copy,
      summary: "Export a space's volumes",
      media: TAR["Content-Type"],
    }, (c) => getVolumes(c, deps)),
  ];
}

function getLogs(c: Context<SignedIn>, deps: ApiDeps): Promise<Response> {
  const requested = c.req.query("tail") ?? "1000";
  const tail = /^\d{1,9}$/.test(requested) ? Number(requested) : undefined;
  const source = c.req.query("source") === "setup" ? "setup" : undefined;
  const service = c.req.query("service");
  const follow = c.req.query("follow") === "true";
  return withConnection(
    c,
    deps,
    "logs",
    async (connection) => streamLines(c, connection, await connection.logs({ tail, follow, source, service })),
  );
}

async function getUsage(c: Context<SignedIn>, deps: ApiDeps): Promise<z.output<typeof UsageBody>> {
  const usage = await callSpace(c, deps, "usage", (connection) => connection.usage());
  return {
    cpu_percent: usage.cpuPercent,
    memory_used_bytes: usage.memoryBytes,
    memory_limit_bytes: usage.memoryLimitBytes,
    disk_used_bytes: 0,
    disk_limit_bytes: 0,
  };
}

async function postRunCommand(c: Context<SignedIn>, deps: ApiDeps) {
  const { command, args, timeout, workdir, service } = checked(RunRequest, await readBody(c));
  const request = {
    command: args?.length ? [command, ...args] : programOrShellLine(command),
    workdir: workdir ?? undefined,
    service: service ?? undefined,
  };
  const options = { clock: deps.clock, timeoutMs: (timeout || COMMAND_SECONDS) * 1_000, signal: c.req.raw.signal };
  return await callSpace(c, deps, "exec", (connection) => runCommand(connection, request, options));
}

async function postExec(c: Context<SignedIn>, deps: ApiDeps): Promise<Response> {
  const isRaw = mediaType(c) === "application/octet-stream";
  const fields = isRaw
    ? { command: c.req.queries("command"), workdir: c.req.query("workdir"), service: c.req.query("service") }
    : await readBody(c, EXEC_BODY_BYTES_MAX);
  const { input, ...request } = checked(ExecRequest, fields);
  return await withConnection(c, deps, "exec", async (connection) => {
    const process = await connection.exec(request);
    void feedInput(process, isRaw ? c.req.raw.body ?? [] : new Blob([Buffer.from(input, "base64")]).stream());
    return streamLines(c, connection, outputLines(process));
  });
}

async function* outputLines(process: Process): AsyncGenerator<object> {
  for await (const { stream, bytes } of process.output) yield { [stream]: Buffer.from(bytes).toString("base64") };
  yield { exit_code: await process.exitCode() ?? -1 };
}

async function getFiles(c: Context<SignedIn>, deps: ApiDeps): Promise<Response> {
  if (c.req.method === "HEAD") {
    const isDirectory = await callSpace(c, deps, "files", (connection) => connection.isDirectory(pathIn(c)));
    return c.body(null, 200, { "Knot-Folder": String(isDirectory) });
  }
  return await withConnection(
    c,
    deps,
    "files",
    async (connection) => streamResponse(c, connection, await connection.readFiles(pathIn(c)), TAR),
  );
}

async function putFiles(c: Context<SignedIn>, deps: ApiDeps): Promise<Response> {
  const owner = c.req.query("owner") === "folder" ? "user" : "archive";
  const archive = c.req.raw.body ?? new Blob([]).stream();
  await callSpace(
    c,
    deps,
    "write_files",
    (connection) => connection.writeFiles({ directory: pathIn(c), owner }, archive),
  );
  return c.body(null, 200);
}

function getVolumes(c: Context<SignedIn>, deps: ApiDeps): Promise<Response> {
  const space = deps.spaces.service.get(c.var.principal, c.req.param("id")!);
  const omitted = space && servicesOf(space).map(({ name }) => name).join(", ");
  const headers = { ...TAR, ...(omitted && { "Knot-Omitted-Services": omitted }) };
  return withConnection(
    c,
    deps,
    "export",
    async (connection) => streamResponse(c, connection, await connection.exportVolumes(), headers),
  );
}

function pathIn(c: Context): string {
  const path = c.req.query("path") ?? "";
  if (path.startsWith("/") && !path.includes("\0")) return path;
  throw new ApiError(400, "invalid_request", "An absolute path is required, such as ?path=/home", {
    fields: { path: "must be an absolute path" },
  });
}

function checked<T>(schema: z.ZodType<T>, input: unknown): T {
  const result = check(schema, input);
  if (result.ok) return result.value;
  throw new ApiError(400, "invalid_request", "Invalid request", { fields: result.fields });
}
