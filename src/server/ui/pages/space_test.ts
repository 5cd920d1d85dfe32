import assert from "node:assert/strict";
import { until } from "../../../../tools/local_cluster/deadline.ts";
import { hangingSetup } from "../../../../tests/fakes/echo_shell.ts";
import { formFields, memberStatus, uiFixture } from "../../../../tests/support/in_process/ui_fixture.ts";
import { addSnapshots } from "../../../../tests/support/in_process/snapshots_fixture.ts";
import { OPERATOR, Permission } from "../../../model/accounts/mod.ts";

/** Starts the space "shop" of the admin root, and signs in root and the developer ben. */
async function setUp(template: Record<string, unknown> = {}) {
  const fixture = await uiFixture({ runsSpaces: true, url: "http://127.0.0.1:3000" });
  const { service } = fixture.spaces;
  const { templates, variables } = fixture.resources;
  await variables.create(OPERATOR, { name: "registry", value: "secret.example", protected: true });
  await templates.create(OPERATOR, {
    name: "box",
    platform: "container",
    job: 'image: "${{ .var.registry }}/box:1"\nvolumes: ["${{ .space.id }}-work:/work"]',
    volumes: "volumes:\n  ${{ .space.id }}-work:\n",
    ports: [{ name: "Web", port: 5173, protocol: "http" }, { name: "DB", port: 5432, protocol: "tcp" }],
    max_port_visibility: "public",
    with_terminal: true,
    with_ssh: true,
    with_code_server: true,
    ...template,
  });
  const created = await service.create(OPERATOR, { name: "shop", user_id: "root", template_id: templates.idOf("box") });
  assert.equal(created.kind, "created");
  await service.act(OPERATOR, created.id, "start");
  await until("the space runs", 30_000, () => service.get(OPERATOR, created.id)?.state?.phase === "running");
  await fixture.user("ben", { roles: [await fixture.role("dev", [Permission.UseSpaces, Permission.UseSSH])] });
  const [root, ben] = [await fixture.visitor("root"), await fixture.visitor("ben")];
  const path = `/spaces/${created.id}`;
  return { ...fixture, root, ben, path, html: async (user = root, at = path) => await (await user.get(at)).text() };
}

Deno.test("the space page leads with the ways to connect, then shows image, directories and next stop", async () => {
  await using fixture = await setUp({ max_uptime: 8, max_uptime_unit: "hour" });
  let rest = await fixture.html();
  const inOrder = [
    ">Stop<",
    'href="/spaces/shop/terminal"',
    'href="http://code--',
    'href="vscode://vscode-remote/ssh-remote+knot.shop/work"',
    "ssh knot.shop",
    "Connect a JetBrains IDE",
    "<code>knot.shop</code>",
    'href="http://root--shop--5173.knot.localhost:3000/"',
    "knot forward port 127.0.0.1:5432 shop 5432",
    "<code>…/box:1</code>",
    "<code>/work</code>",
    new Date(fixture.clock.wallMs() + 8 * 3_600_000).toISOString(),
  ];
  for (const text of inOrder) {
    assert.ok(rest.includes(text), text);
    rest = rest.slice(rest.indexOf(text));
  }
  await fixture.root.post(`${fixture.path}/ports/5173`, { visibility: "public" });
  assert.match(await fixture.html(), /state warn">Public/);
});

Deno.test("the next stop is the end of the schedule if that comes first", async () => {
  const schedule = Array(7).fill({ enabled: true, from: "12:00am", to: "11:30pm" });
  await using fixture = await setUp({ schedule_enabled: true, schedule, max_uptime: 2, max_uptime_unit: "day" });
  assert.match(await fixture.html(), /T23:30:00.000Z.*\(schedule\)/);
});

Deno.test("a recipient sees only what they may do, and the owner sees their access", async () => {
  await using fixture = await setUp();
  const { root, ben, path, html } = fixture;
  assert.match(await html(root, `${path}/share`), /exposes your generated Git SSH key/);
  const rejected = await root.submit(`${path}/share`, { shares: "ben, <nobody>" });
  assert.deepEqual([rejected.status, formFields(await rejected.text()).shares], [422, ["ben, <nobody>"]]);
  assert.equal((await ben.get(path)).status, 404);

  await root.submit(`${path}/share`, { shares: "ben" });
  const shared = await html(ben);
  assert.match(shared, /ssh knot\.root--shop.*requires the Use Web Terminal permission/s);
  assert.doesNotMatch(shared, /\/(edit|delete|share|transfer|terminal|ports\/5173)"|id="activity"/);
  for (const page of ["edit", "share", "transfer", "editor"]) {
    assert.equal((await ben.get(`${path}/${page}`)).status, 403);
  }
  assert.match(await html(root), /ben accessed its ports/);

  assert.equal((await ben.post(`${path}/unshare`, { user: "ben" })).headers.get("Location"), "/spaces");
  assert.equal((await ben.get(path)).status, 404);
});

Deno.test("a space that is being moved links to the progress instead of offering a start, and shows a cancellation", async () => {
  await using fixture = await setUp();
  const { node, root, path, html } = fixture, [{ id, fields: { state } }] = node.list("space");
  const host = memberStatus("gb"), move = { id: "1", from: host.id, to: "target" };
  node.setStatus({ members: [...node.status().members, host] });
  const fields = {
    node_id: host.id,
    move,
    move_state: { ...move, sequence: 1, phase: "copying", reason: "" },
    state: { ...Object(state), server: host.id, phase: "stopped", reason: "The space is being moved." },
  };
  await node.write([{ op: "update", kind: "space", id, fields }]);
  for (const page of [await html(), await html(root, "/spaces")]) {
    assert.deepEqual(page.match(/being moved|Show progress|>Start\b/g), ["being moved", "Show progress"]);
  }
  assert.deepEqual((await html(root, `${path}/terminal`)).match(/being moved|>Start\b/g), ["being moved"]);
  await root.post(`${path}/move/cancel`, {});
  assert.deepEqual((await html(root, `${path}/move/status`)).match(/Cancel move|Cancelling the move/g), [
    "Cancelling the move",
  ]);
});

Deno.test("a setup can be cancelled with a plain form, after which its space is not green on any page", async () => {
  await using fixture = await setUp();
  const { engine, resources: { templates }, root, ben, path, html } = fixture;
  engine.interpret = hangingSetup;
  await templates.update(OPERATOR, templates.idOf("box")!, { on_start_script: "sleep 1000" });
  await root.post(`${path}/restart`, {});
  const [, action] = await until("the setup runs", 30_000, async () => {
    fixture.clock.advance(100);
    return /action="([^"]+\/cancel)".*Running the start script.*Cancel setup/.exec(await html(root, "/spaces")) ??
      undefined;
  });
  assert.match(await html(), /id="setup".*id="connect"/s);
  assert.equal((await ben.post(action, {})).status, 404);
  assert.equal((await root.post(action, {})).status, 303);
  await until("the setup ends", 30_000, async () => (await html()).includes('"state warn">Setup cancelled'));
  assert.match(await html(root, "/spaces?status=problem"), /Setup cancelled<\/span>.*start script was cancelled/);
  assert.match(await html(root, "/"), /Needs attention.*Setup cancelled: space “shop”.*View space/);
});

