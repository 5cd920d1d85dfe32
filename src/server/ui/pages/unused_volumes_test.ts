import assert from "node:assert/strict";
import { OPERATOR, Permission } from "../../../model/accounts/mod.ts";
import { memberStatus, uiFixture } from "../../../../tests/support/in_process/ui_fixture.ts";
import { linkedPair } from "../../../../tests/fakes/linked_pair.ts";
import { StreamError } from "../../../channels/mod.ts";

const HOME = "old-home";

Deno.test("unused volumes are shown to their owner and deleted after confirmation", async () => {
  await using fixture = await uiFixture({ runsSpaces: true });
  const role = await fixture.role("developer", [Permission.UseSpaces]);
  const [ann] = [await fixture.user("ann", { roles: [role] }), await fixture.user("ben", { roles: [role] })];
  const { nodeId } = fixture.node.status();
  await fixture.engine.createVolume({ name: HOME, labels: { "knot.space": "old", "knot.server": nodeId } });
  const fields = { name: "web", user_id: ann };
  await fixture.node.write([
    { op: "create", kind: "space", id: "old", fields },
    { op: "create", kind: "kept_volume", id: "old", fields: { space: fields, volumes: { [HOME]: HOME } } },
  ]);
  await fixture.spaces.service.delete(OPERATOR, "old");
  const [annes, bens, roots] = await Promise.all(["ann", "ben", "root"].map(fixture.visitor));
  const list = async (visitor: typeof annes) => await (await visitor.get("/volumes")).text();
  assert.match(await list(annes), /old-home<.*web · its space was deleted.*docker.*4 kB.*in 7 days.*Undelete space/s);
  assert.match(await list(roots), /data-label="Owner">ann</);
  assert.match(await list(bens), /<h2>No unused volumes</);
  const path = `/volumes/${HOME}/delete`;
  assert.equal((await bens.post(path)).headers.get("Location"), "/volumes");
  assert.match(await list(bens), /This unused volume no longer exists/);
  assert.match(await (await annes.get(path)).text(), /deleted permanently, even if its space is undeleted/);
  assert.equal((await annes.post(path)).headers.get("Location"), "/volumes");
  assert.match(await list(annes), /Deleted volume “old-home”[\s\S]*<h2>No unused volumes</);
  assert.deepEqual(await fixture.engine.volumes({}), []);
});

Deno.test("another server's volumes are listed and managed here, under the permissions that it knows", async () => {
  const [links, farLinks] = linkedPair();
  await using near = await uiFixture({ runsSpaces: true, links });
  await using far = await uiFixture({ runsSpaces: true, links: farLinks });
  const member = memberStatus("gb"), query = `?server=${member.id}`;
  near.node.setStatus({ members: [...near.node.status().members, member, memberStatus("us", { state: "dead" })] });
  const ann = await near.user("ann", { roles: [await near.role("dev", [Permission.UseSpaces, Permission.CopyFiles])] });
  const annes = await near.visitor("ann"), list = async () => await (await annes.get("/volumes")).text();
  assert.match(
    await list(),
    /knot-gb<\/a>: The server cannot confirm your permissions.*knot-us: The server is unreachable/s,
  );

  const roles = [await far.role("dev", [Permission.UseSpaces])];
  await far.node.write([{
    op: "create",
    kind: "user",
    id: ann,
    fields: { username: "ann", active: true },
    sets: { roles },
  }]);
  await far.resources.templates.create(OPERATOR, { name: "box", platform: "container", job: "image: box" });
  for (const id of ["old", "older"]) {
    const name = `${id}-home`, fields = { name: id, user_id: ann, template_id: far.resources.templates.idOf("box")! };
    await far.engine.createVolume({ name, labels: { "knot.space": id, "knot.server": far.node.status().nodeId } });
    await far.node.write([
      { op: "create", kind: "space", id, fields },
      { op: "create", kind: "kept_volume", id, fields: { space: fields, volumes: { [name]: name } } },
    ]);
    await far.spaces.service.delete(OPERATOR, id);
  }
  assert.ok((await list()).includes(`/volumes/${HOME}/download${query}`));
  await annes.get(`/volumes/${HOME}/download${query}`);
  assert.match(await list(), /requires the Copy Files permission/);
  far.spaces.unusedVolumes.download = () => Promise.resolve({ kind: "download", body: new Response("tar").body! });
  assert.equal(await (await annes.get(`/volumes/${HOME}/download${query}`)).text(), "tar");
  assert.match(await (await annes.get(`/volumes/${HOME}/delete${query}`)).text(), /on knot-gb are deleted permanently/);
  await annes.post(`/volumes/${HOME}/delete${query}`);
  assert.deepEqual((await far.engine.volumes({})).map(({ name }) => name), ["older-home"]);

  const [volume] = await far.spaces.unusedVolumes.list(OPERATOR);
  far.spaces.unusedVolumes.list = () => Promise.resolve([{ ...volume, is_restricted: true }]);
  assert.match(await list(), /Restricted<.*former owner/s);
  assert.doesNotMatch(await list(), /older-home\/(delete|download)/);
  await annes.post(`/volumes/spaces/older/undelete${query}`);
  assert.match(await list(), /Undeleted the space/);
  assert.deepEqual(far.spaces.service.list(OPERATOR).map(({ name }) => name), ["older"]);

  links.call = () => Promise.reject(new StreamError("unsupported", "no such service"));
  assert.match(await list(), /<a href="https:\/\/gb.example\/volumes">knot-gb<\/a>: The server runs knot 1.2.3/);
});
