import { Command, Option } from "commander";
import { printable } from "../../base/mod.ts";
import { type Remote, remoteOf } from "../client/remote.ts";
import { collect } from "../collect.ts";
import { CommandFailure } from "../failure.ts";
import type { Io } from "../io/io.ts";
import { type JsonOption, jsonOption, printJson } from "../io/print_json.ts";
import { tableOf } from "../io/table.ts";
import { addressOf } from "./space.ts";

interface EgressOptions extends JsonOption {
  readonly allow?: readonly string[];
  readonly forTemplate?: true;
}

/** Creates the `--egress` option of `create` and `edit`. A repeated option adds to the list. */
export function egressOption(): Option {
  return new Option(
    "--egress <LIST>",
    'limit outbound access to names and ranges, separated by commas; or "internet", "none" or "open"',
  ).argParser((value, previous?: string) => previous === undefined ? value : `${previous},${value}`);
}

/** Rejects an older server, whose spaces and templates have no `egress`. It would ignore a restriction. */
export function checkEgressSupport(spaceOrTemplate: object, errorPrefix: string): void {
  if (!("egress" in spaceOrTemplate)) throw egressUnsupported(errorPrefix);
}

/** Returns the error for a server before 0.5. */
export function egressUnsupported(errorPrefix: string): CommandFailure {
  return new CommandFailure(
    `${errorPrefix}: the server cannot restrict outbound access. Upgrade it to knot 0.5 or later`,
  );
}

/** Formats a policy on one line. */
export function egressCell(policy: string | readonly string[]): string {
  return printable([policy].flat().join(", "));
}

/** Builds `knot spaces egress`. */
export function egressCommand(io: Io): Command {
  return new Command("egress")
    .description("show what a space may reach and what it was denied, or allow more")
    .argument("<NAME>", "name or ID")
    .option("--allow <ENTRY>", "allow a name or range, without a restart (repeatable)", collect)
    .option("--for-template", "with --allow, also extend the template's list (requires Manage Templates)")
    .addOption(jsonOption())
    .addHelpText("after", "\nExample:\n  knot spaces egress web-shop --allow pypi.org --allow github.com:22")
    .action(async (name: string, { allow, forTemplate, json }: EgressOptions) => {
      const remote = remoteOf(io), verb = allow ? "change" : "show";
      const errorPrefix = `Cannot ${verb} the outbound access of space "${name}"`;
      if (forTemplate && !allow) throw new CommandFailure(`${errorPrefix}: --for-template requires --allow`, "usage");
      const space = await remote.request("GET /api/spaces/:id", { id: name, errorPrefix });
      checkEgressSupport(space, errorPrefix);
      if (allow) {
        const request = { entries: allow.join(","), template: forTemplate };
        await remote.call({ method: "POST", path: `${addressOf(name)}/egress/allow`, json: request, errorPrefix });
      }
      const egress = await readEgress(remote, name); // Waits until the host has applied a changed list.
      if (json) return printJson(io, egress);
      const rows = (["effective", "template", "space"] as const).map((list) => [`${list}:`, egressCell(egress[list])]);
      if (space.status.code === "offline") rows.push(["offline:", space.status.reason]);
      io.stdout(tableOf(rows));
      if (allow) return; // The new gateway has no denials yet.
      if (egress.denials_error) throw new CommandFailure(`${errorPrefix}: ${printable(egress.denials_error)}`);
      if (Array.isArray(egress.effective)) printDenials(io, egress, { name, isRunning: space.state === "running" });
    });
}

/** Reads what a space may reach and was denied. */
export function readEgress(remote: Remote, name: string) {
  return remote.request("GET /api/spaces/:id/egress", { id: name, errorPrefix: "Cannot read the denials" });
}

function printDenials(
  io: Io,
  { denials }: Awaited<ReturnType<typeof readEgress>>,
  { name, isRunning }: { readonly name: string; readonly isRunning: boolean },
): void {
  if (denials.length === 0) {
    return io.stdout(isRunning ? "\nNothing has been denied\n" : "\nOnly a running space has denials\n");
  }
  const rows = denials.map(({ host, protocol, port, count, entry, denied_by }) =>
    [host, port === null ? "lookup" : `${port}/${protocol}`, count, denied_by, denied_by && entry].map(String)
  );
  io.stdout(`\n${tableOf([["DENIED", "PORT", "COUNT", "BY", "ENTRY"], ...rows])}`);
  const first = denials.find(({ can_allow }) => can_allow);
  if (first !== undefined) {
    const flag = first.denied_by === "template" ? " --for-template" : "";
    io.stderr(`Allow one with knot spaces egress ${name} --allow ENTRY${flag}\n`);
  }
  if (denials.some(({ denied_by, can_allow }) => denied_by === "template" && !can_allow)) {
    io.stderr("For what the template denies, ask a user with the Manage Templates permission\n");
  }
}
