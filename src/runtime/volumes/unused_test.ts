import assert from "node:assert/strict";
import { SingleHost } from "../../../tests/simulation/spaces/single_host.ts";
import { OPERATOR, Permission, type Principal } from "../../model/accounts/mod.ts";

const WEEK_SECONDS = 7 * 24 * 3_600;

const developer = (userId: string): Principal => ({
  ...OPERATOR,
  userId,
  can: (permission) => permission === Permission.UseSpaces,
});

const copier = (userId: string): Principal => ({
  ...developer(userId),
  can: (permission) => permission === Permission.UseSpaces || permission === Permission.CopyFiles,
});

Deno.test("unused volumes are listed with their owner, and can be removed", async () => {
  const server = new SingleHost();
  await server.begin();
  const [engine] = server.host.engines;
  await server.during(engine.createVolume({ name: "somebody-elses", labels: {} }));
  const labels = { "knot.space": "their-space", "knot.server": "their-server" };
  await server.during(engine.createVolume({ name: "another-clusters", labels }));
  const [deleted, kept] = [await server.ranOnce("a1", "shared"), await server.ranOnce("a2", "shared")];
  await server.delete(deleted);
  const { unusedVolumes } = server.spaces;
  assert.deepEqual(await server.during(unusedVolumes.list(OPERATOR)), [{
    name: "shared-a1-data",
    engine: "docker",
    size_bytes: 4096,
    space_id: deleted,
    space_name: "a1",
    user_id: "ana",
    is_deleted: true,
    seconds_left: WEEK_SECONDS,
    reason: "space_deleted",
    is_restricted: false,
  }]);
  for (const name of ["shared-a2-data", "cache", "somebody-elses", "another-clusters", "none"]) {
    assert.equal((await server.during(unusedVolumes.remove(OPERATOR, name))).kind, "not_found", name);
  }
  assert.equal((await server.during(unusedVolumes.remove(OPERATOR, "shared-a1-data"))).kind, "removed");
  assert.deepEqual(await server.volumes(), ["another-clusters", "cache", "shared-a2-data", "somebody-elses"]);
  assert.notEqual(server.space(kept), undefined);
});

Deno.test("users only see and delete their own unused volumes", async () => {
  const server = new SingleHost();
  await server.begin();
  await server.delete(await server.ranOnce("web", "home"));
  const { unusedVolumes } = server.spaces;
  const names = async (userId: string) =>
    (await server.during(unusedVolumes.list(developer(userId)))).map(({ name }) => name);
  assert.deepEqual([await names("ana"), await names("ben")], [["home-web-home"], []]);
  assert.equal((await server.during(unusedVolumes.remove(developer("ben"), "home-web-home"))).kind, "not_found");
  assert.equal((await server.during(unusedVolumes.remove(developer("ana"), "home-web-home"))).kind, "removed");
});

Deno.test("a volume that the template no longer names is unused until it is named again", async () => {
  const server = new SingleHost();
  await server.begin();
  const id = await server.ranOnce("web", "home");
  const update = async (volumes: readonly string[]) => {
    const fields = { job: JSON.stringify({ platform: "docker", volumes }) };
    await server.during(server.host.disk.write([{ op: "update", kind: "template", id: "home", fields }]));
    await server.during(server.spaces.service.act(OPERATOR, id, "update"));
    await server.clock.run(5 * 60_000);
    const unused = await server.during(server.spaces.unusedVolumes.list(OPERATOR));
    return unused.map(({ name, seconds_left }) => [name, seconds_left]);
  };
  assert.deepEqual(await update(["SPACE-data"]), [["home-web-home", undefined]]);
  assert.deepEqual(await update(["SPACE-data", "SPACE-home"]), []);
  assert.deepEqual(await update(["SPACE-home"]), [["home-web-data", undefined]]);
});

Deno.test("an unused volume can be downloaded with Copy Files, even after its template was deleted", async () => {
  const server = new SingleHost();
  await server.begin();
  await server.delete(await server.ranOnce("web", "home"));
  server.host.engines[0].volumeContents.set("home-web-home", new TextEncoder().encode("archive"));
  await server.during(server.host.disk.write([{ op: "delete", kind: "template", id: "home" }]));
  const download = async (principal: Principal) => {
    const signal = new AbortController().signal;
    const outcome = await server.during(server.spaces.unusedVolumes.download(principal, "home-web-home", signal));
    return outcome.kind === "download" ? await new Response(outcome.body).text() : outcome.kind;
  };
  assert.deepEqual(
    await Array.fromAsync([copier("ana"), copier("ben"), developer("ana")], download),
    ["archive", "not_found", "forbidden"],
  );
});

Deno.test("a space's new owner can neither download nor delete a volume that was unused before the transfer", async () => {
  const server = new SingleHost();
  await server.begin();
  const id = await server.ranOnce("web", "home"), { disk } = server.host;
  const fields = { job: JSON.stringify({ platform: "docker", volumes: ["SPACE-data"] }) };
  await server.during(disk.write([{ op: "update", kind: "template", id: "home", fields }]));
  await server.during(server.spaces.service.act(OPERATOR, id, "update"));
  await server.clock.run(5 * 60_000);
  await server.during(disk.write([{ op: "update", kind: "space", id, fields: { user_id: "ben" } }]));
  const download = async (principal: Principal) =>
    (await server.during(
      server.spaces.unusedVolumes.download(principal, "home-web-home", new AbortController().signal),
    )).kind;
  assert.deepEqual([await download(copier("ben")), await download(OPERATOR)], ["forbidden", "download"]);
  const { unusedVolumes } = server.spaces;
  const remove = async (principal: Principal) =>
    (await server.during(unusedVolumes.remove(principal, "home-web-home"))).kind;
  assert.equal((await server.during(unusedVolumes.find(copier("ben"), "home-web-home")))?.is_restricted, true);
  assert.deepEqual(await Array.fromAsync([copier("ben"), copier("ana"), OPERATOR], remove), [
    "forbidden",
    "not_found",
    "removed",
  ]);
});
