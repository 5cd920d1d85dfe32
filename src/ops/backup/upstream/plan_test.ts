import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import {
  UPSTREAM_BACKUP_FILE,
  UPSTREAM_SERVER_KEY,
  upstreamBackup,
} from "../../../../tests/fixtures/upstream_backup/mod.ts";
import { createSealer } from "../../../model/accounts/mod.ts";
import { systemEntropy } from "../../../base/mod.ts";
import { unpackStored, viewRecord } from "../../../cluster/records/mod.ts";
import { parseUpstreamBackup } from "./file.ts";
import { planUpstreamImport } from "./plan.ts";

const sample = upstreamBackup();
const [deletedUser, , ann, bob] = sample.Users;

async function importBackup(backup: object, encrypt = UPSTREAM_SERVER_KEY, encryptPrevious: string[] = []) {
  const sealer = createSealer(encrypt, systemEntropy);
  const server = { dataDir: "", encrypt, encryptPrevious, zone: "au", totp: { enabled: true, window: 1, issuer: "" } };
  const target = { server, sealer, entropy: systemEntropy, nowMs: Date.UTC(2026, 11, 26) };
  const { rows, notes } = await planUpstreamImport(
    parseUpstreamBackup(Buffer.from(JSON.stringify(backup)), undefined),
    target,
  );
  const list = (kind: string) =>
    rows.filter(({ key }) => key[0] === "record" && key[1] === kind).map(({ value }) => unpackStored(value).state)
      .filter(({ deletedAt }) => deletedAt === undefined).map((state) => viewRecord(state, ""));
  return {
    rows,
    list,
    values: (kind: string, field = "name") => list(kind).map(({ fields }) => fields[field]),
    find: (kind: string, name: string) => list(kind).find(({ fields }) => (fields.name ?? fields.username) === name)!,
    open: (value: unknown) => sealer.open(String(value))!,
    report: notes.map(({ kind, message }) => `${kind} ${message}`).join("\n"),
  };
}

Deno.test("an upstream backup keeps its IDs, secrets, shares and volumes", async () => {
  const { rows, list, find, open, report } = await importBackup(sample);
  const kinds = ["user", "group", "role", "template", "template_variable", "local_variable", "api_token", "space"];
  assert.deepEqual(kinds.map((kind) => list(kind).length), [4, 2, 2, 3, 4, 1, 3, 4]);
  assert.equal(rows.filter(({ key }) => key[0] === "audit").length, 37);
  const user = find("user", "ann");
  assert.equal(user.id, ann.User.user_id);
  assert.equal(open(user.fields.totp_secret), "2RAUHLDQ3X4CON4S");
  assert.match(createHash("sha256").update(open(user.fields.ssh_private_key)).digest("hex"), /^4f85b5476d71e9cf/);
  assert.equal(open(find("template_variable", "db_password").fields.protected_value), "invented-db-secret");
  const space = find("space", "web-shop");
  assert.deepEqual(space.sets.shares, [`${user.id}/user/${bob.User.user_id}`]);
  assert.deepEqual(Object.keys(space.fields.volume_data!), [`${space.id}-home`]);
  for (
    const expected of [
      /skipped "welcome" in Scripts/,
      /skipped standalone volume "datasets"/,
      /"web-shop" of ann: was running/,
    ]
  ) {
    assert.match(report, expected);
  }
  assert.doesNotMatch(report, /^(renamed|changed|warning template)/m);
  assert.ok(!rows.some(({ value }) => Buffer.from(value).includes(ann.Tokens[0].token_id)));
});

