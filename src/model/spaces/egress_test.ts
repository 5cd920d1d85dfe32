import assert from "node:assert/strict";
import { fleetFixture } from "../../../tests/support/in_process/fleet_fixture.ts";
import { applyWrite, egressRegisters, viewRecord } from "../../cluster/records/mod.ts";
import { OPERATOR } from "../accounts/mod.ts";
import type { EgressPolicy } from "../templates/mod.ts";
import { allowEgress, effectivePolicyOf, recoverSpace } from "./mod.ts";

/** A template `box` with a policy, and Ann's space `web` with one of its own. */
async function fixture(template: EgressPolicy = "open", own: EgressPolicy = "open") {
  const fleet = await fleetFixture({ egress: template });
  const created = await fleet.send("ann", "POST", "/api/spaces", { name: "web", template_id: "box", egress: own });
  assert.equal(created.status, 201, JSON.stringify(created.body));
  return Object.assign(fleet, {
    id: created.body.space_id as string,
    effective: (name = "web") => effectivePolicyOf(fleet.node, fleet.space(name)),
    edit: (user: string, body: object) => fleet.send(user, "PUT", `/api/spaces/${created.body.space_id}`, body),
  });
}

const CONCURRENT_EDITS: ReadonlyArray<[what: string, ...Array<EgressPolicy>]> = [
  ["a resent entry stays removed", ["a.org", "b.org"], ["a.org"], ["a.org", "b.org", "c.org"]],
  ["an extended list does not undo none", ["a.org"], "none", ["a.org", "c.org"]],
  ["open loses against a shorter list", ["a.org", "b.org"], ["a.org"], "open"],
  ["open loses against none", ["a.org"], "none", "open"],
  ["two first restrictions keep their common entries", "open", ["a.org"], ["a.org", "b.org"]],
  ["a first list does not undo a first none", "open", "none", ["internet"]],
];

for (const kind of ["template", "space"]) {
  Deno.test(`concurrent edits of a ${kind} never restore what one of them removed, in either order`, async () => {
    for (const [what, start, narrower, wider] of CONCURRENT_EDITS) {
      for (const [local, remote] of [[narrower, wider], [wider, narrower]]) {
        await using fleet = await (kind === "template" ? fixture(start) : fixture("open", start));
        const { node, clock } = fleet, id = kind === "template" ? fleet.templateId : fleet.id;
        const before = node.state(kind, id)!;
        assert.equal((await fleet.send("root", "PUT", `/api/${kind}s/${id}`, { egress: local })).status, 200);
        const write = { op: "update", kind, id, fields: egressRegisters(viewRecord(before, ""), remote) } as const;
        const result = applyWrite(before, write, { nodeId: "b".repeat(32), wallMs: clock.wallMs() + 1_000 });
        assert.ok(result.kind === "applied");
        node.accept([result.state]);
        const kept = [fleet.effective()].flat().filter((entry) => entry !== "c.org" && entry !== "none");
        assert.deepEqual(kept, narrower === "none" ? [] : narrower, what);
      }
    }
  });
}

Deno.test("a restriction can be lifted and set again, and history and the audit log show it", async () => {
  await using fleet = await fixture(["a.org", "b.org"]);
  for (const egress of ["open", ["a.org", "b.org"], "none", "open", ["b.org"]]) {
    await fleet.editTemplate({ egress });
    assert.deepEqual(fleet.effective(), egress);
  }
  const { stdout } = await fleet.knot("root", "templates history box --json");
  assert.match(
    stdout,
    /"summary": "open → b.org",\s+"affects_access": true|"affects_access": true,\s+"summary": "open → b.org"/,
  );
  await fleet.edit("ann", { egress: "none" });
  const audit = JSON.stringify((await fleet.send("root", "GET", "/api/audit-logs")).body);
  assert.match(audit, /Space Update.*egress.*none/s);
  assert.match(audit, /Template Update.*egress.*b\.org/s);
});

Deno.test("an edit or import without the field keeps a restriction, and an export has it", async () => {
  await using fleet = await fixture(["a.org", "b.org"], ["a.org"]);
  const { templateFiles: files, templates } = fleet.resources;
  await fleet.send("root", "PUT", "/api/templates/box", { description: "new", egress: null });
  await fleet.edit("ann", { description: "new" });
  const file = files.export(OPERATOR, "box")!;
  assert.equal((await files.import(OPERATOR, file.replace(/egress:\n( {2}- .*\n)+/, ""))).kind, "updated");
  assert.equal((await files.import(OPERATOR, file.replace("name: box", "name: copy"))).kind, "created");
  assert.equal((await files.import(OPERATOR, file.replace("egress:", "egres:"))).kind, "invalid");
  for (const name of ["box", "copy"]) assert.deepEqual(templates.get(OPERATOR, name)?.egress, ["a.org", "b.org"]);
  assert.deepEqual(fleet.space("web").egress, ["a.org"]);
});

