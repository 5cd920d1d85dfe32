import { Command } from "commander";
import { printable } from "../../base/mod.ts";
import { collect } from "../collect.ts";
import { CommandFailure } from "../failure.ts";
import type { Io } from "../io.ts";
import { printJson } from "../print_json.ts";
import { Names } from "../records/names.ts";
import { type Fields, type Remote, remoteOf, rowsOf } from "../records/remote.ts";
import { tableOf, timeCell } from "../table.ts";
import { copyCommand } from "./copy.ts";
import { exportCommand, importCommand } from "./volume_files.ts";
import { execCommand } from "./exec.ts";
import { logsCommand } from "./logs.ts";
import { undeleteCommand, volumesCommand } from "./left_behind.ts";
import { followSetup, gitKeyCommand, setupCommand } from "./setup.ts";
import { moveCommand } from "./move.ts";
import { portsCommand } from "./ports.ts";
import { shareCommand, transferCommand, unshareCommand } from "./sharing.ts";
import { shellCommand } from "./shell.ts";
import { addressOf, settled } from "./space.ts";
import { chooseZone, zonesCommand } from "./zones.ts";

interface Output {
  readonly json?: true;
}

interface CreateOptions extends Output {
  readonly template: string;
  readonly description?: string;
  readonly zone?: string;
  readonly repo?: string;
  readonly branch?: string;
  readonly set: readonly string[];
  readonly start?: true;
}

interface EditOptions {
  readonly name?: string;
  readonly description?: string;
  readonly template?: string;
  readonly repo?: string;
  readonly branch?: string;
  readonly set: readonly string[];
}

/** `knot spaces …`: one's environments, on whichever server they run. */
export function spacesCommand(io: Io): Command {
  return new Command("spaces")
    .description("make, start, stop and use your spaces")
    .addHelpText(
      "after",
      "\nExamples:\n  knot spaces create web-shop --template Debian --start\n  knot spaces exec web-shop -- git status\n" +
        "  knot spaces cp notes.txt web-shop:/home/",
    )
    .addCommand(listCommand(io))
    .addCommand(showCommand(io))
    .addCommand(createCommand(io))
    .addCommand(actionCommand(io, "start", "start a space, and wait until it runs"))
    .addCommand(actionCommand(io, "stop", "stop a space; everything in it stays"))
    .addCommand(actionCommand(io, "restart", "stop a space and start it again"))
    .addCommand(actionCommand(io, "update", "restart a space from its template as it is now; only volumes stay"))
    .addCommand(editCommand(io))
    .addCommand(moveCommand(io))
    .addCommand(deleteCommand(io))
    .addCommand(undeleteCommand(io))
    .addCommand(volumesCommand(io))
    .addCommand(setupCommand(io))
    .addCommand(gitKeyCommand(io))
    .addCommand(zonesCommand(io))
    .addCommand(portsCommand(io))
    .addCommand(shareCommand(io))
    .addCommand(unshareCommand(io))
    .addCommand(transferCommand(io))
    .addCommand(logsCommand(io))
    .addCommand(execCommand(io))
    .addCommand(shellCommand(io))
    .addCommand(copyCommand(io))
    .addCommand(exportCommand(io))
    .addCommand(importCommand(io));
}

function listCommand(io: Io): Command {
  return new Command("list")
    .description("list your spaces, in all zones")
    .option("--user <NAME>", "another user's, for those with Manage Spaces")
    .option("--json", "as a JSON array")
    .action(async ({ user, json }: Output & { user?: string }) => {
      const remote = remoteOf(io);
      const tried = "Cannot list spaces";
      const { user_id } = await remote.read({
        path: user === undefined ? "/api/users/whoami" : `/api/users/${encodeURIComponent(user)}`,
        tried,
      });
      const spaces = rowsOf(await remote.read({ path: `/api/spaces?all_zones=true&user_id=${user_id}`, tried }));
      if (json) return printJson(io, spaces);
      const rows = spaces.map(({ name, state, template_name, zone, node_hostname, description }) =>
        [name, state, template_name, zone, node_hostname, description].map(String)
      );
      io.stdout(
        tableOf([["NAME", "STATE", "TEMPLATE", "ZONE", "SERVER", "DESCRIPTION"], ...rows], { columns: io.columns }),
      );
    });
}

function showCommand(io: Io): Command {
  return new Command("show")
    .description("show one space")
    .argument("<NAME>", "name or id")
    .option("--json", "as JSON, as the server answers")
    .action(async (name: string, { json }: Output) => {
      const space = await remoteOf(io).read({
        path: addressOf(name),
        tried: `Cannot show space "${name}"`,
      });
      if (json) return printJson(io, space);
      const shown = ["name", "state", "reason", "template_name", "zone", "node_hostname", "description", "started_at"];
      io.stdout(tableOf(shown.map((field) => [`${field}:`, timeCell(String(space[field] ?? ""))])));
    });
}

