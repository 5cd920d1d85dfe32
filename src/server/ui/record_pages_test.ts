import assert from "node:assert/strict";
import { sshKey } from "../../../tests/fakes/ssh_key.ts";
import { OPERATOR, Permission } from "../../model/accounts/mod.ts";
import { formFields, uiFixture } from "../../../tests/support/in_process/ui_fixture.ts";

Deno.test("create, edit and delete redirect to the list with a flash message", async () => {
  await using fixture = await uiFixture();
  const root = await fixture.visitor("root");
  const created = await root.submit("/groups/create", { name: "Developers", max_spaces: "3" });
  assert.equal(created.headers.get("Location"), "/groups");
  assert.match(await (await root.get("/groups")).text(), /role="status"><p>Created group “Developers”\./);
  assert.ok(!(await (await root.get("/groups")).text()).includes("Created group"));
  const { id: group_id } = fixture.resources.groups.get(OPERATOR, "Developers")!;
  await root.submit(`/groups/${group_id}/edit`, { name: "Makers" });
  assert.equal(fixture.resources.groups.get(OPERATOR, "Makers")?.max_spaces, 3);
  assert.match(await (await root.get(`/groups/${group_id}/delete`)).text(), /Delete group “Makers”\?/);
  assert.equal((await fixture.resources.groups.list(OPERATOR)).length, 1);
  assert.equal((await root.post(`/groups/${group_id}/delete`)).status, 303);
  assert.equal((await fixture.resources.groups.list(OPERATOR)).length, 0);
});

Deno.test("a rejected form keeps its input and links to an error beside each field", async () => {
  await using fixture = await uiFixture();
  const group = await fixture.group("Developers");
  const root = await fixture.visitor("root");
  const response = await root.submit("/users/create", {
    username: "a--b",
    email: "a@example.com",
    password: "correct horse",
    groups: [group],
    timezone: "Mars/Olympus",
  });
  assert.equal(response.status, 422);
  const html = await response.text();
  assert.match(html, /role="alert"/);
  assert.match(html, /<a href="#username">/);
  assert.match(html, /id="timezone"[^>]*aria-invalid="true"[^>]*aria-describedby="timezone-hint timezone-error"/);
  assert.match(html, /id="timezone-error"/);
  const kept = formFields(html);
  assert.deepEqual([kept.username, kept.email, kept.groups], [["a--b"], ["a@example.com"], [group]]);
  assert.ok(!html.includes("correct horse"));
});

Deno.test("a number with separators is not truncated", async () => {
  await using fixture = await uiFixture();
  const root = await fixture.visitor("root");
  for (const max_spaces of ["1.000", "1,000", "1 000"]) {
    const response = await root.submit("/groups/create", { name: "Developers", max_spaces });
    assert.match(await response.text(), />Spaces must be a number, such as 1000</, max_spaces);
  }
  await root.submit("/groups/create", { name: "Developers", max_spaces: "１０" });
  assert.equal(fixture.resources.groups.get(OPERATOR, "Developers")?.max_spaces, 10);
});

Deno.test("concurrent edits of different user fields are both kept", async () => {
  await using fixture = await uiFixture();
  const [one, two] = [await fixture.group("one"), await fixture.group("two")];
  const id = await fixture.user("ann", { groups: [one] });
  const root = await fixture.visitor("root");
  const asRead = formFields(await (await root.get(`/users/${id}/edit`)).text());
  await fixture.resources.users.update(OPERATOR, id, { email: "new@example.com", groups: [one, two], active: false });
  await root.post(`/users/${id}/edit`, { ...asRead, max_spaces: "7" });
  await root.post(`/users/${id}/edit`, { ...asRead, groups: [] });
  const ann = fixture.resources.users.get(OPERATOR, id)!;
  assert.equal(ann.email, "new@example.com");
  assert.equal(ann.active, false);
  assert.equal(ann.max_spaces, 7);
  assert.deepEqual(ann.groups, [two], "taken out of the one group that was read, and not of the other");
});

