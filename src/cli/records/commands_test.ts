import assert from "node:assert/strict";
import { type CliFixture, cliFixture } from "../../../tests/support/in_process/cli_records_fixture.ts";
import { KINDS } from "./kinds.ts";

/** The create and edit arguments and the stdin for each kind. */
const TASKS: Readonly<Record<string, { create: string[]; input?: string; edit: string; shows: RegExp }>> = {
  users: {
    create: ["--set", "email=bob@example.com", "--set", "groups=dev"],
    input: "correct horse 2\n",
    edit: "active=no",
    shows: /\ngroups:\n {2}- dev\nactive: false\n/,
  },
  groups: { create: ["--set", "max_spaces=5"], edit: "max_spaces=6", shows: /\nmax_spaces: 6\n/ },
  roles: {
    create: ["--set", "permissions=manage templates"],
    edit: "permissions=Manage Groups,Manage Roles",
    shows: /\npermissions:\n {2}- Manage Groups\n {2}- Manage Roles\n/,
  },
  templates: { create: ["--set", "platform=docker"], edit: "zones=au,gb", shows: /\nzones:\n {2}- au\n {2}- gb\n/ },
  variables: { create: [], input: "two\nlines\n", edit: "zones=au", shows: /\nvalue: \|-\n {2}two\n {2}lines\n/ },
  tokens: {
    create: ["--set", "scopes=read"],
    edit: "scopes=users,groups",
    shows: /\nscopes:\n {2}- users\n {2}- groups\n/,
  },
};

const succeed = async ({ run }: CliFixture, args: readonly string[], input?: string): Promise<string> => {
  const { code, stdout, stderr } = await run(args, input);
  assert.equal(code, 0, `${args.join(" ")}: ${stderr}`);
  return stdout;
};

for (const kind of KINDS) {
  const { command, one, nameField, idName } = kind;
  Deno.test(`knot ${command} creates, lists, shows, edits and deletes a ${one}`, async () => {
    await using ann = await cliFixture();
    await ann.server.group("dev");
    const { create, input, edit, shows } = TASKS[command];
    assert.match(await succeed(ann, [command, "create", "bob", ...create], input), new RegExp(`^Created ${one} "bob"`));
    assert.match(await succeed(ann, [command, "list"]), /^[A-Z ]+\n(.*\n)*bob /);
    const rows = JSON.parse(await succeed(ann, [command, "list", "--json"]));
    const row = rows.find((row: Record<string, unknown>) => row[nameField] === "bob");

    assert.equal(
      await succeed(ann, [command, "edit", "bob", "--set", edit]),
      `Updated ${one} "bob": ${edit.split("=")[0]}\n`,
    );
    assert.match(await succeed(ann, [command, "show", "bob"]), shows);
    assert.equal(await succeed(ann, [command, "edit", "bob", "--set", edit]), "Nothing changed\n");

    const record = JSON.parse(await succeed(ann, [command, "show", "bob", "--json"]));
    for (const [field, form] of kind.fieldsFor("edit")) assert.ok(form === "secret" || field in record, field);

    const gone = JSON.parse(await succeed(ann, [command, "delete", "bob", "--json"]));
    assert.deepEqual(gone, { [idName]: row[idName] });
    const { code, stderr } = await ann.run([command, "show", "bob"]);
    assert.equal(code, 1);
    assert.match(stderr, new RegExp(`^knot: Cannot show ${one} "bob": .* See knot ${command} list\n$`));
  });
}

Deno.test("every record command has help with an example", async () => {
  const tasks = ["list", "show", "create", "edit", "delete"];
  const files = ["export", "import", "validate"].map((task) => ["templates", task]);
  const all = KINDS.flatMap(({ command }) => [[command], ...tasks.map((task) => [command, task])]);
  await using ann = await cliFixture({ connected: false });
  for (const args of [...all, ...files, ["connect"], ["audit"], ["events"]]) {
    assert.match(await succeed(ann, [...args, "--help"]), /\nExamples?:\n {2}knot /, args.join(" "));
  }
});

Deno.test("invalid fields exit with code 2 before any request is sent", async () => {
  await using ann = await cliFixture();
  const assertRejected = async (args: string[], line: RegExp, input?: string) => {
    const { code, stdout, stderr } = await ann.run(args, input);
    assert.deepEqual([code, stdout], [2, ""], stderr);
    assert.match(stderr, line);
  };
  await ann.server.group("dev");
  const edit = ["groups", "edit", "dev"];
  await assertRejected(edit, /specify changes with --set, --file or --secret/);
  await assertRejected([...edit, "--set", "max_space=1"], /unknown field "max_space": did you mean max_spaces\?/);
  await assertRejected(
    [...edit, "--set", "max_spaces=many"],
    /max_spaces must be an integer, such as 1000, not "many"/,
  );
  await assertRejected(
    [...edit, "--set", "max_spaces=1.000"],
    /max_spaces must be an integer, such as 1000, not "1\.000"/,
  );
  await assertRejected([...edit, "--set", "max_spaces"], /--set expects field=value/);
  await assertRejected([...edit, "--file", "none.yaml"], /cannot read "none.yaml"/);
  await assertRejected(["users", "edit", "ann", "--set", "groups=ops"], /"ops" not found; available: dev/);
  await assertRejected(["users", "create", "bob", "--set", "email=b@example.com"], /no password on standard input/);
  await assertRejected(
    ["users", "create", "bob", "--set", "password=correct"],
    /arguments are visible to other users/,
  );
  await assertRejected(["variables", "create", "ab", "--set", "value=1"], /Use --secret value/);
  assert.deepEqual(ann.requests.filter(({ call }) => /^(PUT|POST) .*(users|groups|vars)/.test(call)), []);
});

