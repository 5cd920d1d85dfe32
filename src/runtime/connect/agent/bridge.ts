/** The host's side of `runtime/agent/linux/bridges.ts`: an exec whose standard streams lead to the agent. */
import { AgentClient, BridgeDescriptor, READY_LINE } from "../../agent/mod.ts";
import { printable, shellScript } from "../../../base/mod.ts";
import { EndpointStream, StreamError } from "../../../channels/mod.ts";
import type { Exec } from "../launch.ts";
import { asSpaceUser } from "../space_user.ts";
import bridgeScript from "./bridge.sh" with { type: "text" };

/** Enough for an error message. The space controls the output. */
const MAX_DIAGNOSTIC_LENGTH = 1000;

const { input, output, control, lifeline } = BridgeDescriptor;
/** The script's own exit code, and those of a runtime that finds no shell. */
const NO_AGENT = 3, NO_AGENT_CODES = [NO_AGENT, 126, 127];
/** Written to stderr, because the `cat` that reads stdin keeps the exec open. */
const CLOSED_LINE = "knot-bridge-closed";

const BRIDGE = shellScript(bridgeScript, {
  INPUT: input,
  OUTPUT: output,
  CONTROL: control,
  LIFELINE: lifeline,
  NO_AGENT,
  READY_LINE,
  CLOSED_LINE,
});

/** An installed agent. */
export interface AgentInstallation {
  readonly startScript: string;
  readonly directory: string;
}

/** The result of {@link openBridge}. */
export type BridgeOutcome =
  | { readonly kind: "connected"; readonly client: AgentClient }
  | { readonly kind: "absent"; readonly diagnostic: string };

/**
 * Connects to the agent with the given name, of whatever version. Starts one if there is none and `start` is given.
 *
 * @throws {DriverError | StreamError} if it is unknown whether an agent runs.
 */
export async function openBridge(exec: Exec, name: string, start?: AgentInstallation): Promise<BridgeOutcome> {
  const args = [`[${name}]`, ...start ? [start.startScript, start.directory] : []];
  const process = await exec({ command: ["sh", "-c", asSpaceUser(BRIDGE), "knot-bridge", ...args] });
  const chunks = process.output[Symbol.asyncIterator]();
  let stderr = "", exitCode: number | undefined;
  const client = new AgentClient(
    new EndpointStream({
      async read() {
        for (let next = await chunks.next(); !next.done; next = await chunks.next()) {
          if (next.value.stream === "stdout") return next.value.bytes;
          const text = new TextDecoder().decode(next.value.bytes.subarray(0, MAX_DIAGNOSTIC_LENGTH));
          if (text.includes(CLOSED_LINE)) return undefined;
          stderr = (stderr + text).slice(0, MAX_DIAGNOSTIC_LENGTH);
        }
        exitCode = await process.exitCode();
      },
      // Reading detects the exit, after it has collected the error message.
      write: (chunk) => process.write(chunk).catch(() => {}),
      closeWrite: () => process.closeInput(),
      release: () => process.close(),
    }),
  );
  try {
    await client.ports(); // Proves that the agent runs.
    return { kind: "connected", client };
  } catch (cause) {
    client.close();
    const { code, message } = StreamError.from(cause), diagnostic = printable(stderr.trim());
    // Docker reports a missing shell on stdout.
    if (code === "protocol" || NO_AGENT_CODES.includes(exitCode ?? 0)) return { kind: "absent", diagnostic };
    throw new StreamError("disconnected", diagnostic || message, { cause });
  }
}
