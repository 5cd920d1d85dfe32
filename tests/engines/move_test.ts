import assert from "node:assert/strict";
import { openEngine } from "../../src/runtime/drivers/mod.ts";
import { accessibilityProblems, openBrowser } from "../support/browser/browser.ts";
import { ADMIN, knot, until } from "../support/mod.ts";
import { checkDrain } from "./move/drain.ts";
import { runFaultRound, VOLUME_DISK_BYTES } from "./move/faults.ts";
import { startMoveFixture } from "./move/fixture.ts";
import { createMovableSpace, DEADLINE_MS, manifest, shell, SPACE_PATH, untilRunning } from "./move/space.ts";

Deno.test("a space moves between Docker and Podman with its files", async (t) => {
  await using fixture = await startMoveFixture({ servers: 2, volumeDiskBytes: VOLUME_DISK_BYTES });
  const [api] = fixture.cluster.admins;
  await createMovableSpace(api, { files: 200 });
  await until("Zone gb has a driver", DEADLINE_MS, () => api.get(`${SPACE_PATH}/move/plan?zone=gb`));
  const files = await manifest(api);
  const spaces = (...args: string[]) =>
    knot(["spaces", ...args], { env: { KNOT_SERVER: api.url, KNOT_TOKEN: api.token! } });
  const move = (...args: string[]) => spaces("move", "shop", ...args);

  await t.step("the CLI lists what will not move, and requires confirmation", async () => {
    const { code, stderr } = await move("--zone", "gb");
    assert.match(
      stderr,
      /Will move:.*\(\/work\).*Will not move:.*outside volumes.*admin-shared.*can drop:.*ACLs.*confirm with --yes/s,
    );
    assert.deepEqual([code, (await api.request("GET", `${SPACE_PATH}/move`)).status], [2, 404]);
  });

  await t.step("the CLI moves it to Podman, preserving contents, owners, modes, times, links and names", async () => {
    const { stdout, stderr } = await move("--zone", "gb", "--yes");
    assert.equal(stdout, "Moved to knot2 in zone gb\n", stderr);
    assert.equal(await manifest(api), files);
    assert.equal(await shell(api, "find /shared /tmp -name file -o -name outside"), "");
  });

  await t.step("the user's volume that stayed behind can be downloaded", async () => {
    const { stdout, stderr } = await spaces("volumes", "download", "admin-shared", "-");
    assert.match(stdout, /volume\/file.*mine/s, stderr);
  });

  await t.step("the web UI moves it back, with the edits made since", async () => {
    await shell(api, "echo edited >/work/zero");
    const edited = await manifest(api);
    await using browser = await openBrowser();
    const page = await browser.newPage();
    page.setDefaultTimeout(DEADLINE_MS);
    await page.goto(`${api.url}/login?next=/spaces/shop`);
    await page.getByLabel("Email").fill(ADMIN.email);
    await page.getByLabel("Password").fill(ADMIN.password);
    await page.keyboard.press("Enter");
    await page.getByRole("link", { name: /^Move/ }).click();
    await page.getByRole("heading", { name: "Will not move" }).waitFor();
    assert.deepEqual(await accessibilityProblems(page), []);
    await page.getByRole("button", { name: "Move space" }).click();
    assert.equal(await page.getByText(/Moved to|The move .* failed/).textContent(), "Moved to knot1 in zone au.");
    assert.deepEqual(await accessibilityProblems(page), []);
    await untilRunning(api);
    assert.equal(await manifest(api), edited);
    assert.match(await shell(api, "cat /shared/file"), /mine/);
  });

  await t.step("the audit view has the entries of both hosts", async () => {
    const { items } = await api.get("/api/audit-logs?scope=cluster&event=Move+Completed");
    assert.deepEqual(items.map(({ zone }: { zone: string }) => zone), ["gb", "au"]);
  });

  await t.step(
    "a drain takes the user's volume along, and fails early for a sparse file that does not fit",
    () => checkDrain(fixture),
  );

  await t.step("a full disk at the target leaves the space complete on one server", async () => {
    await runFaultRound(fixture, "fill the target's disk", 0);
  });

  await t.step("a file whose path is too long for Docker's archive fails the move", async () => {
    await shell(
      api,
      "cd /work; mkdir deep; echo x >deep/file; for _ in $(seq 20); do mkdir up; mv deep up/$(printf %0250d 0); mv up deep; done",
    );
    const zone = await untilRunning(api), { code, stderr } = await move("--zone", zone === "au" ? "gb" : "au", "--yes");
    assert.match(stderr, /too long/i);
    assert.deepEqual([code, await untilRunning(api)], [1, zone]);
  });

  await t.step("a volume that is removed outside knot is reported at the next start", async () => {
    using engine = openEngine(fixture.engines[await untilRunning(api) === "au" ? 0 : 1]);
    await spaces("stop", "shop");
    const [{ id, volumes }] = await engine.containers({ "knot.space": (await api.get(SPACE_PATH)).space_id });
    await engine.remove(id);
    await engine.removeVolume(volumes.find(({ target }) => target === "/work")!.name);
    assert.match((await spaces("start", "shop")).stderr, /has lost files.*removed outside knot/);
  });
});
