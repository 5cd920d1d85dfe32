import { Command } from "commander";
import { printable } from "../../base/mod.ts";
import { collect } from "../collect.ts";
import { CommandFailure } from "../failure.ts";
import type { Io } from "../io/io.ts";
import { type JsonOption, jsonOption, printJson, printResult } from "../io/print_json.ts";
import { remoteOf } from "../client/remote.ts";
import { tableOf } from "../io/table.ts";
import { addressOf, confirmForSpace } from "./space.ts";
import { confirm, type YesOption, yesOption } from "../io/confirm.ts";

const SHARE_WARNING = "Warning: everyone this space is shared with can read all of its files and credentials, " +
  "including your generated Git SSH key, and can reach the ports of your other spaces.\n";
const TRANSFER_WARNING = "The new owner gets all files in the space's volumes, including any credentials. Files " +
  "outside volumes are lost, shares end, ports become private, and personal secrets are removed. Custom fields " +
  "are kept unless they look like credentials.\n";

/** Builds `knot spaces share`. */
export function shareCommand(io: Io): Command {
  return new Command("share")
    .description("share a space with users or groups, or list its shares")
    .argument("<NAME>", "name or ID")
    .argument("[USER...]", "username, email or ID")
    .option("--group <GROUP>", "share with a group (repeatable)", collect)
    .option("--json", "print the shares as JSON")
    .addHelpText("after", "\nExample:\n  knot spaces share web-shop ben chloe --group designers")
    .action(async (name: string, users: string[], { group: groups = [], json }: { group?: string[]; json?: true }) => {
      const remote = remoteOf(io);
      const path = `${addressOf(name)}/share`;
      if (users.length + groups.length > 0) {
        const errorPrefix = `Cannot share space "${name}"`;
        const { headers } = await remote.call({ method: "POST", path, json: { shares: users, groups }, errorPrefix });
        if (!headers.has("Knot-Warnings")) io.stderr(SHARE_WARNING); // Servers before 0.4 send none.
      }
      const { shares } = await remote.request("GET /api/spaces/:id/share", {
        id: name,
        errorPrefix: `Cannot list the shares of space "${name}"`,
      });
      if (json) return printJson(io, shares);
      const rows = shares.map((share) => [share.name, share.kind]);
      io.stdout(rows.length === 0 ? `Space "${name}" is not shared\n` : tableOf([["SHARED WITH", "TYPE"], ...rows]));
    });
}

/** Builds `knot spaces unshare`. */
export function unshareCommand(io: Io): Command {
  return new Command("unshare")
    .description("remove shares of your space, or leave a space that is shared with you")
    .argument("<NAME>", "name or ID")
    .argument("[USER...]", "username, email or ID; without a user or group, all shares are removed")
    .option("--group <GROUP>", "remove a group's share (repeatable)", collect)
    .addOption(yesOption()).addOption(jsonOption())
    .action(
      async (
        name: string,
        users: string[],
        { group: groups = [], ...options }: JsonOption & YesOption & { group?: string[] },
      ) => {
        const query = new URLSearchParams([
          ...users.map((user) => ["user_id", user]),
          ...groups.map((group) => ["group_id", group]),
        ]);
        const errorPrefix = `Cannot unshare space "${name}"`;
        const names = [...query.values()].join(", ");
        const question = `This ends the access of ${
          names || "all its recipients (only yours, if you are one)"
        }. Unshare space "${name}"?`;
        await confirmForSpace(io, options, { name, errorPrefix, question });
        await remoteOf(io).call({ method: "DELETE", path: `${addressOf(name)}/share?${query}`, errorPrefix });
        printResult(io, options, {
          text: `Stopped sharing space "${name}"${names && ` with ${names}`}`,
          json: { name, users, groups },
        });
      },
    );
}

/** Builds `knot spaces transfer`. */
export function transferCommand(io: Io): Command {
  return new Command("transfer")
    .description("transfer a stopped space to another user")
    .argument("<NAME>", "name or ID")
    .argument("<USER>", "username, email or ID of the new owner")
    .addOption(yesOption({ isRequired: true })).addOption(jsonOption())
    .action(async (name: string, user: string, { yes, json }: JsonOption & YesOption) => {
      const errorPrefix = `Cannot transfer space "${name}"`;
      io.stderr(TRANSFER_WARNING);
      if (!yes) {
        if (!io.stdinIsTerminal) {
          throw new CommandFailure(`${errorPrefix}: confirmation is required. Add --yes`, "usage");
        }
        if (!await confirm(io, `Transfer space "${name}" to ${user}?`)) throw new CommandFailure("Transfer cancelled");
      }
      const remote = remoteOf(io), before = await remote.request("GET /api/spaces/:id", { id: name, errorPrefix });
      const id = before.space_id;
      await remote.call({ method: "POST", path: `${addressOf(id)}/transfer`, json: { user_id: user }, errorPrefix });
      // A former owner without Manage Spaces can no longer read the space.
      const after = await remote.request("GET /api/spaces/:id", { id, errorPrefix }).catch(() => before);
      const renamed = after.name === before.name ? "" : ` as "${after.name}", because "${before.name}" is taken`;
      printResult(io, { json }, {
        text: printable(`Transferred space "${name}" to ${user}${renamed}`),
        json: { space_id: id, name: after.name, user },
      });
    });
}
