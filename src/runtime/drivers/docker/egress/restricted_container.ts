/** Takes a container's network away, and prepares the container for the link to a gateway. */
import { z } from "zod";
import type { ContainerSpec } from "../../container_spec.ts";
import { withoutNetwork } from "../../without_network.ts";
import type { Engine, EngineName } from "../engine.ts";
import { LABELS, type Labels } from "../labels.ts";
import { packTextFiles } from "../runner/archive.ts";
import { GATEWAY_ADDRESS, SPACE_ADDRESS } from "./rules.ts";

const DELEGATED = z.object({
  ports: z.array(z.object({
    hostIp: z.string().optional(),
    hostPort: z.number(),
    containerPort: z.number(),
    protocol: z.enum(["tcp", "udp"]),
  })),
  dns: z.array(z.string()),
});

/** Returns a container without a network. A label keeps the published ports and nameservers for its gateways. */
export function restrictedSpec(spec: ContainerSpec, engine: EngineName): ContainerSpec {
  const { ports, dns, dnsSearch, dnsOptions, hostname, extraHosts, labels } = spec;
  return {
    ...withoutNetwork(spec),
    // "." turns the host's search domains off, each of which would add a denial to every denied name.
    ...engine === "docker" && { dns: [GATEWAY_ADDRESS], dnsSearch: dnsSearch.length ? dnsSearch : ["."], dnsOptions },
    extraHosts: hostname ? [...extraHosts, `${hostname}:${SPACE_ADDRESS}`] : extraHosts,
    labels: { ...labels, [LABELS.network]: "none", [LABELS.restricted]: JSON.stringify({ ports, dns }) },
  };
}

/** Returns the settings of a restricted container's job that apply to its gateway instead. */
export function delegatedSettings(labels: Labels): Pick<ContainerSpec, "ports" | "dns"> {
  return DELEGATED.parse(JSON.parse(labels[LABELS.restricted]));
}

/**
 * Makes a new restricted container, or one of its services, resolve names through the gateway. Podman gives a container
 * without a network no `resolv.conf`, and ignores its DNS settings.
 */
export async function writeResolverConfig(
  engine: Engine,
  id: string,
  { dnsSearch, dnsOptions = [] }: Pick<ContainerSpec, "dnsSearch" | "dnsOptions">,
): Promise<void> {
  if (engine.name !== "podman") return;
  const lines = [["nameserver", GATEWAY_ADDRESS], ["search", ...dnsSearch], ["options", ...dnsOptions]];
  const text = lines.filter((words) => words.length > 1).map((words) => `${words.join(" ")}\n`).join("");
  await engine.writeFiles(id, "/", await packTextFiles({ "etc/resolv.conf": text }), { ignoresMounts: true });
}