Deno.test("deleted and malformed upstream records grant no access", async () => {
  const backup = upstreamBackup();
  backup.Groups[0].is_deleted = true;
  backup.Roles[1].is_deleted = true;
  backup.Templates[1].groups = "backend";
  delete backup.Templates[0].with_run_command;
  backup.Users[3].User.max_spaces = 50_000;
  backup.Users[3].Tokens[0].scopes = ["users"];
  backup.Users[2].Tokens[0].is_deleted = true;
  backup.Users[0].Tokens = [{ ...ann.Tokens[0], token_id: "orphan", user_id: deletedUser.User.user_id }];
  backup.Users[2].Spaces[0].user_id = deletedUser.User.user_id;
  const { find, values, report } = await importBackup(backup);
  assert.deepEqual(find("template", "Database").sets.groups, [backup.Groups[0].group_id]);
  assert.partialDeepStrictEqual(find("template", "Database").fields, {
    with_run_command: false,
    run_command_enforced: true,
  });
  assert.deepEqual(find("user", "ann").sets, { roles: [], groups: [] });
  assert.equal(find("user", "bob").fields.max_spaces, 10_000);
  assert.deepEqual(values("api_token"), ["automation", "assistant"]);
  assert.deepEqual(find("api_token", "assistant").fields.scopes, ["upstream:users"]);
  assert.match(report, /skipped template "Debian": groups/);
  assert.match(report, /skipped space "db": its owner is deleted.*-data/);
});

Deno.test("duplicate, reserved and invalid names are replaced without displacing valid ones", async () => {
  const named = (idField: string, names: string[]) => names.map((name, index) => ({ [idField]: `id${index}`, name }));
  const { values, report } = await importBackup({
    Groups: named("group_id", ["dev", "Dev", "dev (2)", " ", "a\u202eb"]),
    Roles: named("role_id", ["Admin"]),
    TemplateVars: named("templatevar_id", ["image", "image", "1-x"]),
    Templates: null,
    Users: [null, { User: ann.User, Tokens: null, Spaces: [{ ...ann.Spaces[0], name: "create" }] }, {
      User: { ...bob.User, username: "ANN", email: "Ann@example.com", timezone: "Mars/Base" },
    }],
  });
  assert.deepEqual(values("group"), ["dev", "Dev (3)", "dev (2)", "unnamed", "a b"]);
  assert.deepEqual(values("role"), ["Admin (2)"]);
  assert.deepEqual(values("template_variable"), ["image", "image_2", "var_1_x"]);
  assert.deepEqual(values("user", "username"), ["ann", "ANN-2"]);
  assert.deepEqual(values("user", "email"), ["ann@example.com", "Ann-2@imported.invalid"]);
  assert.deepEqual(values("space"), ["create-2"]);
  assert.equal(report.match(/^renamed/gm)?.length, 9);
  assert.match(report, /timezone was reset/);
  assert.match(report, /No active admin/);
});

Deno.test("encrypted upstream fields open with server.encrypt, and are reported without it", async () => {
  const backup = upstreamBackup();
  backup.TemplateVars[0].value = ann.User.ssh_private_key;
  const { find, open } = await importBackup(backup);
  assert.match(open(find("template_variable", "db_password").fields.protected_value), /PRIVATE KEY/);
  const rotated = await importBackup(backup, "n".repeat(32), [UPSTREAM_SERVER_KEY]);
  assert.match(rotated.open(rotated.find("template_variable", "db_password").fields.protected_value), /PRIVATE KEY/);
  assert.match(
    (await importBackup(backup, "")).report,
    /private key of user "ann": cannot be decrypted.*"db_password".*looks encrypted/s,
  );
});

Deno.test("an invalid value keeps its valid part, and never makes a quota unlimited", async () => {
  const backup = upstreamBackup();
  const web = { name: "web", port: 80, protocol: "http" };
  Object.assign(backup.Templates[0], {
    ports: [{ ...web, port: 0 }, web],
    description: "d".repeat(5_000),
    compute_units: 2 ** 32 - 1,
  });
  backup.Groups[0].max_spaces = "five";
  const { find, report } = await importBackup(backup);
  const { ports, description, compute_units } = find("template", "Database").fields;
  assert.deepEqual([ports, description, compute_units], [[web], "d".repeat(4_096), 2 ** 31 - 1]);
  assert.equal(find("group", "backend").fields.max_spaces, 1);
  assert.match(report, /ports lost .*"port":0/);
  assert.match(report, /group "backend": max_spaces "five" is invalid/);
});

