import assert from "node:assert/strict";
import { type CliFixture, cliFixture } from "../../../tests/support/in_process/cli_records_fixture.ts";
import { loseEdit } from "../../../tests/support/in_process/concurrent_edit.ts";
import { writeAsOld } from "../../../tests/fakes/old_member.ts";
import { OPERATOR } from "../../model/accounts/mod.ts";

const terminal = (answer: string) => ({ stdinIsTerminal: true, readLine: () => Promise.resolve(answer) });

/** Runs a command line that must succeed. */
async function knot({ run, server }: CliFixture, line: string, input?: string) {
  server.clock.advance(1_000);
  const ran = await run(line.split(" "), input);
  assert.equal(ran.code, 0, `${line}: ${ran.stderr}`);
  return ran;
}

async function versionsOf(cli: CliFixture, record: string): Promise<string[]> {
  const { events } = JSON.parse((await knot(cli, `${record.replace(" ", " history ")} --json`)).stdout);
  return events.map(({ version }: { version: string }) => version);
}

Deno.test("history shows author, server and diff, and revert restores a version as a new one", async () => {
  await using cli = await cliFixture();
  const { templates } = cli.server.resources;
  await templates.create(OPERATOR, { name: "debian", platform: "docker", job: "image: debian:12\ncpus: 1\n" });
  await knot(cli, "templates edit debian --file -", 'job: "image: debian:13\\ncpus: 1\\n"\ndescription: "\\e[2J"');
  const [second, first] = await versionsOf(cli, "templates debian");
  const { stdout } = await knot(cli, "templates history debian");
  assert.match(stdout, new RegExp(`^${second}  [-\\d]+ [:\\d]+Z  edited by ann on 01920000-\\S+  \\(current\\)\n`));
  assert.match(
    stdout,
    /job: 1 line added, 1 removed\n {4}@@ -1,2 \+1,2 @@\n {4}-image: debian:12\n {4}\+image: debian:13\n/,
  );
  assert.match(stdout, /\+\\u001b\[2J/);
  assert.match(stdout, new RegExp(`\n${first} .* created by operator on `));
  assert.match((await knot(cli, `templates history debian --version ${first}`)).stdout, /image: debian:12/);

  assert.match((await knot(cli, `templates revert debian --version ${first} --dry-run`)).stdout, /Would revert/);
  assert.match(templates.get(OPERATOR, "debian")!.job, /debian:13/);
  assert.match((await knot(cli, `templates revert debian --version ${first.slice(0, 6)}`)).stdout, /\nReverted/);
  assert.match(templates.get(OPERATOR, "debian")!.job, /debian:12/);
  assert.match((await knot(cli, `templates revert debian --version ${first}`)).stdout, /^Nothing to change/);
  assert.equal((await versionsOf(cli, "templates debian")).length, 3);
  assert.match((await knot(cli, "templates history debian --limit 1")).stderr, /all 3 versions with --limit 3/);

  const failure = async (line: string) => (await cli.run(line.split(" "))).stderr;
  assert.match(await failure("templates revert debian --version zzzz"), /version "zzzz" is not in the history/);
  assert.match(await failure(`templates revert debian --version ${first} --field jb`), /"jb", which no template has/);
  assert.match(await failure("templates history nothing"), /No template found.*knot templates deleted/);
  assert.match(await failure("roles history Admin"), /built in/);
});

Deno.test("a revert that changes permissions shows them, and needs a confirmation or --yes", async () => {
  await using cli = await cliFixture();
  const id = await cli.server.role("ops", [0, 1]);
  await cli.server.resources.roles.update(OPERATOR, id, { permissions: [1] });
  const revert = ["roles", "revert", "ops", "--version", (await versionsOf(cli, "roles ops"))[1]];
  const permissions = () => cli.server.resources.roles.get(OPERATOR, id)!.permissions;
  const script = await cli.run(revert), declined = await cli.run(revert, "", terminal("n"));
  assert.deepEqual([script.code, declined.code, (await cli.run([...revert, "--json"], "", terminal("n"))).code], [
    2,
    1,
    1,
  ]);
  assert.match(script.stdout + script.stderr, /permissions: added Manage Users\n.*Add --yes/);
  assert.deepEqual(permissions(), [1]);
  assert.equal((await cli.run(revert, "", terminal("y"))).code, 0);
  assert.deepEqual(permissions(), [0, 1]);
});

Deno.test("a lost edit is flagged in list, show and history until it is restored or reviewed", async () => {
  await using cli = await cliFixture();
  const id = await cli.server.group("devs");
  const lose = (mine: number, theirs: number) =>
    loseEdit(
      cli.server,
      { kind: "group", id, fields: { max_spaces: theirs, compute_units: theirs } },
      () => knot(cli, `groups edit devs --set max_spaces=${mine}`),
    );
  await lose(1, 2);
  assert.match((await knot(cli, "groups list")).stderr, /"devs" lost a merge.*knot groups history/);
  assert.match((await knot(cli, "groups show devs")).stdout, /has_lost_edits: true/);
  const { stdout, stderr } = await knot(cli, "groups history devs");
  assert.match(
    stdout,
    /edited by remote on bbbbbbbb.*\n {2}max_spaces: 0 → 2\n[^]*by ann .*\(lost a merge: max_spaces\)/,
  );
  await knot(cli, `${/Reapply it: knot (.*)/.exec(stderr)![1]} --yes`);
  const { max_spaces, compute_units, has_lost_edits } = cli.server.resources.groups.get(OPERATOR, id)!;
  assert.deepEqual([max_spaces, compute_units, has_lost_edits], [1, 2, undefined]);

  await lose(3, 4);
  assert.match((await knot(cli, "groups review devs")).stdout, /Marked 1 lost edit/);
  assert.match((await knot(cli, "groups review devs")).stdout, /Marked 0 lost edits/);
  assert.equal((await knot(cli, "groups list")).stderr, "");
});

Deno.test("deleting a group in use asks only on a terminal, and undelete gives it back to its holders", async () => {
  await using cli = await cliFixture();
  const { users, templates, groups } = cli.server.resources;
  const id = await cli.server.group("devs");
  await cli.server.user("bob", { groups: [id] });
  await templates.create(OPERATOR, { name: "debian", platform: "manual", groups: [id] });
  const declined = await cli.run(["groups", "delete", "devs"], "", terminal("n"));
  assert.match(declined.stderr, /used by\n {2}1 user: bob\n {2}1 template: debian\nDelete group "devs"\? /);
  assert.deepEqual([declined.code, groups.count], [1, 1]);
  assert.equal((await knot(cli, "groups delete devs")).stderr, "");

  assert.match((await knot(cli, "groups deleted")).stdout, new RegExp(`\ndevs .* ann .* ${id}\n`));
  assert.match((await knot(cli, "groups history devs")).stdout, /^-{12} .* deleted by ann/);
  await cli.server.group("devs");
  assert.match((await knot(cli, "groups undelete devs --dry-run")).stderr, /Warning: Another group has the name/);
  assert.match((await cli.run(["groups", "undelete", "devs"])).stderr, /name is taken.*--name/);
  const undeleted = await knot(cli, "groups undelete devs --name developers");
  assert.match(undeleted.stdout, /1 user: bob\n {2}1 template: debian\nUndeleted group "developers"/);
  const newId = [groups.idOf("developers")];
  assert.deepEqual([users.get(OPERATOR, "bob")!.groups, templates.get(OPERATOR, "debian")!.groups], [newId, newId]);
  assert.match((await knot(cli, `groups undelete ${id}`)).stdout, /^Already undeleted/);
  assert.equal((await knot(cli, "groups deleted --json")).stdout, "[]\n");
  assert.match((await knot(cli, "groups history developers")).stdout, /undeleted by ann[^]*deleted by ann[^]*created/);
});

Deno.test("a withheld grant is flagged in list and show", async () => {
  await using cli = await cliFixture();
  const id = await cli.server.role("ops", [1, 7]);
  await cli.server.resources.roles.update(OPERATOR, id, { permissions: [7] });
  await writeAsOld(cli.server, "role", id, { permissions: [1, 7] });
  assert.match((await knot(cli, "roles list")).stderr, /"ops" .* stays revoked.*knot roles show/);
  assert.match((await knot(cli, "roles show ops")).stdout, /withheld_grants:\n.*field: permissions/);
});
