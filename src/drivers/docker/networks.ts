import { z } from "zod";
import { type EngineClient, unless } from "./client.ts";
import { named } from "./containers.ts";
import type { Engine } from "./engine.ts";

const LISTED = z.array(z.object({
  Id: z.string(),
  Name: z.string(),
  IPAM: z.object({ Config: z.array(z.object({ Subnet: z.string().default("") })).nullish() }).nullish(),
}));

type NetworkCalls = Pick<
  Engine,
  "networks" | "createNetwork" | "removeNetwork" | "connectNetwork" | "disconnectNetwork"
>;

/** Implements the engine's network endpoints. */
export function networkCalls(client: EngineClient): NetworkCalls {
  return {
    async networks() {
      const listed = await client.json(LISTED, { aim: "list networks", path: "/networks" });
      return listed.map(({ Id, Name, IPAM }) => ({
        id: Id,
        name: Name,
        subnets: IPAM?.Config?.map(({ Subnet }) => Subnet) ?? [],
      }));
    },

    async createNetwork({ name, subnet, labels }) {
      // Docker isolates bridge networks from each other by default.
      const Options = client.name === "podman" ? { isolate: "true" } : {};
      const body = {
        Name: name,
        Driver: "bridge",
        CheckDuplicate: true,
        IPAM: { Config: [{ Subnet: subnet }] },
        Labels: labels,
        Options,
      };
      await client.done({ aim: `create network "${name}"`, method: "POST", path: "/networks/create", body });
    },

    async removeNetwork(name) {
      await unless(
        [404],
        client.done({ aim: `remove network "${name}"`, method: "DELETE", path: `/networks/${name}` }),
      );
    },

    async connectNetwork(id, network, aliases) {
      const aim = `connect container ${named(id)} to network "${network}"`;
      const body = { Container: id, EndpointConfig: { Aliases: aliases } };
      await client.done({ aim, method: "POST", path: `/networks/${network}/connect`, body });
    },

    async disconnectNetwork(id, network) {
      const aim = `disconnect container ${named(id)} from network "${network}"`;
      await client.done({
        aim,
        method: "POST",
        path: `/networks/${network}/disconnect`,
        body: { Container: id, Force: true },
      });
    },
  };
}