Deno.test("a conflicting edit warns first, and overwrites when resubmitted", async () => {
  await using fixture = await uiFixture();
  const root = await fixture.visitor("root");
  await root.submit("/variables/create", { name: "db_host", value: "10.0.0.1", zones: "au" });
  const [{ id }] = await fixture.resources.variables.list(OPERATOR);
  const path = `/variables/${id}/edit`;
  const asRead = formFields(await (await root.get(path)).text());
  await fixture.resources.variables.update(OPERATOR, id, { value: "from A", restricted: true, zones: ["au", "gb"] });
  const response = await root.post(path, { ...asRead, value: "from B", zones: "au, us" });
  assert.equal(response.status, 409);
  const html = await response.text();
  assert.match(html, /Value was changed to “from A”/);
  assert.equal(fixture.resources.variables.get(OPERATOR, id)!.value, "from A");
  assert.equal((await root.post(path, formFields(html))).status, 303);
  const { value, restricted, zones } = fixture.resources.variables.get(OPERATOR, id)!;
  assert.deepEqual([value, restricted], ["from B", true], "untouched fields keep the concurrent edit");
  assert.deepEqual(zones.toSorted(), ["au", "gb", "us"]);
});

Deno.test("resubmitting a conflicting form does not restore a permission or SSH key that was removed", async () => {
  await using fixture = await uiFixture();
  const { roles, users } = fixture.resources, root = await fixture.visitor("root");
  const saveTwice = async (path: string, otherEdit: () => Promise<unknown>, edit: object) => {
    const asRead = formFields(await (await root.get(path)).text());
    await otherEdit();
    const html = await (await root.post(path, { ...asRead, ...edit })).text();
    assert.match(html, /Check the combined result/);
    assert.equal((await root.post(path, formFields(html))).status, 303);
  };
  const { ManageTemplates, UseSpaces, UseWebTerminal, ShareSpaces, ViewLogs } = Permission;
  const role = await fixture.role("ops", [ManageTemplates, UseSpaces, ShareSpaces]);
  await saveTwice(
    `/roles/${role}/edit`,
    () => roles.update(OPERATOR, role, { permissions: [UseSpaces, ShareSpaces, UseWebTerminal] }),
    { permissions: [ManageTemplates, UseSpaces, ViewLogs].map(String) },
  );
  assert.deepEqual(roles.get(OPERATOR, role)!.permissions, [UseSpaces, UseWebTerminal, ViewLogs]);

  const keys = (...seeds: number[]) => seeds.map((seed) => `${sshKey(seed)} ${"c".repeat(600)}`).join("\n");
  const ann = await fixture.user("ann", { ssh_public_key: keys(1, 2) });
  await saveTwice(
    `/users/${ann}/edit`,
    () => users.update(OPERATOR, ann, { ssh_public_key: keys(2) }),
    { ssh_public_key: keys(1, 2, 3) },
  );
  assert.equal(users.get(OPERATOR, ann)!.ssh_public_key, keys(2, 3));
});

Deno.test("one of two simultaneous edits of a field gets a conflict", async () => {
  await using fixture = await uiFixture();
  const id = await fixture.group("devs");
  const root = await fixture.visitor("root");
  const asRead = formFields(await (await root.get(`/groups/${id}/edit`)).text());
  const send = (fields: Record<string, string>) => root.post(`/groups/${id}/edit`, { ...asRead, ...fields });
  const responses = await Promise.all([
    send({ max_spaces: "1" }),
    send({ max_spaces: "2" }),
    send({ compute_units: "3" }),
  ]);
  assert.deepEqual(responses.map(({ status }) => status).sort(), [303, 303, 409]);
  assert.equal(fixture.resources.groups.get(OPERATOR, id)!.compute_units, 3);
});

