import { Argument, Command } from "commander";
import type { Admin } from "../../ops/admin/mod.ts";
import type { WithServer } from "../admin/connection.ts";
import { CommandFailure } from "../failure.ts";
import { generateKey } from "../server/genkey.ts";
import type { Io } from "../io/io.ts";
import { confirmRemoval } from "./affected.ts";
import { yesOption } from "../io/confirm.ts";
import { type CommandResult, formatResult, jsonOption } from "../io/print_json.ts";

type ForgetResult = Awaited<ReturnType<Admin["forgetMember"]>>;
type Removed = Extract<Awaited<ReturnType<Admin["removeStolen"]>>, { kind: "removed" }>;

interface ForgetOptions {
  readonly stolen?: true;
  readonly endSessions?: boolean;
  readonly yes?: true;
}

/** `knot cluster forget SERVER`: removes a server that is permanently gone. */
export function clusterForgetCommand(io: Io, atServer: WithServer): Command {
  const command = new Command("forget")
    .description("permanently remove a dead server from the cluster")
    .addArgument(new Argument("<SERVER>", "server ID, address, hostname or zone, as listed by knot cluster members"))
    .addHelpText(
      "after",
      "\n" +
        "A removed server that reconnects shuts down, and joins as a new member when restarted.\n\n" +
        "--stolen also rotates the cluster key, which locks out the server and any copy of its disk.\n" +
        "API tokens and sign-in sessions are stored as hashes. Add --end-sessions if the server was compromised " +
        "while running.\n\n" +
        "Examples:\n" +
        "  knot cluster forget knot3.internal:3100\n" +
        "  knot cluster forget 7f03c2 --stolen",
    )
    .option("--stolen", "the server or its disk is compromised")
    .option("--end-sessions", "with --stolen: revoke all sign-in sessions and API tokens")
    .addOption(yesOption()).addOption(jsonOption());
  return command.action((node: string, { stolen, endSessions = false, yes }: ForgetOptions) => {
    if (endSessions && !stolen) throw new CommandFailure("--end-sessions requires --stolen");
    return atServer(command, async (admin) => {
      if (node !== "") await confirmRemoval(io, admin, { member: node, allowsLive: stolen === true, endSessions, yes });
      const result = await (stolen ? removeStolen(admin, { node, endSessions }) : forget(admin, node));
      return formatResult(command.opts(), result);
    });
  });
}

async function removeStolen(
  admin: Admin,
  { node, endSessions }: { node: string; endSessions: boolean },
): Promise<CommandResult> {
  const outcome = await admin.removeStolen({ member: node, key: generateKey(), endSessions });
  if (outcome.kind !== "removed") throw failureFor(`Cannot remove "${node}"`, outcome);
  const text = [
    `Removed ${forgotten(outcome)} and rotated the cluster key`,
    ...describeRollout(outcome.stillTrusting),
    ...exposed(outcome.exposure),
    outcome.endedSessions === undefined
      ? "Sessions and API tokens are stored as hashes and cannot be recovered from the disk"
      : `Revoked ${outcome.endedSessions} sessions and API tokens`,
    'Set server.cluster.key on each server to the output of "knot cluster key"',
    'Replace server.encrypt before you replace the secrets above: "knot admin reseal --help" lists the steps',
    "Take a new backup of each server: one that is restored from an older backup trusts the stolen server again",
  ].join("\n");
  const still_trusting = outcome.stillTrusting?.map(({ nodeId }) => nodeId) ?? null;
  return { text, json: { node_id: outcome.nodeId, address: outcome.address, still_trusting, message: text } };
}

/** Lists the servers that the stolen one can still connect to, with the remedy. */
function describeRollout(stillTrusting: Removed["stillTrusting"]): string[] {
  if (stillTrusting === undefined) return [];
  if (stillTrusting.length === 0) return ["Every server now rejects its key pair and the old cluster key"];
  return [
    "Warning: these servers have not confirmed the change and still trust the stolen server:",
    ...stillTrusting.map(({ label, address, state, nodeId }) => `  ${label}  ${address}  ${state}  ${nodeId}`),
    "An attacker can read and change records through them. For each one:",
    "  Allow only your other servers to exchange cluster traffic with it, then start or reconnect it.",
    '  Keep that firewall rule until "knot cluster members" shows it alive and in sync.',
    '  If an attacker may have reached it, or it will not return, run "knot cluster forget ID --stolen" for it too.',
  ];
}

/** Lists each exposed secret with its remedy. */
function exposed(
  { passwords, oneTimeCodes, servicePasswords, gitSecrets, personalSecrets, snapshotPasswords, variables }:
    Removed["exposure"],
): string[] {
  return [
    "The stolen disk exposes:",
    `  ${passwords} password hashes: ask users to change weak passwords`,
    ...(oneTimeCodes > 0 ? [`  ${oneTimeCodes} TOTP secrets: run knot admin reset-totp USER`] : []),
    ...(servicePasswords > 0
      ? [`  ${servicePasswords} service passwords: ask users to run knot users service-password --generate`]
      : []),
    ...(gitSecrets ? [`  ${gitSecrets} Git keys and credentials: ask users to revoke them at their Git hosts`] : []),
    ...(personalSecrets ? [`  ${personalSecrets} personal secrets: ask users to revoke and replace them`] : []),
    ...(snapshotPasswords ? [`  ${snapshotPasswords} snapshot passwords: replace the storage's credentials`] : []),
    ...(variables.length > 0 ? [`  ${variables.length} template variables: ${variables.join(", ")}`] : []),
    "  the configuration, including server.encrypt and the TLS private key",
    "  the keys by which clients recognize the cluster: ask users to run knot connect and knot ssh-config update",
  ];
}

async function forget(admin: Admin, node: string): Promise<CommandResult> {
  const outcome = await admin.forgetMember(node);
  if (outcome.kind !== "forgotten") throw failureFor(`Cannot forget "${node}"`, outcome);
  const json = { node_id: outcome.nodeId, address: outcome.address };
  return { text: `Forgot ${forgotten(outcome)}${sparedNote(outcome)}`, json };
}

function failureFor(errorPrefix: string, outcome: Exclude<ForgetResult, { kind: "forgotten" }>): CommandFailure {
  switch (outcome.kind) {
    case "not_found":
      return new CommandFailure(
        `${errorPrefix}: no server has this ID, address, hostname or zone (see knot cluster members)`,
      );
    case "ambiguous":
      return new CommandFailure(
        `${errorPrefix}: multiple servers match; specify one by ID: ${outcome.nodeIds.join(", ")}`,
      );
    case "alive":
      return new CommandFailure(
        `${errorPrefix}: the server is alive or was seen recently. Run knot cluster leave on it, or stop it and retry ` +
          "once it is marked dead",
      );
    case "failed":
      return new CommandFailure(`${errorPrefix}: ${outcome.reason}`);
  }
}

function forgotten({ nodeId, address }: { nodeId: string; address: string }): string {
  return address === "" ? nodeId : `${address}, id ${nodeId}`;
}

function sparedNote({ spared }: { spared: number }): string {
  if (spared === 0) return "";
  return spared === 1
    ? "; kept one live server with the same name"
    : `; kept ${spared} live servers with the same name`;
}