Deno.test("templates that cannot run, script health checks and zone changes are reported", async () => {
  const backup = upstreamBackup();
  Object.assign(backup.Templates[0], { job: "image: ${{ oops", health_check_type: "custom" });
  backup.Templates[1].platform = "manual";
  backup.Users[2].Spaces[0].zone = "gb";
  const { find, report } = await importBackup(backup);
  assert.equal(find("template", "Database").fields.health_check_type, "none");
  assert.match(report, /"Database": its custom health check/);
  assert.match(report, /"Database": needs an edit before use: job, line 1/);
  assert.match(report, /"Debian": .*platform "manual"/);
  assert.match(report, /"db" of ann: moves from zone "gb" to "au"/);
});

Deno.test("an unreadable upstream backup is rejected with its cause", () => {
  const encrypted = Deno.readFileSync(UPSTREAM_BACKUP_FILE);
  assert.throws(() => parseUpstreamBackup(encrypted, undefined), /pass --encrypt-key/);
  assert.throws(() => parseUpstreamBackup(encrypted, "short"), /key is wrong.*this one has 5/);
  assert.throws(() => parseUpstreamBackup(Buffer.from('{"Users": [{'), undefined), /truncated/);
  assert.throws(() => parseUpstreamBackup(Buffer.from('{"name": 1}'), undefined), /not a backup/);
  assert.throws(() => parseUpstreamBackup(Buffer.from('{"Users": 1}'), undefined), /malformed at Users/);
});

Deno.test("a Nomad space keeps its job's ID and the volume names that a rename would change", async () => {
  const backup = upstreamBackup();
  const volume_data = { ann_db: { id: "ann_db", Namespace: "default" }, "/srv": { id: "/srv", Namespace: "_path" } };
  Object.assign(backup.Users[2].Spaces[0], { node_id: undefined, container_id: "ann-db", volume_data });
  const { fields } = (await importBackup(backup)).find("space", "db");
  assert.deepEqual([fields.node_id, fields.upstream_container_id], ["", "ann-db"]);
  assert.deepEqual(fields.volume_data, { ann_db: { id: "ann_db", type: "nomad" } });
});

Deno.test("an email address that only upstream accepts is kept, because its user signs in with it", async () => {
  const { values } = await importBackup({ Users: [{ User: { ...ann.User, email: "a..b@my_host.example.com" } }] });
  assert.deepEqual(values("user", "email"), ["a..b@my_host.example.com"]);
});

Deno.test("a space keeps the directories that upstream resolved its paths to", async () => {
  const backup = upstreamBackup();
  backup.Users[2].Spaces[0].volume_data = {
    "~/db": { id: "/root/db", Namespace: "_path", type: "path" },
    csi: { id: "csi", Namespace: "", type: "csi" },
  };
  const { fields } = (await importBackup(backup)).find("space", "db");
  assert.deepEqual(fields.upstream_paths, { "~/db": "/root/db" });
  assert.deepEqual(fields.volume_data, { csi: { id: "csi", type: "nomad" } });
});

Deno.test("another server's space without volumes is unassigned if it never started, and reported otherwise", async () => {
  const backup = upstreamBackup();
  Object.assign(backup.Users[2].Spaces[0], { node_id: "other", volume_data: null, template_hash: "" });
  Object.assign(backup.Users[2].Spaces[1], { node_id: "other", volume_data: null });
  const { find, report } = await importBackup(backup);
  assert.deepEqual(["db", "web-shop"].map((name) => find("space", name).fields.node_id), ["", "other"]);
  assert.match(report, /"web-shop" of ann: .*select its server under Edit/);
});

Deno.test("undefined variables and health checks without a target are reported", async () => {
  const backup = upstreamBackup();
  backup.TemplateVars[0].is_deleted = true;
  backup.Templates[0].health_check_type = "tcp";
  const { find, report } = await importBackup(backup);
  assert.match(report, /"Database": refers to the undefined variable "db_password"/);
  assert.equal(find("template", "Database").fields.health_check_type, "none");
});

Deno.test("a space's missing template gets a tombstone, so that a start fails instead of waiting for it", async () => {
  const { rows } = await importBackup({ Users: [ann] });
  const { value } = rows.find(({ key }) => key[2] === ann.Spaces[0].template_id)!;
  assert.ok(unpackStored(value).state.deletedAt);
});
