import assert from "node:assert/strict";
import { cliFixture } from "../../../tests/support/in_process/cli_records_fixture.ts";
import { addPrebuilds, BUILD_ERROR, PREBUILT_REPO } from "../../../tests/support/in_process/prebuilds_fixture.ts";
import { OPERATOR } from "../../model/accounts/mod.ts";
import type { PrebuildState } from "../../model/spaces/mod.ts";

/** Runs `knot templates prebuild shop`. While it waits, each host ends a build as given, or is lost if it is missing. */
async function requestBuilds(outcomes: Record<string, Partial<PrebuildState> | "blocked">) {
  await using cli = await cliFixture();
  const { node } = cli.server, { templateId, buildingId, build } = await addPrebuilds(cli.server);
  let nowMs = 0;
  const pause = async (delayMs: number) => {
    if ((nowMs += delayMs) !== 2_000) return;
    const request = String(node.get("cluster", `prebuilds-${templateId}`)!.fields.prebuild_request);
    await node.write([{ op: "delete", kind: "space", id: buildingId }]);
    for (const [host, state] of Object.entries(outcomes)) {
      if (state !== "blocked") await build(host, { request, ...state });
    }
    node.setStatus({ members: node.status().members.filter(({ metadata }) => metadata!.hostname in outcomes) });
  };
  return await cli.run(["templates", "prebuild", "shop"], "", { nowMs: () => nowMs, pause });
}

Deno.test("--status shows each host's state and requests nothing, and lists mark the prebuilds", async () => {
  await using cli = await cliFixture();
  await addPrebuilds(cli.server);
  const { code, stdout } = await cli.run(["templates", "prebuild", "shop", "--status"]);
  assert.match(stdout, /syd1 +au +failed +\d{4}-.* 94191f2 +Running the creation script failed/);
  assert.match(stdout, /lon1 +gb +ready .*\n.*nyc1 +us +building +never\s.*nyc2 +us +blocked +never +Cannot begin/s);
  assert.deepEqual([code, cli.requests.filter(({ call }) => call.startsWith("POST /api/templates"))], [0, []]);
  assert.match((await cli.run(["spaces", "list", "--all-users"])).stdout, /prebuild-1 +stopped \(prebuild\)/);
});

Deno.test("--status shows no usable build once the builder is deactivated, before any host has reacted", async () => {
  await using cli = await cliFixture();
  await addPrebuilds(cli.server);
  await cli.run(["users", "edit", "builder", "--set", "active=no"]);
  assert.match((await cli.run(["templates", "prebuild", "shop", "--status"])).stdout, /lon1 +gb +waiting +never/);
});

Deno.test("a request waits for new builds, and succeeds although one host is blocked and one is lost", async () => {
  const { code, stdout, stderr } = await requestBuilds({ syd1: { commit: "abcdef01" }, lon1: {}, nyc2: "blocked" });
  assert.equal(code, 0, stderr);
  assert.match(stdout, /syd1 +au +ready .* abcdef0/);
  assert.match(stderr, /Building: 0 of 4 ended/);
});

Deno.test("a request fails if a build fails or no host can build, and names the log", async () => {
  const failed = await requestBuilds({ syd1: {}, lon1: { phase: "failed", error: BUILD_ERROR } });
  assert.match(failed.stderr, /shop.git failed on lon1: .*exit code 1. For the log, run knot spaces setup \S+b006\n/);
  const blocked = await requestBuilds({ nyc2: "blocked" });
  assert.match(blocked.stderr, /No host could build .*shop.git/);
  assert.deepEqual([failed.code, blocked.code], [1, 1]);
});

Deno.test("a request that can build nothing says why", async () => {
  await using cli = await cliFixture();
  await addPrebuilds(cli.server);
  const failure = async (prebuilds: object[], name = "shop") => {
    await cli.server.resources.templates.update(OPERATOR, "shop", { prebuilds });
    const { code, stderr } = await cli.run(["templates", "prebuild", name]);
    return `${code} ${stderr}`;
  };
  assert.match(await failure([{ repo: PREBUILT_REPO, user: "builder", zones: ["moon"] }]), /^1 .*no live Docker/);
  assert.match(await failure([]), /^1 .*has no prebuilds. Add a repository/);
  assert.match(await failure([], "typo"), /^1 .*No template found.*knot templates list/s);
});

Deno.test("--no-prebuild is stored with the new space, and --set edits the template's list", async () => {
  await using cli = await cliFixture();
  await addPrebuilds(cli.server);
  for (const flags of [[], ["--no-prebuild"]]) {
    const { stdout } = await cli.run(["spaces", "create", `web${flags.length}`, "--template=shop", "--json", ...flags]);
    assert.equal(cli.server.node.get("space", JSON.parse(stdout).space_id)!.fields.no_prebuild, flags[0] && true);
  }
  await cli.run(["templates", "edit", "shop", "--set", `prebuilds=[{"repo":"${PREBUILT_REPO}","user":"ann"}]`]);
  assert.equal(cli.server.resources.templates.get(OPERATOR, "shop")!.prebuilds[0].user, "ann");
});

Deno.test("a request keeps waiting while a restarted host has not found its engine", async () => {
  await using cli = await cliFixture();
  const { node } = cli.server, { templateId, build } = await addPrebuilds(cli.server);
  const [self] = node.status().members;
  node.setStatus({ members: [self] });
  let nowMs = 0;
  const pause = async (delayMs: number) => {
    nowMs += delayMs;
    node.setStatus({ members: [nowMs < 2_000 ? { ...self, metadata: { ...self.metadata!, runtimes: [] } } : self] });
    if (nowMs === 2_000) {
      await build("syd1", { request: String(node.get("cluster", `prebuilds-${templateId}`)!.fields.prebuild_request) });
    }
  };
  const { code, stderr } = await cli.run(["templates", "prebuild", "shop"], "", { nowMs: () => nowMs, pause });
  assert.equal(code, 0, stderr);
});

Deno.test("deleting a prebuild does not promise that it can be undeleted", async () => {
  await using cli = await cliFixture();
  const { failedId } = await addPrebuilds(cli.server);
  const state = { server: cli.server.node.status().nodeId, request: "", phase: "stopped", has_started: true };
  await cli.server.node.write([{ op: "update", kind: "space", id: failedId, fields: { state } }]);
  const { code, stdout, stderr } = await cli.run(["spaces", "delete", failedId, "--yes"]);
  assert.equal(code, 0, stderr);
  assert.doesNotMatch(stdout, /undelete/i);
});
