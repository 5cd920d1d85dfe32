import { Argument, Command } from "commander";
import type { Admin } from "../admin/mod.ts";
import type { AtServer } from "./admin_seat.ts";
import { CommandFailure } from "./failure.ts";
import { generateKey } from "./genkey.ts";

type Forgetting = Awaited<ReturnType<Admin["forgetMember"]>>;
type Removed = Extract<Awaited<ReturnType<Admin["removeStolen"]>>, { kind: "removed" }>;

/** `knot cluster forget NODE`: removes a server that will not come back. */
export function clusterForgetCommand(atServer: AtServer): Command {
  const command = new Command("forget")
    .description("remove a server that is gone for good, on every server")
    .addArgument(new Argument("<node>", "its id, address, hostname or zone, as knot cluster members shows them"))
    .addHelpText(
      "after",
      "\nIf it comes back all the same, it stops, and joins as a new server when it is started again." +
        "\n\nWith --stolen the cluster key is changed as well, so that neither the server nor a copy of its disk gets in." +
        "\nAPI tokens and sessions are hashes on its disk. Somebody who was inside while it ran may have seen them: then add --end-sessions." +
        "\n\nExamples:\n  knot cluster forget knot3.internal:3100\n  knot cluster forget 7f03c2 --stolen",
    )
    .option("--stolen", "somebody else has the server, or its disk")
    .option("--end-sessions", "with --stolen: sign everybody out, and delete all API tokens");
  return command.action((node: string, { stolen, endSessions = false }: { stolen?: true; endSessions?: boolean }) => {
    if (endSessions && !stolen) throw new CommandFailure("Cannot end sessions: --end-sessions goes with --stolen");
    return atServer(command, (admin) => stolen ? removeStolen(admin, { node, endSessions }) : forget(admin, node));
  });
}

async function removeStolen(
  admin: Admin,
  { node, endSessions }: { node: string; endSessions: boolean },
): Promise<string> {
  const outcome = await admin.removeStolen({ member: node, key: generateKey(), endSessions });
  if (outcome.kind !== "removed") throw refusal(`Cannot remove "${node}"`, outcome);
  return [
    `Removed ${forgotten(outcome)}, and changed the cluster key`,
    ...describeRollout(outcome.stillTrusting),
    ...exposed(outcome.exposure),
    outcome.endedSessions === undefined
      ? "Sessions and API tokens are hashes there, which open nothing"
      : `Ended ${outcome.endedSessions} sessions and API tokens`,
    'Write what "knot cluster key" prints into the configuration of each server',
  ].join("\n");
}

/** Lists the servers that the stolen one can still connect to, with the remedy. */
function describeRollout(stillTrusting: Removed["stillTrusting"]): string[] {
  if (stillTrusting === undefined) return [];
  if (stillTrusting.length === 0) return ["Every server now rejects its key pair and the old cluster key"];
  return [
    "Warning: these servers have not confirmed the change and still trust the stolen server:",
    ...stillTrusting.map(({ label, address, state, nodeId }) => `  ${label}  ${address}  ${state}  ${nodeId}`),
    "The thief can read and change records through them. For each one:",
    "  Allow only your other servers to exchange cluster traffic with it, then start or reconnect it.",
    '  Keep that firewall rule until "knot cluster members" shows it alive and in sync.',
    '  If the thief may have reached it, or it will not return, run "knot cluster forget ID --stolen" for it too.',
  ];
}

/** A line for each secret that is on the disk, with what to do. */
function exposed({ passwords, oneTimeCodes, servicePasswords, variables }: Removed["exposure"]): string[] {
  return [
    "Its disk can be read by a thief:",
    `  ${passwords} password hashes: weak passwords can be guessed, have them changed`,
    ...(oneTimeCodes > 0 ? [`  ${oneTimeCodes} one-time-code secrets: knot admin reset-totp USER`] : []),
    ...(servicePasswords > 0 ? [`  ${servicePasswords} service passwords: change them on the users' pages`] : []),
    ...(variables.length > 0 ? [`  ${variables.length} template variables: ${variables.join(", ")}`] : []),
    "  its configuration: server.encrypt, and the key of its TLS certificate",
  ];
}

async function forget(admin: Admin, node: string): Promise<string> {
  const outcome = await admin.forgetMember(node);
  if (outcome.kind === "forgotten") return `Forgot ${forgotten(outcome)}${sparedNote(outcome)}`;
  throw refusal(`Cannot forget "${node}"`, outcome);
}

function refusal(tried: string, outcome: Exclude<Forgetting, { kind: "forgotten" }>): CommandFailure {
  switch (outcome.kind) {
    case "not_found":
      return new CommandFailure(
        `${tried}: no server has this id, address, hostname or zone (see knot cluster members)`,
      );
    case "ambiguous":
      return new CommandFailure(`${tried}: several servers match, name one by its id: ${outcome.nodeIds.join(", ")}`);
    case "alive":
      return new CommandFailure(
        `${tried}: it is alive, or was a moment ago. Run knot cluster leave there; or stop it, and try again when it is shown as dead`,
      );
    case "failed":
      return new CommandFailure(`${tried}: ${outcome.reason}`);
  }
}

function forgotten({ nodeId, address }: { nodeId: string; address: string }): string {
  return address === "" ? nodeId : `${address}, id ${nodeId}`;
}

function sparedNote({ spared }: { spared: number }): string {
  if (spared === 0) return "";
  return spared === 1
    ? "; one other server has that name and is not gone"
    : `; ${spared} other servers have that name and are not gone`;
}