Deno.test("the error summary uses the same labels as the fields", async () => {
  await using fixture = await uiFixture();
  const root = await fixture.visitor("root");
  const bad = "-3";
  const forms: Record<string, Record<string, string | string[]>> = {
    "/users/create": {
      username: "1",
      email: "x",
      password: "y",
      max_spaces: bad,
      compute_units: bad,
      timezone: "Mars/X",
    },
    "/groups/create": { name: " ", max_spaces: bad, storage_units: bad, compute_units: bad },
    "/variables/create": { name: "1", zones: "au, ! gb" },
    "/templates/create": {
      name: " ",
      max_uptime: bad,
      health_check_timeout: bad,
      zones: "!",
      icon_url: "javascript:x",
      schedule_0_enabled: "true",
      schedule_0_from: "25:00",
      port_name: ["web", ""],
      port_number: ["99999", ""],
      port_protocol: ["http", "tcp"],
      custom_field_name: ["1"],
      custom_field_description: [""],
    },
  };
  for (const [path, changes] of Object.entries(forms)) {
    const response = await root.submit(path, changes);
    assert.equal(response.status, 422, path);
    const html = await response.text();
    const summary = [...html.matchAll(/<li><a href="#([^"]+)">([^<]+)</g)];
    assert.ok(summary.length >= 2, path);
    for (const [, id, text] of summary) {
      assert.ok(html.includes(`id="${id}"`), `${path} has no #${id}`);
      assert.ok(new RegExp(`<p class="error"[^>]*>${text.replace(/[()?.]/g, "\\$&")}<`).test(html), `${path}: ${text}`);
    }
  }
});

Deno.test("an invalid template row is identified and marked as it is displayed", async () => {
  await using fixture = await uiFixture();
  const root = await fixture.visitor("root");
  const response = await root.submit("/templates/create", {
    name: "go",
    schedule_0_enabled: "true",
    schedule_0_from: "25:00",
    port_name: ["", "web"],
    port_number: ["", "0"],
    port_protocol: ["tcp", "http"],
  });
  const html = await response.text();
  assert.match(html, /<a href="#schedule_0_from">Sunday: From must be a time like 9:00am</);
  assert.match(html, /<a href="#port_number_0">Port 1: Port must be from 1 to 65535</);
  assert.match(html, /id="schedule_0_from"[^>]*aria-invalid="true"[^>]*aria-describedby="schedule_0_from-error"/);
  assert.match(html, /id="port_number_0"[^>]*aria-invalid="true"/);
});

Deno.test("saving a form in which nothing was changed writes nothing", async () => {
  await using fixture = await uiFixture();
  const root = await fixture.visitor("root");
  const group = await fixture.group("Developers");
  const user = await fixture.user("ann", {
    groups: [group],
    ssh_public_key: "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOMqqnkVzrm0SdG6UOoqKLsabgH5C9okWi0dh2l9GKJl ann\r\n",
  });
  const { principal } = await fixture.signIn("root");
  await fixture.resources.templates.create(principal, {
    name: "go",
    platform: "docker",
    job: `\r\n\n image: "debian" # & <x>\r\n${"# y: z\n".repeat(500)}`,
    zones: ["au", "!gb"],
    groups: [group],
    ports: [{ name: "web", port: 8080, protocol: "http" }],
    custom_fields: [{ name: "branch", description: "Git branch,\nor a tag " }],
  });
  await fixture.resources.variables.create(principal, { name: "secret", value: "s3cret", protected: true });
  const template = fixture.resources.templates.get(principal, "go")!;
  const variable = fixture.resources.variables.get(principal, "secret")!;
  const values = ["old\rMac \0", "old\rMac \0".repeat(500)];
  for (const [at, value] of values.entries()) {
    await fixture.resources.variables.create(principal, { name: `odd${at}`, value });
  }
  const odd = values.map((_, at) => fixture.resources.variables.get(principal, `odd${at}`)!.id);
  const role = await fixture.role("Editors", [99, 4, 1]);
  for (
    const [path, kind, id] of [
      [`/users/${user}/edit`, "user", user],
      [`/templates/${template.id}/edit`, "template", template.id],
      ...[variable.id, ...odd].map((id) => [`/variables/${id}/edit`, "template_variable", id]),
      [`/roles/${role}/edit`, "role", role],
      [`/groups/${group}/edit`, "group", group],
    ]
  ) {
    const before = fixture.node.get(kind, id)!.version;
    assert.equal((await root.submit(path, {})).status, 303, path);
    assert.equal(fixture.node.get(kind, id)!.version, before, path);
  }
});

Deno.test("a form with a missing or invalid base version still saves", async () => {
  await using fixture = await uiFixture();
  const group = await fixture.group("Developers");
  const root = await fixture.visitor("root");
  for (const base of ["", "{", "[]", "null", '{"name":{"sha256":7}}', "x".repeat(50_000)]) {
    assert.equal((await root.submit(`/groups/${group}/edit`, { base, name: `G${base.length}` })).status, 303);
    assert.ok(fixture.resources.groups.get(OPERATOR, `G${base.length}`));
  }
});

