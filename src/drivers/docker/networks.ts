import { z } from "zod";
import { type EngineClient, ignoreStatus } from "./client.ts";
import { named } from "./containers.ts";
import type { Engine } from "./engine.ts";

const LISTED = z.array(z.object({
  Id: z.string(),
  Name: z.string(),
  IPAM: z.object({ Config: z.array(z.object({ Subnet: z.string().default("") })).nullish() }).nullish(),
}));

const LIBPOD_LISTED = z.array(
  z.object({ id: z.string(), name: z.string(), subnets: z.array(z.object({ subnet: z.string() })).nullish() }),
);

type NetworkCalls = Pick<
  Engine,
  "networks" | "createNetwork" | "touchNetwork" | "removeNetwork" | "connectNetwork" | "disconnectNetwork"
>;

/** Implements the engine's network endpoints. */
export function networkCalls(client: EngineClient): NetworkCalls {
  return {
    async networks() {
      if (client.name === "podman") {
        // Listing through Docker's API makes Podman 4.3 ignore `isolate` for the containers that it starts afterwards.
        const listed = await client.json(LIBPOD_LISTED, { operation: "list networks", path: "/libpod/networks/json" });
        return listed.map(({ id, name, subnets }) => ({
          id,
          name,
          subnets: subnets?.map(({ subnet }) => subnet) ?? [],
        }));
      }
      const listed = await client.json(LISTED, { operation: "list networks", path: "/networks" });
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
      await client.done({ operation: `create network "${name}"`, method: "POST", path: "/networks/create", body });
    },

    async touchNetwork(name, image) {
      const operation = `refresh the firewall rules of network "${name}"`;
      const HostConfig = { NetworkMode: name, CapDrop: ["ALL"] };
      const body = {
        Image: image,
        Entrypoint: ["true"],
        StopSignal: "SIGKILL",
        Healthcheck: { Test: ["NONE"] },
        HostConfig,
      };
      const { Id } = await client.json(z.object({ Id: z.string() }), {
        operation,
        method: "POST",
        path: "/containers/create",
        body,
      });
      try {
        await client.done({ operation, method: "POST", path: `/containers/${Id}/start` });
      } finally {
        await client.done({
          operation,
          method: "DELETE",
          path: `/containers/${Id}`,
          query: { force: "true", v: "true" },
        });
      }
    },

    async removeNetwork(name) {
      await ignoreStatus(
        [404],
        client.done({ operation: `remove network "${name}"`, method: "DELETE", path: `/networks/${name}` }),
      );
    },

    async connectNetwork(id, network, aliases) {
      const operation = `connect container ${named(id)} to network "${network}"`;
      const body = { Container: id, EndpointConfig: { Aliases: aliases } };
      await client.done({ operation, method: "POST", path: `/networks/${network}/connect`, body });
    },

    async disconnectNetwork(id, network) {
      const operation = `disconnect container ${named(id)} from network "${network}"`;
      await client.done({
        operation,
        method: "POST",
        path: `/networks/${network}/disconnect`,
        body: { Container: id, Force: true },
      });
    },
  };
}
