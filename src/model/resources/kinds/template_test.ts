import assert from "node:assert/strict";
import { accountsFixture } from "../../../../tests/support/in_process/accounts_fixture.ts";
import type { MemoryNode } from "../../../../tests/fakes/memory_node.ts";
import { OPERATOR, type Principal } from "../../accounts/mod.ts";

const guest = (groups: string[] = []): Principal => ({ ...OPERATOR, userId: "g", groups, can: () => false });

async function fixture() {
  const all = await accountsFixture();
  const { templates, templateFiles } = all.resources;
  const create = async (input: Record<string, unknown>) => {
    const outcome = await templates.create(OPERATOR, { platform: "docker", ...input });
    if (outcome.kind !== "created") throw new Error(JSON.stringify(outcome));
    return outcome.id;
  };
  return { ...all, templates, templateFiles, create };
}

async function group(node: MemoryNode, id: string, name: string) {
  await node.write([{ op: "create", kind: "group", id, fields: { name } }]);
}

Deno.test("create() applies defaults to omitted fields", async () => {
  await using all = await fixture();
  const { templates, create } = all;
  const template = templates.get(OPERATOR, await create({ name: "debian" }))!;
  assert.equal(template.active, true);
  assert.equal(template.max_uptime_unit, "disabled");
  assert.equal(template.schedule.length, 7);
  assert.deepEqual([template.zones, template.groups, template.ports, template.custom_fields], [[], [], [], []]);
  assert.match(template.hash, /^[0-9a-f]{16}$/);
  assert.equal(templates.get(OPERATOR, "debian")!.id, template.id);
});

Deno.test("create() reports every invalid field, and list items by their path", async () => {
  await using all = await fixture();
  const { templates } = all;
  const outcome = await templates.create(OPERATOR, {
    name: "",
    platform: "vax",
    zones: ["au", "au"],
    max_uptime_unit: "year",
    health_check_type: "guess",
    ports: [{ name: "web", port: 80, protocol: "http" }, { name: "a=b", port: 0, protocol: "udp" }],
    custom_fields: [{ name: "1st" }],
    schedule: [{ enabled: true, from: "25:00", to: "" }],
    job: "x".repeat(256 * 1024 + 1),
    icon_url: "javascript:alert(1)",
  });
  assert.equal(outcome.kind, "invalid");
  if (outcome.kind !== "invalid") return;
  assert.deepEqual(Object.keys(outcome.fields).sort(), [
    "custom_fields.0.name",
    "health_check_type",
    "icon_url",
    "job",
    "max_uptime_unit",
    "name",
    "platform",
    "ports.1.name",
    "ports.1.port",
    "ports.1.protocol",
    "schedule",
    "schedule.0",
    "schedule.0.from",
    "zones",
  ]);
});

Deno.test("a health check without a port or an address is rejected, and a stored one stays until it is changed", async () => {
  await using all = await fixture();
  const { templates, create, node } = all;
  const rejected = async (id: string, input: Record<string, unknown>) => {
    const outcome = await templates.update(OPERATOR, id, input);
    return outcome.kind === "invalid" ? outcome.fields.health_check_config : outcome.kind;
  };
  const id = await create({ name: "db" });
  assert.match(await rejected(id, { health_check_type: "tcp" }) ?? "", /^must be a port, such as 5432/);
  assert.equal(await rejected(id, { health_check_type: "tcp", health_check_config: "localhost:5432" }), "updated");
  assert.match(
    await rejected(id, { health_check_type: "http", health_check_config: "a b" }) ?? "",
    /^must be a port or/,
  );
  await node.write([{ op: "update", kind: "template", id, fields: { health_check_config: "" } }]);
  assert.equal(await rejected(id, { description: "other" }), "updated");
});

Deno.test("create() rejects an unknown group and a name that is taken", async () => {
  await using all = await fixture();
  const { templates, create } = all;
  await create({ name: "debian" });
  assert.deepEqual(await templates.create(OPERATOR, { name: "debian", platform: "docker" }), {
    kind: "name_taken",
    fields: { name: "is taken" },
  });
  const unknown = await templates.create(OPERATOR, { name: "b", platform: "docker", groups: ["g"] });
  assert.equal(unknown.kind, "invalid");
});

Deno.test("the hash changes with job, volumes, platform, features and custom fields, and with nothing else", async () => {
  await using all = await fixture();
  const { templates, create } = all;
  const id = await create({ name: "debian", job: "image: a" });
  const hash = () => templates.get(OPERATOR, id)!.hash;
  for (
    const change of [
      { job: "image: b" },
      { volumes: "volumes: {vol: }" },
      { platform: "podman" },
      { with_ssh: true },
      { with_terminal: true },
      { custom_fields: [{ name: "size", description: "" }] },
    ]
  ) {
    const before = hash();
    await templates.update(OPERATOR, id, change);
    assert.notEqual(hash(), before, JSON.stringify(change));
  }
  const before = hash();
  await templates.update(OPERATOR, id, {
    name: "other",
    description: "d",
    active: false,
    zones: ["au"],
    compute_units: 3,
  });
  assert.equal(hash(), before);
});