Deno.test("an edit that is based on an older list is contested, even if the list has become none", async () => {
  await using fleet = await fixture(["a.org"]);
  await fleet.editTemplate({ egress: "none" });
  const options = { read: { egress: ["a.org"] } };
  const outcome = await fleet.resources.templates.update(OPERATOR, "box", { egress: ["a.org", "b.org"] }, options);
  assert.equal(outcome.kind, "contested");
});

Deno.test("an owner only narrows the template's list, and no template edit widens the owner's", async () => {
  await using fleet = await fixture(["*.a.org", "b.org"], ["x.a.org", "b.org"]);
  assert.match((await fleet.edit("ann", { egress: "c.org" })).body.error, /"c.org", which the template "box" does not/);
  assert.match((await fleet.edit("ann", { egress: "https://b.org" })).body.error, /is a URL/);
  assert.equal((await fleet.edit("ann", { egress: "" })).status, 400);
  await fleet.editTemplate({ egress: "open" });
  assert.deepEqual(fleet.effective(), ["b.org", "x.a.org"]);
  await fleet.editTemplate({ egress: ["*.a.org"] });
  assert.deepEqual(fleet.effective(), ["x.a.org"]);
  assert.equal((await fleet.edit("ann", { egress: "x.a.org, b.org, y.a.org" })).status, 200, "an old entry may stay");
});

Deno.test("neither a guest nor a scoped token widens a space's list, not even by switching templates", async () => {
  await using fleet = await fixture(["internet"], ["a.org", "b.org"]);
  const { principal } = await fleet.signIn("ann"), { service, sharing } = fleet.spaces;
  await sharing.share(principal, fleet.space("web"), { shares: ["ben"] });
  assert.equal((await fleet.edit("ben", { egress: "open" })).status, 403);
  assert.equal(
    (await fleet.send("ben", "POST", `/api/spaces/${fleet.id}/egress/allow`, { entries: "c.org" })).status,
    403,
  );
  const scoped = Object.create(principal, { credential: { value: { kind: "token", id: "t", scopes: ["spaces"] } } });
  const edit = async (input: object) => (await service.update(scoped, fleet.id, input)).kind;
  for (const egress of ["open", "internet", "a.org, c.org", "a.org:22"]) {
    assert.equal(await edit({ egress }), "forbidden");
  }
  assert.equal(await edit({ egress: "a.org" }), "updated");
  const admin = Object.create(OPERATOR, { credential: { value: scoped.credential } });
  const input = { entries: "10.0.0.0/8", template: true };
  assert.equal((await allowEgress(fleet, admin, { space: fleet.space("web"), input })).kind, "forbidden");
  assert.deepEqual(fleet.resources.templates.get(OPERATOR, "box")?.egress, ["internet"]);

  await fleet.edit("ann", { egress: "open" });
  const template_id = await fleet.addTemplate("wide");
  assert.equal(await edit({ template_id, egress: "internet, 10.0.0.0/8" }), "forbidden");
  assert.equal(await edit({ template_id, egress: "open" }), "updated");
  assert.deepEqual(fleet.effective(), ["internet"], "the switch keeps the former template's restriction");
  assert.equal(await edit({ egress: "203.0.113.7" }), "forbidden", "that could be the host's own address");
  await fleet.edit("ann", { egress: "open" });
  assert.equal(fleet.effective(), "open");
});

Deno.test("forks, recoveries and transfers keep a space's list", async () => {
  await using fleet = await fixture("open", ["a.org"]);
  const source = fleet.space("web"), action = { kind: "snapshot", snapshot_id: "s" } as const;
  const seeding = { source, subjects: [], action };
  assert.equal((await fleet.spaces.service.fork(OPERATOR, { ...seeding, name: "fork" })).kind, "created");
  assert.deepEqual(fleet.effective("fork"), ["a.org"]);
  assert.equal((await fleet.send("ann", "POST", `/api/spaces/${fleet.id}/transfer`, { user_id: "ben" })).status, 200);
  assert.deepEqual(fleet.effective(), ["a.org"]);
  const deps = { ...fleet, entropy: (length: number) => crypto.getRandomValues(new Uint8Array(length)) };
  assert.equal((await recoverSpace(deps, { ...seeding, source: fleet.space("web"), host: source })).kind, "created");
  const spaces = fleet.spaces.service.list(OPERATOR);
  assert.deepEqual(spaces.map(({ egress }) => egress), [["a.org"], ["a.org"], ["a.org"]]);
});

