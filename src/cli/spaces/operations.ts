/** The commands that wait for and cancel any long-running work on a space. */

import { Command, Option } from "commander";
import { printable } from "../../base/mod.ts";
import type { OperationReport } from "../../model/spaces/mod.ts";
import { CommandFailure } from "../failure.ts";
import type { Io } from "../io/io.ts";
import { printJson } from "../io/print_json.ts";
import { OperationsClient, type SpaceActivity } from "./operations_client.ts";
import { follow, hasEnded, type Progress } from "./progress.ts";
import { parseSeconds } from "../duration.ts";

/** The kinds of operation. */
export const KINDS: readonly OperationReport["kind"][] = [
  "move",
  "snapshot",
  "restore",
  "fork",
  "recovery",
  "setup",
  "rebuild",
];

const WAIT_HELP = `
The exit code is 1 if that work fails or is cancelled, or after the timeout. If nothing is in progress, the command
reports how the latest request ended. Interrupting the command cancels nothing.

Example:
  knot spaces restore web-shop --snapshot latest --yes --no-wait && knot spaces wait web-shop --timeout 10m`;

const CANCEL_HELP = `
A cancelled move or restore leaves the space as it was. A cancelled fork or recovery leaves the new space without files.
The exit code is 1 if nothing is in progress, or if the work is too far advanced to be cancelled.

Example:
  knot spaces cancel web-shop --kind restore`;

/** Creates `knot spaces wait`. */
export function waitCommand(io: Io): Command {
  return new Command("wait")
    .description("wait for a space's start, stop, setup, rebuild, move, snapshot, restore, fork or recovery")
    .argument("<NAME>", "name or ID")
    .option("--timeout <DURATION>", "give up after this long, such as 90s or 10m", parseSeconds)
    .option("--json", "print the space's state and operations as JSON")
    .addHelpText("after", WAIT_HELP)
    .action(async (name: string, { timeout, json }: { timeout?: number; json?: true }) => {
      const client = await OperationsClient.open(io, name, `Cannot wait for space "${name}"`);
      const followed = new Set<string>();
      let wasStarting = false;
      const activity = await follow(io, {
        read: () => client.read(),
        timeoutMs: timeout === undefined ? undefined : timeout * 1_000,
        interruptNote:
          `The work continues. Cancel an operation with knot spaces cancel ${name}, or a start with knot spaces stop ${name}`,
        isEnded: isIdle,
        describe(activity) {
          for (const operation of activity.operations) if (!hasEnded(operation)) followed.add(operation.kind);
          wasStarting ||= activity.space.state === "starting";
          return describeActivity(activity);
        },
      });
      const { space, operations } = activity, { state, status } = space; // A server before 0.5 sends no `status`.
      if (json) printJson(io, { state, status, operations });
      if (!isIdle(activity)) {
        throw new CommandFailure(
          printable(`Timed out waiting for space "${name}". ${describeActivity(activity).message}`),
        );
      }
      const relevant = operations.filter(({ kind, is_latest }) => is_latest || followed.has(kind));
      const failures = relevant.filter(({ phase }) => phase !== "done").map(({ message }) => message);
      // A failed update stays on record until the next start or stop, so it is old news after a later snapshot or restore.
      const isSuperseded = relevant.some(({ kind }) => kind !== "setup");
      if (failures.length === 0) failures.push(...describeFailedStart(space, { wasStarting, isSuperseded }));
      if (failures.length > 0) throw new CommandFailure(failures.map((line) => printable(`Space "${name}": ${line}`)));
      if (json) return;
      printLines(io, [...relevant.map(({ message }) => message), `Space "${name}" is ${state}`]);
      if (status?.severity === "warning" || status?.severity === "error") {
        io.stderr(`Warning: ${printable(`${status.label}. ${status.reason}`)}\n`);
      }
    });
}

