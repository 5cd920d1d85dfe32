import assert from "node:assert/strict";
import { ADMIN, knot, until } from "../support/mod.ts";
import { DEADLINE_MS } from "../support/engines/ssh_client.ts";
import { untilState } from "../support/engines/ssh_fixture.ts";
import { shell } from "../support/engines/web_cluster.ts";
import { SCHEDULER } from "./sandbox.ts";
import { Zone } from "./zone.ts";

Deno.test(`${SCHEDULER}: a rollback with --adopt-workloads brings a deleted space back with its files`, async () => {
  await using zone = await Zone.start();
  const { servers, directory } = zone.cluster, host = servers[1];
  const admin = async (...args: string[]): Promise<void> => {
    const { code, stderr } = await knot(["admin", ...args, "--data-dir", host.dataDir]);
    assert.equal(code, 0, stderr);
  };
  await zone.createSpace("web");
  await zone.act("web", "start");
  await admin("backup", `${directory}/backup`);
  await shell(zone.entry, "web", "echo kept >/root/note");
  await zone.act("web", "stop");
  const { node_id: formerHost } = await zone.entry.get("/api/spaces/web");
  await zone.host.remove("/api/spaces/web");

  for (const server of servers) await server.kill();
  await Deno.remove(host.dataDir, { recursive: true });
  await admin("restore", `${directory}/backup`, "--new-cluster", "--adopt-workloads");
  await host.start();
  await host.ready();
  const api = await host.api.signIn(ADMIN.email, ADMIN.password);
  await until(
    "the space is taken over",
    DEADLINE_MS,
    async () => (await api.get("/api/spaces/web")).node_id !== formerHost,
  );
  const act = async (action: string, state: string): Promise<void> => {
    assert.equal((await api.request("POST", `/api/spaces/web/${action}`)).status, 200);
    await untilState(api, "web", state);
  };
  await act("stop", "stopped");
  await act("start", "running");
  assert.equal(await shell(api, "web", "cat /root/note"), "kept\n");
  await act("stop", "stopped");
});
