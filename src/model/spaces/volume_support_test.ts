import assert from "node:assert/strict";
import { memberStatus } from "../../../tests/support/in_process/ui_fixture.ts";
import { hostForCopy } from "./fork.ts";

/** Chooses the host of a fork or recovery. The source's host is lost, and of the others only `new` runs knot 0.5. */
function choose(directories: string[], zone?: string) {
  const members = Object.entries({ away: 4, new: 5 }).map(([name, protocolMax]) => {
    const member = memberStatus(name);
    return { ...member, metadata: { ...member.metadata, protocolMax, services: { drivers: ["docker"] } } };
  });
  const node = { status: () => ({ members }), list: () => [], get: () => undefined };
  const resources = { templates: { get: () => ({ platform: "container", zones: [] }) } };
  const details = { is_runner: true, directories };
  const source = { name: "shop", node_id: "lost", zone: "away", egress: "open", details };
  const host = hostForCopy({ node, resources } as never, source as never, zone);
  return "kind" in host ? JSON.stringify(host) : host.hostname;
}

Deno.test("a copy of a space with the runner's home volume avoids a host that would not mount it", () => {
  assert.equal(choose(["/workspaces"]), "knot-away");
  assert.equal(choose(["/home/dev", "/workspaces"]), "knot-new");
  assert.match(choose(["/home/dev"], "away"), /upgrade_required.*knot-away would not mount the volume at \/home\/dev/);
});