/** Creates `knot spaces cancel`. */
export function cancelCommand(io: Io): Command {
  return new Command("cancel")
    .description("cancel a space's setup, rebuild, move, snapshot, restore, fork or recovery")
    .argument("<NAME>", "name or ID")
    .addOption(new Option("--kind <KIND>", "cancel only this kind of work (default: all)").choices(KINDS))
    .option("--no-wait", "return once the request is recorded")
    .option("--json", "print the cancelled operations as JSON")
    .addOption(new Option("-y, --yes").hideHelp()) // Scripts pass it out of habit. A cancellation loses no files.
    .addHelpText("after", CANCEL_HELP)
    .action(async (name: string, { kind, wait, json }: { kind?: string; wait: boolean; json?: true }) => {
      const client = await OperationsClient.open(io, name, `Cannot cancel the work on space "${name}"`);
      const ongoing = (await client.read()).operations.filter((one) =>
        !hasEnded(one) && (kind ?? one.kind) === one.kind
      );
      if (ongoing.length === 0) throw new CommandFailure(`Space "${name}" has no ${kind ?? "operation"} in progress`);
      const failures: string[] = [], accepted = new Set<string>();
      for (const operation of ongoing) {
        await client.cancel(operation).then(() => accepted.add(operation.id), (error) => {
          if (!(error instanceof CommandFailure)) throw error;
          failures.push(error.message);
        });
      }
      const { operations } = await follow(io, {
        read: async () => {
          const { space, operations } = await client.read();
          return { space, operations: operations.filter(({ id }) => accepted.has(id)) };
        },
        // A host that is down finds the request when it returns, which may be never.
        isEnded: ({ space, operations }) => !wait || operations.every(hasEnded) || space.host_state !== "reachable",
        describe: describeActivity,
        interruptNote: `The cancellation continues. Follow it with knot spaces wait ${name}`,
      });
      const late = operations.filter(({ phase }) => phase === "done" || phase === "failed");
      failures.push(
        ...late.map(({ kind, message }) => printable(`The ${kind} of space "${name}" ended first. ${message}`)),
      );
      if (json) printJson(io, { operations });
      else printLines(io, operations.filter((one) => !late.includes(one)).map((one) => describeCancelled(name, one)));
      if (failures.length > 0) throw new CommandFailure(failures);
    });
}

/** Checks whether a space has no work in progress. */
export function isIdle({ space, operations }: SpaceActivity): boolean {
  return operations.every(hasEnded) && !["starting", "stopping", "waiting"].includes(space.state) && !space.is_updating;
}

/** Describes the work in progress on a space. */
export function describeActivity({ space: { state, reason, is_updating }, operations }: SpaceActivity): Progress {
  const operation = operations.find((operation) => !hasEnded(operation));
  if (operation) return { message: operation.message, step: operation.progress ? operation.step : undefined };
  return { message: `The space is ${is_updating ? "being updated" : state}${reason && `: ${reason}`}` };
}

/** Explains why a space without work in progress is not in the state that was requested last, if it is not. */
function describeFailedStart(
  space: SpaceActivity["space"],
  { wasStarting, isSuperseded }: { wasStarting: boolean; isSuperseded: boolean },
): string[] {
  const { state, reason, update_failed, host_state = "reachable" } = space;
  if (host_state !== "reachable") return [`Its host is ${host_state}, so its state is unknown`];
  if (update_failed && !isSuperseded) return [`The update failed: ${update_failed}`];
  const hasFailed = state === "failed" || (wasStarting && state === "stopped");
  return hasFailed ? [`The space is not running. ${reason || "It was stopped by another request"}`] : [];
}

function describeCancelled(name: string, { kind, phase, message }: OperationReport): string {
  if (phase !== "cancelled" || (kind !== "fork" && kind !== "recovery")) return message;
  return `${message}. Space "${name}" has no files: delete it, or fill it from a snapshot with knot spaces restore`;
}

function printLines(io: Io, lines: readonly string[]): void {
  io.stdout(lines.map((line) => `${printable(line)}\n`).join(""));
}