Deno.test("server errors are printed per field, with exit code 1", async () => {
  await using ann = await cliFixture();
  const { code, stderr } = await ann.run(["users", "create", "b", "--file", "-"], "password: 0815\nemail: x\n");
  assert.equal(code, 1);
  assert.match(
    stderr,
    /^knot: Cannot create user "b": username must be .*\nknot: .*: email must be an email address\n/,
  );
  assert.match(ann.requests.at(-1)!.body!, /"password":"0815"/); // Stays a string.

  const own = await ann.run(["users", "edit", "ann", "--secret", "password"], "a new password\n");
  assert.match(own.stderr, /current_password is required for this change: add --secret current_password/);
  const secrets = ["--secret", "password", "--secret", "current_password"];
  assert.equal((await ann.run(["users", "edit", "ann", ...secrets], "a new password\ncorrect horse\n")).code, 0);
});

Deno.test("an invalid name is rejected, and a pasted name is normalized", async () => {
  await using ann = await cliFixture();
  await ann.run(["groups", "create", "Developers"]);
  for (const args of [["groups", "show", ""], ["groups", "delete", ".."], ["templates", "export", "."]]) {
    const { code, stderr } = await ann.run(args);
    assert.deepEqual([code, /: the name cannot be used in a URL: use the ID\n$/.test(stderr)], [2, true], stderr);
  }
  const groups = "groups=developers\u200b, \uff24evelopers";
  const { stderr } = await ann.run(
    ["users", "create", "bob", "--set", "email=b@example.com", "--set", groups],
    "correct horse 2\n",
  );
  assert.equal(stderr, "");
});

Deno.test("numbers and booleans in a file are parsed like those of --set", async () => {
  await using ann = await cliFixture();
  const edit = (yaml: string) => ann.run(["users", "edit", "ann", "--file", "-"], yaml);
  assert.match((await edit("max_spaces: 1.000")).stderr, /max_spaces must be an integer, such as 1000, not "1\.000"/);
  assert.equal((await edit("max_spaces: '12'\nactive: on\n")).stdout, 'Updated user "ann": max_spaces\n');
});

Deno.test("create and edit take the files that show and export print", async () => {
  await using ann = await cliFixture();
  await succeed(ann, ["templates", "create", "debian", "--set", "platform=docker", "--set", "with_terminal=yes"]);
  const files = [["templates", "show", "debian"], ["templates", "export", "debian"]].map((args) => succeed(ann, args));
  for (const [index, file] of (await Promise.all(files)).entries()) {
    await succeed(ann, ["templates", "create", `copy${index}`, "--file", "-"], file);
    assert.match(await succeed(ann, ["templates", "show", `copy${index}`]), /\nwith_terminal: true\n/);
    assert.equal(await succeed(ann, ["templates", "edit", "debian", "--file", "-"], file), "Nothing changed\n");
  }
});

Deno.test("lists fit the terminal", async () => {
  await using ann = await cliFixture();
  await ann.run([
    "templates",
    "create",
    "debian",
    "--set",
    "platform=docker",
    "--set",
    `description=${"long ".repeat(30)}`,
  ]);
  const { stdout } = await ann.run(["templates", "list"], "", { columns: 70 });
  assert.match(stdout, /long long.*…/);
  for (const line of stdout.trimEnd().split("\n")) assert.ok(line.length <= 70, line);
  assert.match((await ann.run(["templates", "list"])).stdout, /(long ){30}/); // Piped output is not truncated.
});

Deno.test("lists never truncate an ID, even in the narrowest terminal", async () => {
  await using ann = await cliFixture();
  for (const _ of "12") await ann.run(["tokens", "create", "nightly build"]);
  const ids = JSON.parse((await ann.run(["tokens", "list", "--json"])).stdout).map((token: { token_id: string }) =>
    token.token_id
  );
  const { stdout } = await ann.run(["tokens", "list"], "", { columns: 40 });
  for (const id of ids) assert.ok(stdout.includes(id), stdout);
  assert.match(stdout, /^NAME {4}SCOPES/);
});

Deno.test("knot users create --sign-in-link reads no password, and sign-in-link replaces its link", async () => {
  await using ann = await cliFixture();
  const state = (url: string) =>
    ann.server.accounts.passwordLinks.inspect(new URL(url).searchParams.get("token")!).kind;
  const first = await succeed(ann, ["users", "create", "bob", "--set", "email=b@example.com", "--sign-in-link"]);
  assert.equal(state(first), "valid");
  const { url } = JSON.parse(await succeed(ann, ["users", "sign-in-link", "bob", "--json"]));
  assert.deepEqual([first, url].map(state), ["not_found", "valid"]);
});
