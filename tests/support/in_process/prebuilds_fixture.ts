/** A template with a prebuild in every state, for the tests of what users see. No host builds anything. */
import assert from "node:assert/strict";
import { ANNOUNCED_CAPABILITIES, type Value } from "../../../src/cluster/node/mod.ts";
import { OPERATOR } from "../../../src/model/accounts/mod.ts";
import { prebuildKey, prebuildSourceHash, type PrebuildState } from "../../../src/model/spaces/mod.ts";
import { spaceRecord } from "../../simulation/spaces/cluster.ts";
import type { accountsFixture } from "./accounts_fixture.ts";
import { memberStatus } from "./ui_fixture.ts";

export const PREBUILT_REPO = "https://git.example.com/acme/shop.git";
export const BUILD_ERROR = "Running the creation script failed with exit code 1";
const HOUR_MS = 3_600_000;

type Fixture = Pick<Awaited<ReturnType<typeof accountsFixture>>, "node" | "clock" | "resources" | "user">;

/**
 * Creates the template `shop`. This server, syd1, has a build of three hours ago and a failed one after it. lon1 has a
 * ready one, nyc1 is building, and nyc2 cannot begin a build.
 */
export async function addPrebuilds({ node, clock, resources: { templates }, user }: Fixture) {
  const members = Object.entries({ syd1: "au", lon1: "gb", nyc1: "us", nyc2: "us" }).map(([hostname, zone], at) => {
    const member = memberStatus(hostname, { zone, ...at === 0 && { self: true, id: node.status().nodeId } });
    const metadata = { ...member.metadata!, hostname, zone, runtimes: ["docker"], protocolMax: 5 };
    return { ...member, metadata: { ...metadata, capabilities: ANNOUNCED_CAPABILITIES } };
  });
  node.setStatus({ clustered: true, members });
  const user_id = await user("builder"), prebuilds = [{ repo: PREBUILT_REPO, branch: "main", user: "builder" }];
  const input = { name: "shop", platform: "docker", job: "image: debian", custom_fields: [{ name: "db" }], prebuilds };
  assert.equal((await templates.create(OPERATOR, input)).kind, "created");
  const template = templates.get(OPERATOR, "shop")!,
    [entry] = template.prebuilds,
    key = prebuildKey(template.id, entry);
  let count = 0;

  /** Records a build of a host, and returns the ID of its space. */
  const build = async (hostname: string, state: Partial<PrebuildState> = {}) => {
    const { id: node_id, metadata: { zone } } = members.find(({ metadata }) => metadata.hostname === hostname)!;
    const prebuild = {
      ...{ user_id, node_id, key, source_hash: prebuildSourceHash(template, entry), inputs_hash: "", request: "" },
      ...{ phase: "ready", error: "", failures: 0, ended_ms: clock.wallMs() - 3 * HOUR_MS },
      ...{ commit: "94191f2c".repeat(5), remotes: [PREBUILT_REPO], bytes: 1_100_000_000, ...state },
    } as Value;
    const id = `01920000-0000-7000-8000-00000000b00${++count}`, name = `prebuild-${count}`;
    await node.write([spaceRecord(id, { name, template_id: template.id, user_id, node_id, zone, prebuild })]);
    return id;
  };
  await build("syd1");
  const failedId = await build("syd1", { phase: "failed", error: BUILD_ERROR });
  await build("lon1");
  const buildingId = await build("nyc1", { phase: "building" });
  const fields = { prebuild_errors: { [key]: "Cannot begin a build: The builder has too few free compute units" } };
  await node.write([{ op: "create", kind: "cluster", id: `prebuilds-${members[3].id}`, fields }]);
  return { templateId: template.id, failedId, buildingId, build };
}