Deno.test("a job that would bypass a restriction is rejected, whichever list restricts", async () => {
  await using fleet = await fixture();
  const jobs = {
    "privileged": "privileged: true",
    "network": "network: host",
    "pid: host": "pid: host",
    "cap_add: SYS_ADMIN": "cap_add: [SYS_ADMIN]",
    "cap_add: ALL": "cap_add: [ALL]",
    'cap_add: SYS_MODULE in service "db"': "cap_add: [SYS_MODULE]",
  };
  for (const [setting, line] of Object.entries(jobs)) {
    const withService = `services:\n  space:\n    image: box:1\n  db:\n    image: db:1\n    ${line}\n`;
    await fleet.editTemplate({ job: setting.includes("service") ? withService : `image: box:1\n${line}\n` });
    const responses = [
      await fleet.send("root", "PUT", "/api/templates/box", { egress: "internet" }),
      await fleet.edit("ann", { egress: "none" }),
      await fleet.send("ann", "POST", "/api/spaces", { name: "other", template_id: "box", egress: "a.org" }),
    ];
    for (const { body } of responses) assert.ok(body.error.includes(`${setting} would bypass`), body.error);
  }
  const job = "image: box:1\nvolumes: [/var/run/docker.sock:/s]\ndevices: [/dev/dri]\ncap_add: [NET_ADMIN]\n";
  const review = await fleet.resources.templateFiles.validate(OPERATOR, { platform: "docker", job, egress: "none" });
  assert.deepEqual(review.errors, []);
  assert.equal(review.warnings.filter(({ message }) => message.includes("may bypass")).length, 2);
});

Deno.test("schedulers reject what they cannot enforce", async () => {
  await using fleet = await fixture();
  const save = async (platform: string, egress: string, job = "image: box:1") =>
    (await fleet.send("root", "POST", "/api/templates", { name: platform + egress, platform, job, egress })).body.error;
  assert.match(await save("kubernetes", "none"), /Kubernetes cannot restrict/);
  assert.match(await save("nomad", "internet"), /Nomad can only enforce "none"/);
  assert.match(await save("nomad", "none", 'job "a" {}'), /container format/);
  assert.equal(await save("nomad", "none"), undefined);
  const [self] = fleet.node.status().members;
  fleet.node.setStatus({
    members: [{ ...self, metadata: { ...self.metadata!, services: { drivers: ["kubernetes"] } } }],
  });
  assert.match((await fleet.edit("ann", { egress: "a.org" })).body.error, /cannot be enforced on the space's server/);
});

Deno.test("a restricted space does not move to a server that would run it on a scheduler", async () => {
  await using fleet = await fixture("open", ["a.org"]);
  const [self] = fleet.node.status().members;
  const others = ["docker", "kubernetes"].map((id) => (
    { ...self, id, self: false, metadata: { ...self.metadata!, services: { drivers: [id] } } }
  ));
  fleet.node.setStatus({ members: [self, ...others] });
  assert.deepEqual(fleet.spaces.moves.targets(fleet.space("web")).map(({ node_id }) => node_id), ["docker"]);
});

Deno.test("a restriction is rejected while a member runs knot 0.4", async () => {
  await using fleet = await fixture();
  const [self] = fleet.node.status().members;
  const metadata = { ...self.metadata!, protocolMax: 4, capabilities: [], hostname: "old", version: "0.4.0" };
  fleet.node.setStatus({ members: [self, { ...self, id: "old", self: false, metadata }] });
  const responses = [
    await fleet.send("root", "PUT", "/api/templates/box", { egress: "none" }),
    await fleet.edit("ann", { egress: "a.org" }),
    await fleet.send("ann", "POST", "/api/spaces", { name: "other", template_id: "box", egress: "a.org" }),
  ];
  for (const { body } of responses) assert.match(`${body.code} ${body.error}`, /^upgrade_required .*old, knot 0\.4\.0/);
  assert.equal((await fleet.edit("ann", { egress: "open", description: "new" })).status, 200);
});
