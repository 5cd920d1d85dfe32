import { printable } from "../../base/mod.ts";
import { CommandFailure } from "../failure.ts";
import type { Io } from "../io/io.ts";
import { type Remote, remoteOf, type ResponseOf } from "../client/remote.ts";
import { poll } from "./progress.ts";
import { confirmOnTerminal, willAsk, type YesOption } from "../io/confirm.ts";
import { type JsonOption, printResult } from "../io/print_json.ts";

/** Allows pulling a multi-gigabyte image over a slow connection. */
export const WAIT_MS_MAX = 60 * 60_000;
/** After this long, the cause of a delay is also printed without a terminal. */
const QUIET_MS = 30_000;

/** A space as `knot spaces show` receives it. */
export type SpaceDetails = ResponseOf<"GET /api/spaces/:id">;
/** A space in a list, which lacks some details. */
export type ListedSpace = ResponseOf<"GET /api/spaces">["spaces"][number];
/** A space in either form. */
export type AnySpace = SpaceDetails | ListedSpace;

/** Returns a space's API path. */
export function addressOf(name: string): string {
  return `/api/spaces/${encodeURIComponent(name)}`;
}

/** Checks whether a space is known not to be running, in order to explain a result. Never rejects. */
export function isNotRunning(io: Io, name: string): Promise<boolean> {
  return remoteOf(io).request("GET /api/spaces/:id", { id: name, errorPrefix: "" })
    .then(({ state }) => state !== undefined && state !== "waiting" && state !== "running", () => false);
}

/** Returns the remedy for a space that is not running. */
export function startHint(name: string): string {
  return `Start it with knot spaces start ${name}`;
}

/** Like `confirmOnTerminal`, but first reports a space that does not exist, instead of asking about it. */
export async function confirmForSpace(
  io: Io,
  options: YesOption,
  { name, errorPrefix, question }: { name: string; errorPrefix: string; question: string },
): Promise<void> {
  if (willAsk(io, options)) await remoteOf(io).request("GET /api/spaces/:id", { id: name, errorPrefix });
  await confirmOnTerminal(io, options, question);
}

/** Asks on a terminal before an action discards one space's files: any update, and a stop or restart on a scheduler. */
export async function confirmAction(io: Io, action: string, name: string, options: YesOption): Promise<void> {
  if (action === "start" || !willAsk(io, options)) return;
  const call = { id: name, errorPrefix: `Cannot ${action} space "${name}"` };
  const { platform, state } = await remoteOf(io).request("GET /api/spaces/:id", call);
  if (action !== "update" && !(state === "running" && ["nomad", "kubernetes"].includes(platform))) return;
  await confirmOnTerminal(
    io,
    options,
    `The ${action} of space "${name}" discards its files outside volumes. Continue?`,
  );
}

/** Prints the message of a command that changed a space or, with `--json`, the space as `knot spaces show` does. */
export async function printSpaceResult(
  io: Io,
  options: JsonOption,
  { name, text }: { name: string; text: string },
): Promise<void> {
  const call = { id: name, errorPrefix: `The request succeeded, but space "${name}" cannot be read` };
  printResult(io, options, { text, json: options.json && await remoteOf(io).request("GET /api/spaces/:id", call) });
}

/** Polls until the space reaches `state` and returns it. Throws a `CommandFailure` if it fails. */
export async function settled(
  remote: Remote,
  io: Io,
  { name, errorPrefix, state }: { name: string; errorPrefix: string; state: string },
): Promise<SpaceDetails> {
  const quietUntilMs = io.nowMs() + QUIET_MS,
    read = () => remote.request("GET /api/spaces/:id", { id: name, errorPrefix });
  let printed = "";
  const interruptNote = state === "stopped"
    ? `The space continues to stop. To reverse that, run knot spaces start ${name}`
    : `The space continues to start. Follow it with knot spaces wait ${name}, or cancel it with knot spaces stop ${name}`;
  for await (const space of poll(io, read, { timeoutMs: WAIT_MS_MAX, interruptNote })) {
    if (space.state === state) return space;
    const { reason = "" } = space;
    if (space.state === "failed" || space.state === "stopped") { // A schedule, for example, can stop a starting space.
      throw new CommandFailure(printable(`${errorPrefix}: ${reason || "the space was stopped by another request"}`));
    }
    const status = space.state === "waiting" ? describeWait(space) : `${space.state}${reason && `: ${reason}`}`;
    const isStalled = (reason !== "" || space.state === "waiting") && io.nowMs() >= quietUntilMs;
    if (status !== printed && (io.stdoutIsTerminal || isStalled)) {
      io.stderr(`${printable(status)} …\n`);
      printed = status;
    }
  }
  throw new CommandFailure(`${errorPrefix}: timed out after an hour. Check its status with knot spaces show ${name}`);
}

function describeWait({ node_hostname }: SpaceDetails): string {
  return node_hostname
    ? `waiting for ${node_hostname}, which is unreachable`
    : "waiting for the space's server to join the cluster";
}

/**
 * Returns the name that addresses another user's space: `OWNER--NAME`. Without `qualified_name`, which servers before
 * 0.5 omit, a deleted owner's space has only its ID.
 */
export function qualifiedNameOf(
  { space_id, name, username, qualified_name }: Pick<AnySpace, "space_id" | "name" | "username"> & {
    qualified_name?: string;
  },
): string {
  return qualified_name ?? (username ? `${username}--${name}` : space_id);
}
