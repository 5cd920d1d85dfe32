import { Command } from "commander";
import { printable, systemClock, withTimeout } from "../../base/mod.ts";
import { CommandFailure } from "../failure.ts";
import type { Io } from "../io/io.ts";
import { linesOf } from "../io/lines.ts";
import { failoverOf } from "../client/failover.ts";
import { remoteOf } from "../client/remote.ts";

/** Read timeout. The server sends a keep-alive every 15 s. */
const READ_TIMEOUT_MS = 45_000;

/** A change event from the server. */
interface Change {
  /** `users:changed`. */
  readonly type: string;
  readonly payload?: { readonly id?: string };
}

/** `knot events`: prints change events. */
export function eventsCommand(io: Io): Command {
  return new Command("events")
    .description("wait for the next change event and print it")
    .option("--follow", "stream events until interrupted")
    .option("--json", "print one JSON object per line")
    .addHelpText("after", "\nExamples:\n  knot events --follow\n  knot events --follow --json | jq -r .type")
    .action(async ({ follow, json }: { follow?: true; json?: true }) => {
      const server = await failoverOf(io).server();
      const errorPrefix = "Cannot stream events";
      const call = remoteOf(io).call({ path: "/api/events", errorPrefix, isStream: true });
      const response = await readWithTimeout(server, call);
      for await (const change of changesIn(response.body!, server)) {
        if (change.type === "auth:required") {
          throw new CommandFailure(
            `${errorPrefix}: ${server} no longer accepts the token. Run knot connect ${server}`,
          );
        }
        io.stdout(
          json ? `${JSON.stringify(change)}\n` : `${printable(`${change.type}  ${change.payload?.id ?? ""}`)}\n`,
        );
        if (!follow || io.hasNoReader()) return;
      }
      throw new CommandFailure(`${server} closed the event stream: run the command again`);
    });
}

/** Awaits the next read. Throws a `CommandFailure` on timeout or end of stream. */
async function readWithTimeout<T>(server: string, work: Promise<T | undefined>): Promise<T> {
  const result = await withTimeout(systemClock, READ_TIMEOUT_MS, work);
  if (result === undefined) {
    throw new CommandFailure(`The event stream from ${server} timed out: run the command again`);
  }
  return result;
}

/** Parses server-sent events (HTML Standard §9.2) in knot's format, where the data is one line of JSON. */
async function* changesIn(body: ReadableStream<Uint8Array>, server: string): AsyncGenerator<Change> {
  const lines = linesOf(body);
  while (true) {
    const next = await readWithTimeout(server, lines.next().catch(() => undefined)); // The connection dropped.
    if (next.done) return;
    if (!next.value.startsWith("data: ")) continue;
    const change = JSON.parse(next.value.slice("data: ".length));
    if (typeof change.type === "string") yield change; // The initial event has no type.
  }
}
