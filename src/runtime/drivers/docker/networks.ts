import { packTar } from "modern-tar";
import { z } from "zod";
import { type Call, type EngineClient, ignoreStatus, isAtLeast } from "./client.ts";
import type { Engine } from "./engine.ts";
import { localName } from "./images.ts";

/** Has one empty file as its program, so that no code can run with access to several users' networks. */
export const PLACEHOLDER_IMAGE = "localhost/knot-placeholder";
const PLACEHOLDER_PROGRAM = "placeholder";

/** From this version of Podman, isolation can also keep out networks that are not isolated, such as the default one. */
const STRICT_ISOLATION_VERSION = "4.6";

const LISTED = z.array(z.object({
  Id: z.string(),
  Name: z.string(),
  IPAM: z.object({ Config: z.array(z.object({ Subnet: z.string().default("") })).nullish() }).nullish(),
}));

const LIBPOD_LISTED = z.array(
  z.object({
    id: z.string(),
    name: z.string(),
    subnets: z.array(z.object({ subnet: z.string(), gateway: z.string().optional() })).nullish(),
  }),
);

type NetworkCalls = Pick<
  Engine,
  "networks" | "createNetwork" | "holdNetwork" | "removeNetwork" | "connectNetwork" | "disconnectNetwork"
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
          gateway: subnets?.[0]?.gateway,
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
      const call = { operation: `create network "${name}"`, method: "POST" } as const;
      if (client.name === "podman" && isAtLeast(client.version, STRICT_ISOLATION_VERSION)) {
        // The Docker-compatible endpoint ignores the value of `isolate`.
        const body = { name, labels, driver: "bridge", dns_enabled: true, subnets: [{ subnet }] };
        const create = (isolate: string) =>
          client.done({ ...call, path: "/libpod/networks/create", body: { ...body, options: { isolate } } });
        // The CNI backend has no strict mode.
        return await create("strict").catch((error) =>
          /strict/.test(error.message) ? create("true") : Promise.reject(error)
        );
      }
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
      await client.done({ ...call, path: "/networks/create", body });
    },

    async holdNetwork(network, name) {
      const call = { operation: "isolate the users' networks", method: "POST" } as const;
      const init = () =>
        ignoreStatus([304], client.done({ ...call, path: `/libpod/containers/${name}/init` })).then(() => true);
      if (await ignoreStatus([404], init())) return;
      await createPlaceholder(client, call, { name, network });
      await init();
    },

    async removeNetwork(name) {
      await ignoreStatus(
        [404],
        client.done({ operation: `remove network "${name}"`, method: "DELETE", path: `/networks/${name}` }),
      );
    },

    async connectNetwork(id, network, aliases) {
      const operation = `connect the container to network "${network}"`;
      const body = { Container: id, EndpointConfig: { Aliases: aliases } };
      await client.done({ operation, method: "POST", path: `/networks/${network}/connect`, body });
    },

    async disconnectNetwork(id, network) {
      const operation = `disconnect the container from network "${network}"`;
      await client.done({
        operation,
        method: "POST",
        path: `/networks/${network}/disconnect`,
        body: { Container: id, Force: true },
      });
    },
  };
}

async function createPlaceholder(
  client: EngineClient,
  call: Omit<Call, "path">,
  { name, network }: { name: string; network: string },
): Promise<void> {
  if (await localName(client, PLACEHOLDER_IMAGE) === undefined) {
    const archive = await packTar([{ header: { name: PLACEHOLDER_PROGRAM, mode: 0o755, size: 0 } }]);
    const query = { fromSrc: "-", repo: PLACEHOLDER_IMAGE };
    await client.done({ ...call, path: "/images/create", query, body: ReadableStream.from([archive]) });
  }
  const HostConfig = { NetworkMode: network, CapDrop: ["ALL"], Sysctls: { "net.ipv4.ip_forward": "0" } };
  const body = { Image: PLACEHOLDER_IMAGE, Cmd: [`/${PLACEHOLDER_PROGRAM}`], StopSignal: "SIGKILL", HostConfig };
  await client.done({ ...call, path: "/containers/create", query: { name }, body });
}