Deno.test("a row links the editor and web ports while its space runs, and the space's page offers a fork", async () => {
  await using fixture = await setUp();
  const { root, path, html } = fixture, links = /href="http:\/\/(root--shop--\d+|code)\b/g;
  assert.deepEqual([...(await html(root, "/spaces")).matchAll(links)].map(([, host]) => host), [
    "root--shop--5173",
    "code",
  ]);
  assert.match(await html(), /<a class="button" href="[^"]+\/fork">/);
  await root.post(`${path}/stop`, {});
  assert.doesNotMatch(await html(root, "/spaces"), links);
});

Deno.test("only an active template offers to create a space", async () => {
  await using fixture = await setUp();
  const { resources: { templates }, ben, root, html } = fixture,
    link = `/spaces/create?template=${templates.idOf("box")}`;
  assert.ok((await html(ben, "/templates")).includes(link));
  await templates.update(OPERATOR, "box", { active: false });
  assert.ok(!(await html(root, "/templates")).includes(link));
});

Deno.test("snapshot pages name times in the user's time zone, paths, and the space that saved a shared home", async () => {
  await using fixture = await setUp();
  const { node, resources: { users }, root, path, html } = fixture;
  const [, restored] = await addSnapshots(fixture, node.list("space")[0].id);
  restored.created_at = "2026-03-01T23:30:05Z";
  await users.update(OPERATOR, users.idOf("root")!, { timezone: "Europe/Berlin" });
  const list = await html(root, `${path}/snapshots`), source = "the snapshot of 2 Mar 2026, 00:30:05 CET (3fa85f64)";
  assert.ok(list.includes(`Restored /home/dev/.env from ${source}.`));
  assert.match(list, /Shared volumes only: \/home\/dev, taken by space notebook/);
  assert.ok((await html(root, `${path}/restore?snapshot_id=3fa85f64`)).includes(source));
  const files = await html(root, `${path}/snapshots/3fa85f64?path=/home/a%26b/c`);
  assert.match(files, /path=%2F">All volumes.*path=%2Fhome">home.*path=%2Fhome%2Fa%26b">a&amp;b.*"location">c</);
  assert.match(await html(root, `${path}/snapshots/search?path=/a`), /Found \/a in 4 snapshots.*notebook \(shared/);
});