Deno.test("a protected value is not in any page", async () => {
  await using fixture = await uiFixture();
  const root = await fixture.visitor("root");
  await root.submit("/variables/create", { name: "secret", value: "s3cret", protected: "true" });
  const [variable] = await fixture.resources.variables.list(OPERATOR);
  for (const path of ["/variables", `/variables/${variable.id}/edit`]) {
    assert.ok(!(await (await root.get(path)).text()).includes("s3cret"), path);
  }
});

Deno.test("every page escapes user input", async () => {
  await using fixture = await uiFixture();
  const root = await fixture.visitor("root");
  const evil = `<img src=x onerror=alert(1)>"'&`;
  await root.submit("/groups/create", { name: evil });
  const { id: group_id } = (await fixture.resources.groups.list(OPERATOR))[0];
  const paths = ["/groups", `/groups?q=${encodeURIComponent(evil)}`, `/groups/${group_id}/edit`, "/users/create"];
  for (const path of [...paths, `/groups/${group_id}/delete`, "/templates/create"]) {
    const html = await (await root.get(path)).text();
    assert.ok(!html.includes("<img src=x"), path);
    assert.ok(html.includes("&lt;img src=x"), path);
  }
});

Deno.test("users are not offered to delete or deactivate themselves", async () => {
  await using fixture = await uiFixture();
  const root = await fixture.visitor("root");
  const id = fixture.resources.users.get(OPERATOR, "root")!.id;
  const html = await (await root.get(`/users/${id}/edit`)).text();
  assert.ok(!html.includes(`/users/${id}/delete`));
  assert.ok(!html.includes('name="active"'));
  assert.equal((await root.submit(`/users/${id}/edit`, { max_spaces: "5" })).status, 303);
  assert.equal(fixture.resources.users.get(OPERATOR, "root")?.active, true);
  assert.match(await (await root.get(`/users/${id}/delete`)).text(), /You cannot delete yourself/);
  assert.equal((await root.post(`/users/${id}/delete`)).status, 403);
});

Deno.test("a disk or cluster write failure is shown, and the form keeps its input", async () => {
  await using fixture = await uiFixture();
  const root = await fixture.visitor("root");
  fixture.node.failures.push({ kind: "storage_failed", reason: "no space left" });
  const response = await root.submit("/groups/create", { name: "Developers" });
  assert.equal(response.status, 507);
  const html = await response.text();
  assert.match(html, /No space left\./);
  assert.match(html, /value="Developers"/);
});

Deno.test("checking a template reports parse errors without saving", async () => {
  await using fixture = await uiFixture();
  const root = await fixture.visitor("root");
  const broken = await root.submit("/templates/create", { name: "go", job: "a: [1", intent: "check" });
  assert.match(await broken.text(), /id="job-error"[^>]*>Job line \d: invalid YAML/);
  const good = await root.submit("/templates/create", { name: "go", job: "image: a", intent: "check" });
  assert.match(await good.text(), /No problems found/);
  assert.equal((await fixture.resources.templates.list(OPERATOR)).length, 0);
});

Deno.test("job errors are shown with line numbers, and nothing is saved", async () => {
  await using fixture = await uiFixture();
  const root = await fixture.visitor("root");
  const response = await root.submit("/templates/create", {
    name: "go",
    job: "imge: a\r\nports: [web]",
    volumes: "- a",
  });
  assert.equal(response.status, 422);
  const html = await response.text();
  assert.match(
    html,
    /id="job-error"[^>]*>Job line 1: unknown field &quot;imge&quot;, did you mean &quot;image&quot;\?/,
  );
  assert.match(html, /id="job-error"[^<]*; line 2: the container port in ports must be/);
  assert.match(html, /id="volumes-error"[^>]*>Volumes line 1: the document must be/);
  assert.equal((await fixture.resources.templates.list(OPERATOR)).length, 0);
});

