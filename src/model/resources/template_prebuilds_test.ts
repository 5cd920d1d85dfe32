import assert from "node:assert/strict";
import { accountsFixture } from "../../../tests/support/in_process/accounts_fixture.ts";
import { memberOf } from "../../../tests/simulation/spaces/cluster.ts";
import { OPERATOR, Permission, type Principal } from "../accounts/mod.ts";
import { STARTER_TEMPLATES } from "../templates/mod.ts";

const REPO = "https://git.example.com/acme/shop.git";
const ENTRY = { repo: REPO, user: "builder" };
const VOLUMES = "volumes:\n  ${{ .space.id }}-home:\n";

async function fixture() {
  const all = await accountsFixture(), { templates } = all.resources;
  const builderId = await all.user("builder");
  const create = async (more: object, principal = OPERATOR) => {
    const input = { name: "shop", platform: "container", job: "image: debian", prebuilds: [ENTRY], ...more };
    return JSON.stringify(await templates.create(principal, input));
  };
  return { ...all, templates, builderId, create };
}

Deno.test("an entry gets its defaults, survives an export and import, and is hidden from users", async () => {
  await using all = await fixture();
  const { templates, builderId, create, resources: { templateFiles } } = all;
  await create({});
  const stored = [{ ...ENTRY, user_id: builderId, branch: "", interval_hours: 24, custom_fields: [], zones: [] }];
  assert.deepEqual(templates.get(OPERATOR, "shop")!.prebuilds, stored);
  const file = templateFiles.export(OPERATOR, "shop")!;
  assert.ok(file.includes(`prebuilds:\n  - repo: ${REPO}\n    user: builder\n    interval_hours: 24\n`), file);
  assert.equal((await templateFiles.import(OPERATOR, file.replace("name: shop", "name: copy"))).kind, "created");
  assert.deepEqual(templates.get(OPERATOR, "copy")!.prebuilds, stored);
  assert.deepEqual(templates.get({ ...OPERATOR, can: () => false }, "shop")!.prebuilds, []);
});

Deno.test("an entry that cannot work is rejected with its cause", async () => {
  await using all = await fixture();
  const entry = (more: object) => ({ prebuilds: [{ ...ENTRY, ...more }] });
  const cases: Array<[object, RegExp]> = [
    [entry({ repo: "https://ghp_secret@git.example.com/shop.git" }), /must not contain a token/],
    [entry({ repo: "" }), /prebuilds.0.repo":"is required/],
    [entry({ user: "nobody" }), /who is not an active user/],
    [entry({ interval: 3 }), /has the unknown field/],
    [entry({ custom_fields: [{ name: "size", value: "big" }] }), /which the template does not declare/],
    [{ prebuilds: [ENTRY, { ...ENTRY, branch: "next" }] }, /one prebuild serves all branches/],
    [{ platform: "kubernetes" }, /need Docker or Podman/],
    [{ platform: "nomad" }, /need Docker or Podman/],
  ];
  for (const [input, error] of cases) assert.match(await all.create(input), error);
});

Deno.test("a job whose paths or service settings differ between users is rejected, also by a later edit", async () => {
  await using all = await fixture();
  const cases: Array<[string, RegExp]> = [
    ["image: debian\nvolumes: ['${{ .space.id }}-home:/home/${{ .user.username }}']", /mount points/],
    ["image: debian\nworking_dir: /src/${{ .space.name }}", /working_dir/],
    ["image: debian\nuser: ${{ .user.username }}", /job's user/],
    ["image: debian\nenvironment: ['HOME=/home/${{ .user.username }}']", /HOME/],
    [
      "services:\n  space:\n    image: debian\n  db:\n    image: postgres\n" +
      "    environment: ['POSTGRES_PASSWORD=${{ .user.service_password }}']",
      /variable POSTGRES_PASSWORD of service .*db.* would differ/,
    ],
  ];
  for (const [job, error] of cases) assert.match(await all.create({ job, volumes: VOLUMES }), error);
  await all.create({});
  const edit = await all.templates.update(OPERATOR, "shop", { job: cases[1][0] });
  assert.match(JSON.stringify(edit), /working_dir would differ/);
});

Deno.test("every starter template accepts a prebuild, although each has a per-user time zone", async () => {
  await using all = await fixture();
  for (const starter of STARTER_TEMPLATES) assert.match(await all.create(starter), /"created"/, starter.name);
});

Deno.test("naming another user as the builder requires Manage Spaces, and keeping one does not", async () => {
  await using all = await fixture();
  const { templates, builderId, create } = all;
  const editor: Principal = {
    ...OPERATOR,
    userId: await all.user("editor"),
    can: (permission) => permission === Permission.ManageTemplates,
  };
  assert.match(await create({}, editor), /requires the Manage Spaces permission/);
  const claimed = { repo: REPO, user: "editor", user_id: builderId };
  await create({ name: "own", prebuilds: [claimed] }, editor);
  assert.equal(templates.get(OPERATOR, "own")!.prebuilds[0].user_id, editor.userId);
  await create({});
  const edit = async (entry: object) => (await templates.update(editor, "shop", { prebuilds: [entry] })).kind;
  assert.equal(await edit({ ...ENTRY, interval_hours: 6 }), "updated");
  assert.equal(await edit({ ...ENTRY, repo: "https://git.example.com/acme/payroll.git" }), "forbidden");
});

Deno.test("a new account that takes a renamed builder's name does not become the builder", async () => {
  await using all = await fixture();
  await all.create({});
  await all.resources.users.update(OPERATOR, all.builderId, { username: "ci", email: "ci@example.com" });
  await all.user("builder");
  await all.templates.update(OPERATOR, "shop", { prebuilds: [{ ...ENTRY, branch: "main" }] });
  const [{ branch, user_id }] = all.templates.get(OPERATOR, "shop")!.prebuilds;
  assert.deepEqual([branch, user_id], ["main", all.builderId]);
});

Deno.test("adding a prebuild is rejected while a member runs knot 0.4", async () => {
  await using all = await fixture();
  const member = memberOf("old", { self: false });
  all.node.setStatus({ members: [{ ...member, metadata: { ...member.metadata!, protocolMax: 4, version: "0.4.0" } }] });
  assert.match(await all.create({}), /Adding a prebuild requires knot 0.5 or later on every server. Upgrade old/);
  assert.match(await all.create({ prebuilds: [] }), /"created"/);
});

Deno.test("a template's prebuilds do not block its deletion, unless one has become a user's space", async () => {
  await using all = await fixture();
  await all.create({});
  const owner = { user_id: all.builderId, node_id: "host" }, template_id = all.templates.idOf("shop")!;
  const write = (op: "create" | "update", fields: Record<string, string>) =>
    all.node.write([{ op, kind: "space", id: "built", fields: { ...owner, template_id, prebuild: owner, ...fields } }]);
  await write("create", { user_id: "ben" });
  assert.equal((await all.templates.delete(OPERATOR, "shop")).kind, "wrong_state");
  await write("update", {});
  assert.equal((await all.templates.delete(OPERATOR, "shop")).kind, "deleted");
});