Deno.test("unprivileged users see only summaries of the active templates for their groups and zone", async () => {
  await using all = await fixture();
  const { node, templates, create } = all;
  await group(node, "g1", "devs");
  await create({ name: "all", job: "image: secret", volumes: "volumes: {secret: }", health_check_config: "secret" });
  await create({ name: "devs", groups: ["g1"] });
  await create({ name: "off", active: false });
  await create({ name: "elsewhere", zones: ["gb"] });
  await create({ name: "not-here", zones: ["!au"] });
  const names = async (caller: Principal) => (await templates.list(caller)).map((template) => template.name);
  assert.deepEqual(await names(guest()), ["all"]);
  assert.deepEqual(await names(guest(["g1"])), ["all", "devs"]);
  assert.deepEqual(await names(OPERATOR), ["all", "devs", "elsewhere", "not-here", "off"]);
  assert.equal(templates.get(guest(), "devs"), undefined);
  assert.ok(!JSON.stringify(templates.get(guest(), "all")).includes("secret"));
});

Deno.test("a template whose only group was deleted is unavailable even to former members", async () => {
  await using all = await fixture();
  const { node, templates, create, resources } = all;
  await group(node, "g1", "devs");
  await create({ name: "devs", groups: ["g1"] });
  await resources.groups.delete(OPERATOR, "g1");
  assert.equal(templates.get(guest(["g1"]), "devs"), undefined);
});

Deno.test("unprivileged users can neither change nor export templates", async () => {
  await using all = await fixture();
  const { templates, create, templateFiles } = all;
  const id = await create({ name: "all" });
  for (
    const outcome of await Promise.all([
      templates.create(guest(), {}),
      templates.update(guest(), id, {}),
      templates.delete(guest(), id),
      templateFiles.import(guest(), "name: x"),
    ])
  ) assert.equal(outcome.kind, "forbidden");
  assert.equal(templateFiles.export(guest(), id), undefined);
});

Deno.test("update() merges edits of different fields", async () => {
  await using all = await fixture();
  const { templates, create } = all;
  const id = await create({ name: "debian", description: "old", zones: ["au"] });
  const read = { ...templates.get(OPERATOR, id)! };
  await templates.update(OPERATOR, id, { ...read, description: "new" }, { read });
  await templates.update(OPERATOR, id, { ...read, job: "image: b", zones: ["au", "gb"] }, { read });
  const template = templates.get(OPERATOR, id)!;
  assert.deepEqual([template.description, template.job, template.zones], ["new", "image: b", ["au", "gb"]]);
});

Deno.test("export and import round-trip, with exact placeholders and groups by name", async () => {
  await using one = await fixture();
  await group(one.node, "g1", "devs");
  const job = 'image: "debian"\nenvironment:\n  - "A=${{ .user.username }}"\n  - LONG=' + "word ".repeat(60) + "\n";
  const given = {
    name: "debian",
    job,
    groups: ["g1"],
    zones: ["!us"],
    with_ssh: true,
    active: false,
    ports: [{ name: "web", port: 80, protocol: "http" }],
    custom_fields: [{ name: "size", description: "how big" }],
  };
  await one.create(given);
  const yaml = one.templateFiles.export(OPERATOR, "debian")!;
  assert.ok(yaml.includes("${{ .user.username }}"));
  assert.ok(yaml.includes("devs") && !yaml.includes("g1"));

  await using two = await fixture();
  await group(two.node, "g2", "devs");
  const created = await two.templateFiles.import(OPERATOR, yaml);
  assert.equal(created.kind, "created");
  const copy = two.templates.get(OPERATOR, "debian")!;
  assert.equal(copy.job, job);
  assert.deepEqual(copy.groups, ["g2"]);
  assert.deepEqual(
    [copy.zones, copy.with_ssh, copy.active, copy.ports, copy.custom_fields],
    [given.zones, true, false, given.ports, given.custom_fields],
  );
  assert.equal(copy.hash, one.templates.get(OPERATOR, "debian")!.hash);
  assert.equal(two.templateFiles.export(OPERATOR, "debian"), yaml);
  assert.equal((await two.templateFiles.import(OPERATOR, yaml)).kind, "updated");
  assert.equal((await two.templates.list(OPERATOR)).length, 1);
});

