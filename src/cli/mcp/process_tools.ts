import { Buffer } from "node:buffer";
import { z } from "zod";
import { CommandFailure } from "../failure.ts";
import { jsonLines } from "../spaces/output.ts";
import { checkServiceSupport } from "../spaces/services.ts";
import { addressOf } from "../spaces/space.ts";
import { defineTool, space, type Tool, type ToolContext } from "./tool.ts";

const service = z.string().min(1).optional()
  .describe("One of the services in get_space, such as a database. Defaults to the space's own container");

/** The tools that run commands, and show a space's logs and ports. */
export const PROCESS_TOOLS: readonly Tool[] = [
  defineTool({
    name: "run_command",
    description: "Run a command line in Bash (sh if absent), without input, and return its output and exit code. " +
      "Start a server in the background: setsid COMMAND >/tmp/server.log 2>&1 &",
    effect: "destructive",
    reach: "space",
    input: {
      space,
      command: z.string().min(1),
      service,
      workdir: z.string().default("").describe("Defaults to the repository or home directory"),
      timeout_seconds: z.int().min(1).max(3_600).default(50),
    },
    async run({ timeout_seconds, ...request }, context) {
      const timeout = AbortSignal.timeout(timeout_seconds * 1_000);
      try {
        await runCommand(request, { ...context, signal: AbortSignal.any([context.signal, timeout]) });
      } catch (error) {
        if (!timeout.aborted) throw error;
        throw new CommandFailure(
          `The command timed out after ${timeout_seconds} s and was sent SIGHUP. If it ignores that signal, as under nohup, ` +
            "it is still running. Check that before you retry with a higher timeout_seconds",
        );
      }
    },
  }),
  defineTool({
    name: "get_logs",
    description: "Return the last lines of the container's or a service's output, or of the clone and setup scripts.",
    effect: "read",
    reach: "space",
    input: {
      space,
      source: z.enum(["container", "setup"]).default("container"),
      service,
      lines: z.int().min(1).max(2_000).default(200),
    },
    async run({ space, source, service, lines }, { io, remote, output, signal }) {
      const errorPrefix = `Cannot read the log of space "${space}"`;
      if (service && source === "setup") throw new CommandFailure(`${errorPrefix}: services have no setup log`);
      await checkServiceSupport(io, { space, service, errorPrefix });
      const query = new URLSearchParams({
        tail: `${lines}`,
        ...source === "setup" && { source },
        ...service && { service },
      });
      const path = `${addressOf(space)}/logs?${query}`;
      const response = await remote.call({ path, errorPrefix, isStream: true, signal });
      for await (const { text, partial } of jsonLines(response, errorPrefix)) {
        output.append(`${text}${partial ? "" : "\n"}`);
      }
    },
  }),
  defineTool({
    name: "list_ports",
    description: "List a space's declared and listening ports, with the URLs that the user can open in a browser.",
    effect: "read",
    reach: "space",
    input: { space },
    async run({ space }, { remote, output, signal }) {
      const errorPrefix = `Cannot list the ports of space "${space}"`;
      const { ports, discovery_error } = await remote
        .request("GET /api/spaces/:id/ports", { id: space, errorPrefix, isStream: true, signal });
      output.append(JSON.stringify(ports));
      if (discovery_error) throw new CommandFailure(`Cannot detect listening ports: ${discovery_error}`);
    },
  }),
];

/** Streams a command's output. Aborting the request makes the server hang up on the command. */
async function runCommand(
  { space, service, command, workdir }: Record<"space" | "command" | "workdir", string> & { readonly service?: string },
  { io, remote, output, signal }: ToolContext,
): Promise<void> {
  const path = `${addressOf(space)}/exec`, errorPrefix = `Cannot run the command in space "${space}"`;
  await checkServiceSupport(io, { space, service, errorPrefix });
  // Models write Bash, whichever shell the user prefers.
  const json = {
    command: ["sh", "-c", 'exec "$(command -v bash || echo sh)" -c "$1"', "knot", command],
    workdir,
    service,
  };
  const response = await remote.call({ method: "POST", path, json, errorPrefix, isStream: true, signal });
  const decoders = Object.entries({ stdout: new TextDecoder(), stderr: new TextDecoder() });
  for await (const line of jsonLines(response, errorPrefix)) {
    for (const [stream, decoder] of decoders) {
      if (line[stream]) output.append(decoder.decode(Buffer.from(String(line[stream]), "base64"), { stream: true }));
    }
    if (line.exit_code === 0) return output.appendLine("Exit code 0");
    if (line.exit_code !== undefined) throw new CommandFailure(`Exit code ${line.exit_code}`);
  }
  throw new CommandFailure(`${errorPrefix}: the server closed the connection`);
}
