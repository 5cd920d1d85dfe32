import { Buffer } from "node:buffer";
import { type Context, Hono } from "hono";
import { z } from "zod";
import { Permission, type PermissionNumber } from "../accounts/mod.ts";
import { check } from "../base/mod.ts";
import { DriverError, type Process } from "../drivers/mod.ts";
import { archiveOfOwner, type Place, runProgram, volumeArchive } from "../spaces/mod.ts";
import { answer } from "./answer.ts";
import { ApiError } from "./api_error.ts";
import { mediaType, readBody } from "./body.ts";
import { credentialsOf, type Gate } from "./gate.ts";
import { lineStream } from "./line_stream.ts";
import type { ApiParts, SignedIn } from "./parts.ts";
import { askElsewhere, spaceIn } from "./spaces.ts";

/** What one answer of `run-command` may hold, in bytes; `exec` streams any number. */
const OUTPUT_BYTES_MAX = 1024 * 1024;
const COMMAND_SECONDS = 60, COMMAND_SECONDS_MAX = 3_600;
const LINES_MAX = 10_000;

const line = z.string().max(8_192);
/** What `run-command` takes. */
export const RunRequest = z.object({
  command: line.min(1),
  args: z.array(line).max(1_000).nullish(),
  timeout: z.number().min(0).max(COMMAND_SECONDS_MAX).nullish(),
  workdir: line.nullish(),
});
/** What `exec` takes. */
export const ExecRequest = z.object({
  command: z.array(line).min(1).max(1_000),
  workdir: line.default(""),
  /** Standard input, in base64. A longer one is the body itself, with `command` and `workdir` in the query. */
  input: z.base64().default(""),
});