function createCommand(io: Io): Command {
  return new Command("create")
    .description("make a space from a template")
    .argument("<NAME>", "letters, digits and hyphens")
    .requiredOption("--template <NAME>", "what it is made from: see knot templates list")
    .option("--description <TEXT>", "what it is for")
    .option("--zone <ZONE>", `zone to run in, or "nearest" (default: the connected server's)`)
    .option("--set <FIELD=VALUE>", "a field that the template asks for; repeat it for more", collect, [])
    .option("--repo <URL>", "Git repository to clone; see knot spaces git-key for private ones")
    .option("--branch <NAME>", "branch or tag to check out")
    .option("--start", "start it, and wait until it runs")
    .option("--json", "print the id as JSON")
    .addHelpText("after", "\nExample:\n  knot spaces create web-shop --template Node.js --set branch=main --start")
    .action(async (name: string, { template, set, start, json, ...given }: CreateOptions) => {
      const remote = remoteOf(io);
      const tried = `Cannot create space "${name}"`;
      const fields = {
        name,
        template_id: await templateIdOf(remote, { name: template, tried }),
        ...given,
        zone: await chooseZone(io, template, given.zone),
        custom_fields: set.map((text) => fieldIn(text)),
      };
      const { space_id } = await remote.read({ method: "POST", path: "/api/spaces", json: fields, tried });
      if (start) await act(remote, io, { name: String(space_id), shown: name, action: "start" });
      if (json) printJson(io, { space_id });
      if (start) await followSetup(remote, io, { name, print: io.stderr });
      if (!json) {
        io.stdout(
          start ? `Space "${name}" runs\n` : `Created space "${name}". Start it with knot spaces start ${name}\n`,
        );
      }
    });
}

function actionCommand(io: Io, action: "start" | "stop" | "restart" | "update", description: string): Command {
  return new Command(action)
    .description(description)
    .argument("<NAME>", "name or id")
    .option("--no-wait", "do not wait for the end")
    .action(async (name: string, { wait }: { wait: boolean }) => {
      await act(remoteOf(io), io, { name, shown: name, action, wait });
      io.stdout(wait ? `Space "${name}" ${action === "stop" ? "has stopped" : "runs"}\n` : "");
    });
}

async function act(
  remote: Remote,
  io: Io,
  { name, shown, action, wait = true }: { name: string; shown: string; action: string; wait?: boolean },
): Promise<void> {
  const tried = `Cannot ${action} space "${shown}"`;
  await remote.call({ method: "POST", path: `${addressOf(name)}/${action}`, tried });
  if (!wait) return;
  const space = await settled(remote, io, { name, tried, state: action === "stop" ? "stopped" : "running" });
  if (action !== "update" || !space.update_failed) return;
  throw new CommandFailure([printable(`${tried}: ${space.update_failed}`), "It runs as it was before"]);
}

function editCommand(io: Io): Command {
  return new Command("edit")
    .description("change a space; fields of the template count from the next knot spaces update on")
    .argument("<NAME>", "name or id")
    .option("--repo <URL>", "Git repository to clone at the next start or setup retry")
    .option("--branch <NAME>", "branch or tag for a clone that has not been made yet")
    .option("--name <NAME>", "a new name")
    .option("--template <NAME>", "another template, from the next start on; only volumes stay")
    .option("--description <TEXT>", "what it is for")
    .option("--set <FIELD=VALUE>", "a field that the template asks for; repeat it for more", collect, [])
    .action(
      async (name: string, { set, template, ...given }: EditOptions) => {
        const remote = remoteOf(io);
        const tried = `Cannot edit space "${name}"`;
        const space = await remote.read({ path: addressOf(name), tried });
        const before = new Map((space.custom_fields as ReadonlyArray<Fields>).map((field) => [field.name, field]));
        for (const field of set.map((text) => fieldIn(text))) before.set(field.name, field);
        const json = {
          ...given,
          ...(template !== undefined && { template_id: await templateIdOf(remote, { name: template, tried }) }),
          ...(set.length > 0 && { custom_fields: [...before.values()] }),
        };
        if (Object.keys(json).length === 0) {
          throw new CommandFailure(`${tried}: say what: --name, --description, --template or --set`, "usage");
        }
        await remote.call({ method: "PUT", path: addressOf(String(space.space_id)), json, tried });
        io.stdout(`Changed space "${given.name ?? name}"\n`);
      },
    );
}

async function templateIdOf(remote: Remote, { name, tried }: { name: string; tried: string }): Promise<unknown> {
  const templates = { path: "/api/templates", idName: "template_id" };
  return (await new Names(remote).idsOf(templates, name, { tried, present: [] }))[0];
}

function deleteCommand(io: Io): Command {
  return new Command("delete")
    .description("delete a space that does not run; its volumes stay for a week")
    .argument("<NAME>", "name or id")
    .action(async (name: string) => {
      const tried = `Cannot delete space "${name}"`;
      const remote = remoteOf(io);
      const { has_ever_started: hasVolumes } = await remote.read({ path: addressOf(name), tried });
      await remote.call({ method: "DELETE", path: addressOf(name), tried });
      const way = hasVolumes ? `. Until its volumes go in a week, knot spaces undelete ${name} brings it back` : "";
      io.stdout(`Deleted space "${name}"${way}\n`);
    });
}

function fieldIn(text: string): { readonly name: string; readonly value: string } {
  const at = text.indexOf("=");
  if (at < 1) throw new CommandFailure(`Cannot use --set "${text}": write FIELD=VALUE`, "usage");
  return { name: text.slice(0, at), value: text.slice(at + 1) };
}