Deno.test("import() accepts the keywords and bare numbers of upstream's files", async () => {
  await using all = await fixture();
  const { templates, templateFiles } = all;
  const yaml = `name: 2026
platform: docker
description: 1.10
active: no
compute_units: 4
groups: ~
zones: [007]
features: {with_ssh: on}
schedule: [{enabled: yes, from: 9:00am, to: 5:00pm}, {}, {}, {}, {}, {}, {}]
ports: [{name: 80, port: 80, protocol: http}]
custom_fields: [{name: no, description: 7}]
job: |
  image: yes
`;
  assert.equal((await templateFiles.import(OPERATOR, yaml)).kind, "created");
  const created = templates.get(OPERATOR, "2026")!;
  assert.deepEqual([created.description, created.active, created.compute_units, created.zones], ["1.10", false, 4, [
    "007",
  ]]);
  assert.deepEqual([created.with_ssh, created.schedule[0].enabled, created.job], [true, true, "image: yes\n"]);
  assert.deepEqual([created.ports[0], created.custom_fields[0]], [
    { name: "80", port: 80, protocol: "http" },
    { name: "no", description: "7" },
  ]);
});

Deno.test("a schedule without any enabled day is rejected", async () => {
  await using all = await fixture();
  const { templates } = all;
  const week = (enabled: boolean) => Array(7).fill({ enabled, from: "9:00am", to: "5:00pm" });
  const rejected = { kind: "invalid", fields: { schedule: "must have at least one enabled day" } };
  const created = await templates.create(OPERATOR, { name: "a", platform: "docker", schedule: week(false) });
  assert.equal(created.kind, "created");
  assert.deepEqual(await templates.update(OPERATOR, "a", { schedule_enabled: true }), rejected);
  assert.equal(
    (await templates.update(OPERATOR, "a", { schedule_enabled: true, schedule: week(true) })).kind,
    "updated",
  );
  assert.deepEqual(await templates.update(OPERATOR, "a", { schedule: week(false) }), rejected);
  assert.deepEqual(
    await templates.create(OPERATOR, { name: "b", platform: "docker", schedule_enabled: true }),
    rejected,
  );
});

Deno.test("import() coerces values to their field's type, as upstream does", async () => {
  await using all = await fixture();
  const { templates, templateFiles } = all;
  const yaml =
    "name: 2024\ndescription: 1.10\nplatform: docker\nactive: off\nfeatures: {with_ssh: yes}\ncompute_units: 1_000\n" +
    "volumes:\ngroups:\nauto_start: on\nports: [{name: 8080, port: 8080, protocol: tcp}]\njob: |\n  image: x\n";
  const outcome = await templateFiles.import(OPERATOR, yaml);
  assert.equal(outcome.kind, "created", JSON.stringify(outcome));
  const { name, description, active, with_ssh, compute_units, volumes, ports } = templates.get(OPERATOR, "2024")!;
  assert.deepEqual([name, description, active, with_ssh, compute_units, volumes], [
    "2024",
    "1.10",
    false,
    true,
    1_000,
    "",
  ]);
  assert.deepEqual(ports, [{ name: "8080", port: 8080, protocol: "tcp" }]);
  const rejected = await templateFiles.import(OPERATOR, "name: x\nplatform: docker\nactive: perhaps\n");
  assert.deepEqual(rejected, { kind: "invalid", fields: { active: "must be true or false" } });
});

Deno.test("import() reports invalid input", async () => {
  await using all = await fixture();
  const { templateFiles } = all;
  for (const yaml of ["a: [", "- 1", "7", "name: x", "name: x\nplatform: docker\ngroups: [nobody]", "a: &a [*a, *a]"]) {
    assert.equal((await templateFiles.import(OPERATOR, yaml)).kind, "invalid", yaml);
  }
});

Deno.test("validate() reports the line of a YAML error and allows placeholders", async () => {
  await using all = await fixture();
  const { templateFiles } = all;
  const validate = async (input: unknown) => (await templateFiles.validate(OPERATOR, input)).errors;
  assert.deepEqual(await validate({ platform: "docker", job: "image: ${{ .var.image }}\nports: ['80:80']\n" }), []);
  const [issue] = await validate({ platform: "docker", job: "image: a\nports: [1, 2\n" });
  assert.equal(issue.field, "job");
  assert.ok(issue.line >= 2);
  assert.equal((await validate({ platform: "vax" }))[0].field, "platform");
  assert.deepEqual(await validate({ platform: "nomad", job: 'job "x" {' }), []);
});