/** Routes below `/api/spaces/{id}` that look into the container: only its own server can answer them. `closing` ends their streams. */
export function insideRoutes(parts: ApiParts, gate: Gate, closing: AbortSignal): Hono<SignedIn> {
  const routes = new Hono<SignedIn>();

  /** The container. @throws {ApiError} 404, 421 with the right server, 400 without a container, as the original */
  const placeOf = (c: Context<SignedIn>): Place => {
    const place = parts.spaces.whereIs(spaceIn(c, parts));
    if (place.kind === "here") return place;
    throw place.kind === "nowhere" ? new ApiError(400, place.reason) : askElsewhere(place);
  };

  /** Goes on for as long as the caller may see it. */
  const lines = (c: Context<SignedIn>, permission: PermissionNumber, source: Parameters<typeof lineStream>[2]) => {
    const credentials = credentialsOf(c); // The request may be gone later.
    const id = spaceIn(c, parts).space_id;
    const isAllowed = () => {
      const principal = parts.accounts.signIn.authenticate(credentials);
      return principal?.can(permission) === true && parts.spaces.service.get(principal, id) !== undefined;
    };
    return lineStream(c, { clock: parts.clock, closing, isAllowed }, source);
  };

  routes.get("/:id/logs", gate.permit(Permission.ViewLogs), (c) => {
    const { engine, containerId } = placeOf(c);
    const wanted = c.req.query("tail") ?? "1000";
    const tail = /^\d+$/.test(wanted) ? Math.min(LINES_MAX, Number(wanted)) : LINES_MAX;
    const follow = c.req.query("follow") === "true";
    return lines(c, Permission.ViewLogs, (signal) => engine.logs(containerId, { tail, follow, signal }));
  });

  routes.get("/:id/usage/current", gate.permit(Permission.UseSpaces, { or: [Permission.ManageSpaces] }), async (c) => {
    const { engine, containerId } = placeOf(c);
    const usage = await asked(engine.usage(containerId));
    return answer(c, {
      cpu_percent: usage.cpuPercent,
      memory_used_bytes: usage.memoryBytes,
      memory_limit_bytes: usage.memoryLimitBytes,
      disk_used_bytes: 0,
      disk_limit_bytes: 0,
    });
  });

  routes.post("/:id/run-command", gate.permit(Permission.RunCommands), async (c) => {
    const { command, args, timeout, workdir } = checked(RunRequest, await readBody(c));
    const program = await asked(runProgram(placeOf(c), { command: [command, ...args ?? []], workdir: workdir ?? "" }));
    const seconds = timeout || COMMAND_SECONDS;
    let cutOff = "";
    const cut = (reason: string) => {
      cutOff ||= reason;
      void program.hangUp();
    };
    const stop = parts.clock.after(seconds * 1_000, () => cut(`The command did not end within ${seconds} s`));
    const leave = () => cut("Nobody waits for the command any more");
    c.req.raw.signal.addEventListener("abort", leave);
    const decoder = new TextDecoder();
    let output = "", bytes = 0;
    try {
      await program.process.closeInput();
      for await (const part of program.output) {
        bytes += part.bytes.length;
        if (bytes > OUTPUT_BYTES_MAX) {
          cut("The command was cut off: it wrote more than 1 MiB");
          break;
        }
        output += decoder.decode(part.bytes, { stream: true });
      }
      const code = cutOff === "" ? await program.process.exitCode() : undefined;
      const error = cutOff || (code === 0 ? "" : `The command ended with code ${code ?? "unknown"}`);
      return answer(c, { success: code === 0, output, error });
    } finally {
      stop();
      c.req.raw.signal.removeEventListener("abort", leave);
      program.process.close();
    }
  });

  routes.post("/:id/exec", gate.permit(Permission.RunCommands), async (c) => {
    const isRaw = mediaType(c) === "application/octet-stream";
    const asWritten = isRaw
      ? { command: c.req.queries("command"), workdir: c.req.query("workdir") }
      : await readBody(c);
    const { command, workdir, input } = checked(ExecRequest, asWritten);
    const program = await asked(runProgram(placeOf(c), { command, workdir }));
    void feed(program.process, isRaw ? c.req.raw.body : new Blob([Buffer.from(input, "base64")]).stream());
    return lines(c, Permission.RunCommands, async function* (signal) {
      signal.addEventListener("abort", () => void program.hangUp());
      for await (const { stream, bytes } of program.output) yield { [stream]: Buffer.from(bytes).toString("base64") };
      yield { exit_code: await program.process.exitCode() ?? -1 };
    });
  });

  const copy = gate.permit(Permission.CopyFiles, { secret: true });
  routes.get("/:id/files", copy, async (c) => {
    const { engine, containerId } = placeOf(c);
    if (c.req.method === "HEAD") {
      const isFolder = await asked(engine.isFolder(containerId, pathIn(c)));
      return c.body(null, 200, { "Knot-Folder": String(isFolder) });
    }
    return c.body(await asked(engine.readFiles(containerId, pathIn(c))), 200, { "Content-Type": "application/x-tar" });
  });
  routes.put("/:id/files", copy, async (c) => {
    const place = placeOf(c);
    const folder = pathIn(c);
    const sent = c.req.raw.body ?? new Blob([]).stream();
    const archive = c.req.query("owner") === "folder" ? await archiveOfOwner(place, { folder, archive: sent }) : sent;
    await asked(place.engine.writeFiles(place.containerId, folder, archive));
    return c.body(null, 200);
  });
  routes.get("/:id/volumes", copy, async (c) => {
    return c.body(await asked(volumeArchive(placeOf(c))), 200, { "Content-Type": "application/x-tar" });
  });
  return routes;
}

/** Gives a command its input, for as long as it reads. */
async function feed(process: Process, bytes: ReadableStream<Uint8Array> | null): Promise<void> {
  try {
    for await (const chunk of bytes ?? []) await process.write(chunk);
    await process.closeInput();
  } catch {
    // It has read enough, or its client has gone: the output tells how it ended.
  }
}

/** An absolute path in the container. */
function pathIn(c: Context): string {
  const path = c.req.query("path") ?? "";
  if (path.startsWith("/") && !path.includes("\0")) return path;
  throw new ApiError(400, "Give an absolute path: ?path=/home", { fields: { path: "must be an absolute path" } });
}

function checked<T>(schema: z.ZodType<T>, input: unknown): T {
  const result = check(schema, input);
  if (result.ok) return result.value;
  throw new ApiError(400, "Invalid request", { fields: result.fields });
}

/** What the engine says, or an answer that says why it does not. */
export async function asked<T>(work: Promise<T>): Promise<T> {
  try {
    return await work;
  } catch (error) {
    if (error instanceof DriverError) throw new ApiError(error.kind === "rejected" ? 400 : 503, error.message);
    throw error;
  }
}