Deno.test("an invalid stored template shows a warning, and its other fields remain editable", async () => {
  await using fixture = await uiFixture();
  const root = await fixture.visitor("root");
  const fields = { name: "old", platform: "docker", job: "imge: a" };
  await fixture.node.write([{ op: "create", kind: "template", id: "t", fields }]);
  const html = await (await root.get("/templates/t/edit")).text();
  assert.match(html, /This template fails current validation/);
  assert.match(html, /id="job-error"[^>]*>Job line 1: unknown field/);
  assert.equal((await root.submit("/templates/t/edit", { description: "new" })).status, 303);
  const { description, job } = fixture.resources.templates.get(OPERATOR, "t")!;
  assert.deepEqual([description, job], ["new", "imge: a"]);
  assert.equal((await root.submit("/templates/t/edit", { job: "imge: b" })).status, 422);
  assert.equal((await root.submit("/templates/t/edit", { job: "image: b" })).status, 303);
  assert.doesNotMatch(await (await root.get("/templates/t/edit")).text(), /fails current validation/);
});

Deno.test("a zone without servers gets a warning", async () => {
  await using fixture = await uiFixture();
  const root = await fixture.visitor("root");
  const noticeAbout = async (zones: string) => {
    await root.submit("/variables/create", { name: `v${zones.length}`, zones });
    return /<div class="notice good"[\s\S]*?<\/div>/.exec(await (await root.get("/variables")).text())![0];
  };
  assert.match(await noticeAbout("au, AU"), /<p class="small quiet">Zone “AU” currently has no servers\.</);
  assert.match(await noticeAbout("!gb"), /Zone “gb” currently has no servers/);
  assert.doesNotMatch(await noticeAbout("au"), /currently has no servers/);
});

Deno.test("the built-in role has no form", async () => {
  await using fixture = await uiFixture();
  const root = await fixture.visitor("root");
  const [admin] = await fixture.resources.roles.list(OPERATOR);
  assert.equal((await root.get(`/roles/${admin.id}/edit`)).status, 404);
  assert.equal((await root.post(`/roles/${admin.id}/delete`)).status, 404);
});

Deno.test("in a cluster, a saved form reports how many servers have the change", async () => {
  await using fixture = await uiFixture();
  const root = await fixture.visitor("root");
  const saved = async (name: string) => {
    await root.submit("/groups/create", { name });
    return await (await root.get("/groups")).text();
  };
  assert.ok(!/servers/i.test(/<div class="notice good"[\s\S]*?<\/div>/.exec(await saved("alone"))![0]));
  assert.deepEqual(fixture.node.written.at(-1)!.options, { copies: "all", waitMs: 300 });
  fixture.node.copies = { copies: 3, members: 3 };
  assert.match(
    await saved("everywhere"),
    /Created group “everywhere”\.<\/p><p class="small quiet">Replicated to all 3 servers\.</,
  );
  fixture.node.copies = { copies: 2, members: 3 };
  assert.match(await saved("partly"), /<p class="small quiet">Replicated to 2 of 3 servers; the rest will sync/);
});

Deno.test("the new template form is prefilled with a working example", async () => {
  await using fixture = await uiFixture();
  const root = await fixture.visitor("root");
  assert.equal((await root.submit("/templates/create", { name: "go" })).status, 303);
  const { job, with_terminal } = fixture.resources.templates.get(OPERATOR, "go")!;
  assert.deepEqual([/^image: debian/.test(job), with_terminal], [true, true]);
});

Deno.test("forms omit fields that have no effect, and saving preserves their values", async () => {
  await using fixture = await uiFixture();
  const root = await fixture.visitor("root");
  const cases = [
    ["groups", { name: "devs" }, { max_tunnels: 3 }],
    ["users", { username: "ann", email: "ann@example.com", password: "long enough" }, { max_tunnels: 3 }],
    ["variables", { name: "db_host" }, { restricted: true }],
    ["templates", { name: "web", platform: "manual" }, { allow_node_migration: true, with_vscode_tunnel: true }],
  ] as const;
  for (const [kind, required, unused] of cases) {
    const created = await fixture.resources[kind].create(OPERATOR, { ...required, ...unused });
    assert.ok(created.kind === "created", kind);
    const path = `/${kind}/${created.id}/edit`;
    const fields = formFields(await (await root.get(path)).text());
    assert.equal((await root.post(path, fields)).status, 303, kind);
    for (const [name, value] of Object.entries(unused)) {
      assert.equal(name in fields, false, name);
      assert.equal(Reflect.get(fixture.resources[kind].get(OPERATOR, created.id)!, name), value, name);
    }
  }
});