Deno.test("a stored template with an unexpected shape is read leniently", async () => {
  await using all = await fixture();
  const { node, templates } = all;
  await node.write([{
    op: "create",
    kind: "template",
    id: "t",
    fields: { name: "odd", platform: 7, ports: [1, { port: "x" }], schedule: "never", custom_fields: null },
  }]);
  const template = templates.get(OPERATOR, "t")!;
  assert.equal(template.platform, "manual");
  assert.deepEqual(template.ports, [{ name: "", port: 0, protocol: "tcp" }]);
  assert.equal(template.schedule.length, 7);
});

Deno.test("list() yields to the event loop when reading templates takes long", async () => {
  await using all = await fixture();
  const { templates, create } = all;
  for (let at = 0; at < 40; at++) await create({ name: `t${at}`, platform: "manual" });
  let turns = 0, nowMs = performance.now();
  using slowClock = new DisposableStack();
  performance.now = () => nowMs += 10;
  slowClock.defer(() => Reflect.deleteProperty(performance, "now"));
  const timer = setInterval(() => turns++, 0);
  await templates.list(OPERATOR);
  clearInterval(timer);
  assert.ok(turns >= 3, `${turns} turns`);
});

Deno.test("create(), update() and import() validate the job on every container platform", async () => {
  await using all = await fixture();
  const { templates, create, templateFiles } = all;
  const job = "imge: a\nports: [web]\n", volumes = "volumes: [a]\n";
  for (const platform of ["docker", "podman", "apple", "container"]) {
    const { errors: issues } = await templateFiles.validate(OPERATOR, { platform, job, volumes });
    assert.deepEqual(issues.map(({ field, line }) => [field, line]), [["job", 1], ["job", 1], ["job", 2], [
      "volumes",
      1,
    ]]);
    const rejected = await templates.create(OPERATOR, { name: "a", platform, job, volumes });
    assert.ok(rejected.kind === "invalid");
    assert.match(
      rejected.fields.job,
      /line 1: unknown field "imge", did you mean "image"\?; .*line 2: the container port/,
    );
    assert.match(rejected.fields.volumes, /^line 1: volumes must be a mapping/);
    const id = await create({ name: platform, platform });
    assert.deepEqual(await templates.update(OPERATOR, id, { job, volumes }), rejected);
    const file = JSON.stringify({ name: "a", platform, job, volumes });
    assert.deepEqual(await templateFiles.import(OPERATOR, file), rejected);
    assert.deepEqual(await templateFiles.import(OPERATOR, file.replace('"a"', `"${platform}"`)), rejected);
  }
  assert.equal(templates.get(OPERATOR, "a"), undefined);
  assert.equal((await templates.create(OPERATOR, { name: "n", platform: "nomad", job })).kind, "created");
});

Deno.test("an invalid stored job is tolerated until the job or platform changes", async () => {
  await using all = await fixture();
  const { node, templates, templateFiles } = all;
  const stored = { name: "old", platform: "docker", job: "imge: a", volumes: "- a" };
  await node.write([{ op: "create", kind: "template", id: "t", fields: stored }]);
  const read = { ...templates.get(OPERATOR, "t")! };
  const update = async (input: Record<string, unknown>, base?: Record<string, unknown>) => {
    const outcome = await templates.update(OPERATOR, "t", input, { read: base });
    return outcome.kind === "invalid" ? Object.keys(outcome.fields) : outcome.kind;
  };
  assert.equal(await update({ description: "new" }), "updated");
  assert.equal(await update({ ...read, compute_units: 1 }, read), "updated");
  assert.equal((await templateFiles.import(OPERATOR, templateFiles.export(OPERATOR, "t")!)).kind, "updated");
  assert.deepEqual(await update({ job: "imge: b" }), ["job"]);
  assert.equal(await update({ platform: "podman" }), "updated", "it reads them alike");
  assert.equal(await update({ platform: "manual" }), "updated");
  assert.deepEqual(await update({ platform: "podman" }), ["job", "volumes"]);
  assert.equal(
    await update({ ...read, storage_units: 1 }, read),
    "updated",
    "the platform was changed concurrently",
  );
  assert.deepEqual(await update({ platform: "docker", volumes: "" }), ["job"]);
  assert.equal(await update({ platform: "docker", job: "image: a", volumes: "" }), "updated");
  assert.equal((await templateFiles.validate(OPERATOR, stored)).errors.length, 3);
});

Deno.test("a long job that could not be checked is not saved", async () => {
  await using all = await fixture();
  const { templates } = all;
  const job = `image: a\n#${"x".repeat(20_000)}`;
  const outcomes = await Promise.all(
    Array.from({ length: 12 }, (_, at) => templates.create(OPERATOR, { name: `t${at}`, platform: "docker", job })),
  );
  assert.deepEqual([...new Set(outcomes.map(({ kind }) => kind))].sort(), ["created", "unavailable"]);
});
