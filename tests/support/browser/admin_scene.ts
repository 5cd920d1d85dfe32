import { OPERATOR } from "../../../src/model/accounts/mod.ts";
import { addDamagedRepository } from "../in_process/snapshots_fixture.ts";
import type { SpaceScene } from "./space_scene.ts";

/** Prepares the scene for an administrator's pages, and returns their paths by name. */
export async function adminPages(scene: SpaceScene): Promise<Record<string, string>> {
  const { node, spaces, ids } = scene, [self, , live, dead] = node.status().members;
  Object.assign(spaces.drivers.available[0], { ignoredLimits: ["memory", "cpus"] });
  node.setStatus({
    members: node.status().members.map((one) => ({ ...one, metadata: { ...one.metadata!, protocolMax: 5 } })),
  });
  await node.write([{ op: "update", kind: "space", id: ids.playground, fields: { node_id: dead.id } }]);
  const [volume] = await spaces.unusedVolumes.list(OPERATOR);
  const restricted = { ...volume, name: "ben-home", space_name: "api", is_deleted: false, seconds_left: undefined };
  spaces.unusedVolumes.list = () =>
    Promise.resolve([volume, { ...restricted, reason: "restored", is_restricted: true }]);
  await addDamagedRepository(scene);
  await scene.resources.tokens.create(scene.ana, { name: "knot connect on ana's laptop" });
  const selection = ["notebook", "web-shop", "legacy-shop"].map((name) => `space=${ids[name]}`).join("&");
  return {
    "dashboard-problems": "/",
    "snapshot-storage": "/snapshot-storage",
    "server-live": `/cluster-info/servers/${self.id}`,
    "server-unknown": `/cluster-info/servers/${live.id}`,
    "server-dead": `/cluster-info/servers/${dead.id}`,
    "server-recover": `/cluster-info/servers/${dead.id}/recover`,
    "server-forget": `/cluster-info/servers/${dead.id}/forget`,
    "server-add": "/cluster-info",
    "edit-user": "/users/ana/edit",
    "unused-volumes": "/volumes",
    "rollout": `/spaces/-/update?${selection}`,
  };
}
