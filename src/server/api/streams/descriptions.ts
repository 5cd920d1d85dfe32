import { z } from "zod";
import { DeleteRequest, ReadRequest, WriteRequest } from "../spaces/files.ts";

const text = z.string(), count = z.number().optional();
const result = z.object({ success: z.boolean(), error: text.optional() });
const webSocket = (summary: string, ...query: string[]) => ({
  summary: `${summary} (WebSocket)`,
  query,
  statuses: [101],
});

/** OpenAPI descriptions of the stream and file routes. */
export const STREAM_ROUTES = {
  "GET /api/ssh": {
    summary: "Get the SSH host key, the caller's public keys, and the spaces they can reach over SSH",
    response: z.object({
      host_key: text,
      spaces: z.array(text),
      keys: z.array(z.object({ type: text, fingerprint: text, comment: text, problem: text.optional() })),
    }),
  },
  "GET /proxy/spaces/{id}/ssh": webSocket("Tunnels SSH to a space", "multiplex"),
  "GET /proxy/spaces/{id}/ssh/": webSocket("Tunnels SSH to a space, at upstream's path", "multiplex"),
  "GET /proxy/spaces/{id}/port/{port}": webSocket("Tunnels TCP to a port of a space", "multiplex"),
  "GET /proxy/spaces/{id}/session": webSocket("Carries a resumable SSH session of the CLI"),
  "GET /proxy/spaces/{id}/session/{port}": webSocket("Carries a resumable port forward of the CLI"),
  "GET /api/spaces/{id}/terminals": {
    summary: "List the caller's terminal sessions in a space",
    response: z.object({
      count: z.number(),
      terminals: z.array(
        z.object({ name: text, shell: text, job: text, created_at: text, detached_at: text.nullable() }),
      ),
    }),
  },
  "GET /proxy/spaces/{id}/exec": webSocket("Runs an interactive command in a space, over a multiplexer"),
  "GET /logs/{id}/stream": webSocket("Streams a space's log"),
  "GET /space-io/{id}/run": webSocket("Runs a shell line in a space"),
  "GET /space-io/{id}/copy": webSocket("Copies one file to or from a space"),
  "POST /api/spaces/{id}/files/read": {
    summary: "Read a file, or a range of its lines",
    body: ReadRequest,
    response: result.extend({ content: text.optional(), size: count, total_lines: count, offset: count, limit: count }),
  },
  "POST /api/spaces/{id}/files/write": {
    summary: "Write a file or create a symbolic link",
    body: WriteRequest,
    response: result.extend({ bytes_written: count }),
  },
  "POST /api/spaces/{id}/files/delete": {
    summary: "Delete a file or directory",
    body: DeleteRequest,
    response: result.extend({ removed: count }),
  },
};
