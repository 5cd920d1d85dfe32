import assert from "node:assert/strict";
import { uiFixture } from "../../../tests/support/in_process/ui_fixture.ts";
import { until } from "../../../tools/local_cluster/deadline.ts";
import { OPERATOR } from "../../model/accounts/mod.ts";
import type { Value } from "../../cluster/node/mod.ts";
import { detailsOf, findSpace } from "../../model/spaces/mod.ts";

const JOB = `image: box:1
environment:
  - FIRST=\${{ .space.first_boot }}
  - PROXY=\${{ .var.proxy }}
  - EMAIL=\${{ .user.email }}
`;

Deno.test("an update is offered exactly while the rendered job differs, and a transfer recreates the container", async () => {
  await using fixture = await uiFixture({ runsSpaces: true });
  const { node, clock, engine, spaces: { service } } = fixture;
  const userId = await fixture.user("ann");
  await node.write([
    { op: "create", kind: "template_variable", id: "v", fields: { name: "proxy", value: "a" } },
    { op: "create", kind: "template", id: "t", fields: { name: "box", platform: "container", job: JOB, active: true } },
    {
      op: "create",
      kind: "space",
      id: "s",
      fields: { name: "web", template_id: "t", user_id: userId, node_id: node.status().nodeId },
    },
  ]);
  const space = () => findSpace(node, "s")!;
  const eventually = (what: string, check: () => boolean) =>
    until(what, 60_000, () => (clock.advance(500), check()), { backoff: false });
  const change = async (kind: string, id: string, fields: Record<string, Value>, isOffered: boolean) => {
    await node.write([{ op: "update", kind, id, fields }]);
    await eventually(JSON.stringify(fields), () => service.isOutdated(space()) === isOffered);
  };
  await service.act(OPERATOR, "s", "start");
  await eventually("the space runs", () => space().state?.phase === "running");
  await change("template", "t", { with_ssh: true, job: `# A comment\n${JOB}` }, false);
  // A variable that cannot be decrypted changes nothing. The edit of a switch shows when the host has compared again.
  const compareWithUnreadableVariable = async (with_ssh: boolean) => {
    const before = detailsOf(space())!.spec_hash;
    await node.write([
      { op: "update", kind: "template_variable", id: "v", fields: { protected_value: "sealed:1:unreadable" } },
      { op: "update", kind: "template", id: "t", fields: { with_ssh } },
    ]);
    await eventually("the host compares the job", () => detailsOf(space())!.spec_hash !== before);
    return service.isOutdated(space());
  };
  assert.equal(await compareWithUnreadableVariable(false), false);
  await change("template_variable", "v", { value: "b", protected_value: "" }, true);
  assert.equal(await compareWithUnreadableVariable(true), true);
  await change("space", "s", { name: "renamed" }, true);
  await change("template_variable", "v", { value: "a", protected_value: "" }, false);
  await change("user", userId, { email: "new@example.com" }, true);

  const [before] = await engine.containers({});
  const newOwner = await fixture.user("ben");
  await change("space", "s", { user_id: newOwner }, false);
  await eventually("the new owner has a container", () => detailsOf(space())?.user_id === newOwner);
  assert.equal(await engine.container(before.id), undefined);
});

/** Jobs with the hashes that knot 0.3.0 recorded for them. A different hash would offer an update after an upgrade. */
const RELEASED_HASHES: Record<string, { hash: string; job: string; volumes?: string; repo?: string }> = {
  plain: { hash: "45cadd84f1281ace", job: "image: box:1" },
  volume: {
    hash: "ff25daf31db9ef50",
    job: "image: box:1\nvolumes:\n  - ${{ .space.id }}-home:/home/dev\nworking_dir: /home/dev",
    volumes: "volumes:\n  ${{ .space.id }}-home:",
  },
  repository: { hash: "1cacd07cd62bb166", job: "image: box:1", repo: "https://git.example.com/a/b.git" },
  compose: {
    hash: "bcbebf53de819a1d",
    job: `services:
  dev:
    image: box:1
    environment:
      A: b
    healthcheck:
      test: [CMD, 'true']
    stop_grace_period: 20s
    network_mode: host
    volumes:
      - /srv:/srv:ro`,
  },
};

Deno.test("a job has the hash that it had in knot 0.3", async () => {
  await using fixture = await uiFixture({ runsSpaces: true });
  const { node, spaces: { service, ledger } } = fixture, node_id = node.status().nodeId;
  await node.write([{ op: "create", kind: "user", id: "u", fields: { username: "ann" } }]);
  for (const [id, { hash, job, volumes = "", repo = "" }] of Object.entries(RELEASED_HASHES)) {
    await node.write([
      { op: "create", kind: "template", id, fields: { name: id, platform: "container", job, volumes } },
      { op: "create", kind: "space", id, fields: { name: id, template_id: id, user_id: "u", repo, node_id } },
    ]);
    await service.act(OPERATOR, id, "start");
    const origin = await until("the job is recorded", 60_000, () => Object.values(ledger.get(id)?.origins ?? {})[0]);
    assert.equal(origin.job_hash, hash, id);
  }
});
