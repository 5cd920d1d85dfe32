import { Command, InvalidArgumentError } from "commander";
import { formatRfc3339 } from "../../base/mod.ts";
import type { Invitation } from "../../cluster/links/mod.ts";
import type { WithServer } from "../admin/connection.ts";
import { CommandFailure } from "../failure.ts";
import type { Io } from "../io/io.ts";
import { tableOf, timeCell } from "../io/table.ts";
import { formatResult, type JsonOption, jsonOption } from "../io/print_json.ts";
import { confirmOnTerminal, type YesOption, yesOption } from "../io/confirm.ts";

const MS_PER_UNIT: Readonly<Record<string, number>> = { s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000 };
/** A token is worth all of the cluster's secrets, so none stays valid indefinitely. */
const LIFETIME_DAYS_MAX = 7;

/** `knot cluster invite`: prints a token with which one new server can join. */
export function clusterInviteCommand(io: Io, atServer: WithServer): Command {
  const command = new Command("invite")
    .description("print a single-use token with which a new server joins")
    .option("--expires <DURATION>", `lifetime of the token, up to ${LIFETIME_DAYS_MAX}d (default 1h)`, parseLifetimeMs)
    .option("--json", "print JSON")
    .addHelpText(
      "after",
      "\nWhoever redeems the token receives the cluster's keys. The new server must be able to reach this one.\n\n" +
        "Examples:\n" +
        "  knot cluster invite\n" +
        "  knot cluster invite --expires 10m | ssh knot2 sudo knot cluster join --url https://knot2.example.com",
    );
  return command.action(({ expires = MS_PER_UNIT.h, json }: { expires?: number; json?: true }) =>
    atServer(command, async (admin) => {
      const outcome = await admin.invite(expires);
      if (outcome.kind === "failed") throw new CommandFailure(`Cannot create an invitation: ${outcome.reason}`);
      const invitation = invitationJson(outcome.invitation);
      if (json) return JSON.stringify({ ...invitation, token: outcome.token }, null, 2);
      io.stderr(
        `Invitation ${invitation.id} admits one server until ${timeCell(invitation.expires_at)}. ` +
          'On that server, run "sudo knot cluster join" and paste this token:\n',
      );
      return outcome.token;
    })
  );
}

/** `knot cluster invitations`: lists the invitations that this server has issued. */
export function clusterInvitationsCommand(atServer: WithServer): Command {
  const command = new Command("invitations")
    .description("list the invitations that this server has issued")
    .option("--json", "print JSON")
    .addHelpText("after", "\nExample:\n  knot cluster invitations");
  return command.action(({ json }: { json?: true }) =>
    atServer(command, async (admin) => {
      const outcome = await admin.listInvitations();
      if (outcome.kind === "failed") throw new CommandFailure(`Cannot list invitations: ${outcome.reason}`);
      const invitations = outcome.invitations.map(invitationJson);
      if (json) return JSON.stringify(invitations, null, 2);
      if (invitations.length === 0) return 'This server has issued no invitations. Run "knot cluster invite"';
      const rows = invitations.map(({ id, state, created_at, expires_at, used_by }) => {
        const joiner = used_by === null ? "" : `${used_by.hostname} (${used_by.address})`;
        return [id, state, timeCell(created_at), timeCell(expires_at), joiner];
      });
      return tableOf([["ID", "STATE", "CREATED", "EXPIRES", "USED BY"], ...rows]).trimEnd();
    })
  );
}

/** `knot cluster revoke`: makes an invitation's token useless. */
export function clusterRevokeCommand(io: Io, atServer: WithServer): Command {
  const command = new Command("revoke")
    .description("revoke an invitation that this server has issued")
    .argument("<ID>", "ID of the invitation, from knot cluster invitations").addOption(yesOption()).addOption(
      jsonOption(),
    )
    .addHelpText("after", "\nExample:\n  knot cluster revoke 3f9c1a7be204");
  return command.action((id: string, options: JsonOption & YesOption) =>
    atServer(command, async (admin) => {
      await confirmOnTerminal(io, options, `No server can join with its token afterwards. Revoke invitation ${id}?`);
      const outcome = await admin.revokeInvitation(id);
      if (outcome.kind === "failed") throw new CommandFailure(`Cannot revoke invitation "${id}": ${outcome.reason}`);
      if (outcome.invitation.state !== "used") {
        return formatResult(options, { text: `Revoked invitation ${id}`, json: invitationJson(outcome.invitation) });
      }
      throw new CommandFailure(
        `Invitation ${id} cannot be redeemed again, but a server has already used it and has the cluster's keys. ` +
          'To remove that server, run "knot cluster forget SERVER --stolen", or "knot cluster rotate-key" if it is not ' +
          "a member yet",
      );
    })
  );
}

function invitationJson({ id, state, createdAtMs, expiresAtMs, usedBy }: Invitation) {
  const times = { created_at: formatRfc3339(createdAtMs), expires_at: formatRfc3339(expiresAtMs) };
  return { id, state, ...times, used_by: usedBy ?? null };
}

function parseLifetimeMs(text: string): number {
  const [, amount, unit] = /^(\d{1,9})([smhd])$/.exec(text) ?? [];
  const lifetimeMs = Number(amount) * MS_PER_UNIT[unit];
  if (lifetimeMs > 0 && lifetimeMs <= LIFETIME_DAYS_MAX * MS_PER_UNIT.d) return lifetimeMs;
  throw new InvalidArgumentError(`Use a duration from 1s to ${LIFETIME_DAYS_MAX}d, such as 10m or 2h.`);
}
