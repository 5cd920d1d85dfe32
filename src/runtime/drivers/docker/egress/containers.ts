/** Describes the two kinds of containers that connect a restricted one: the gateway and the cable. Pure. */
import dockerfile from "../../../../../deploy/gateway/Dockerfile" with { type: "text" };
import { shellScript } from "../../../../base/mod.ts";
import type { ContainerSpec } from "../../container_spec.ts";
import { idleJob } from "../../worker.ts";
import type { ImageRecipe } from "../built_image.ts";
import cableScript from "./cable.sh" with { type: "text" };
import gatewayScript from "./gateway.sh" with { type: "text" };
import { GATEWAY_ADDRESS, type GatewayRules, SPACE_ADDRESS } from "./rules.ts";

/** The image of gateways and cables, unless the server's settings name a prebuilt one. */
export const GATEWAY_IMAGE: ImageRecipe = {
  name: "localhost/knot-gateway:latest",
  title: "egress gateway image",
  dockerfile,
  versionLabel: "knot.gateway-version",
  remedy: "Without internet access, name a prebuilt image in server.local_containers.gateway_image",
};

/** A gateway needs under 20 MB with 200 downloads. */
const MEMORY_BYTES = 64 * 1024 * 1024;
/** dnsmasq forks up to 20 times for queries over TCP. */
const PIDS_MAX = 64;

type Identity = Pick<ContainerSpec, "name" | "image" | "labels">;

/** Returns a gateway, which takes the restricted container's place in `network`. */
export function gatewaySpec(
  { rules, ...settings }: Identity & Pick<ContainerSpec, "network" | "ports" | "dns"> & { rules: GatewayRules },
): ContainerSpec {
  const { nftables, dnsmasq, haproxy } = rules;
  return {
    ...scriptSpec(settings, [shellScript(gatewayScript)]),
    ...settings,
    hostname: "gateway",
    environment: [`ADDRESS=${GATEWAY_ADDRESS}`, `NFTABLES=${nftables}`, `DNSMASQ=${dnsmasq}`, `HAPROXY=${haproxy}`],
    sysctls: { "net.ipv4.ip_forward": "1" },
  };
}

/** Returns a cable, which links a restricted container to its gateway and then exits. */
export function cableSpec(
  { containerId, gatewayId, ...identity }: Identity & { containerId: string; gatewayId: string },
): ContainerSpec {
  return {
    ...scriptSpec(identity, [shellScript(cableScript), "cable", SPACE_ADDRESS, GATEWAY_ADDRESS]),
    network: `container:${containerId}`,
    pid: `container:${gatewayId}`,
  };
}

function scriptSpec({ name, image, labels }: Identity, args: readonly string[]): ContainerSpec {
  return {
    ...idleJob({ name: image, pull: "never" }, { mounts: [], memoryBytes: MEMORY_BYTES }).container,
    name,
    labels,
    entrypoint: ["bash"],
    command: ["-c", ...args],
    stopSignal: "SIGKILL",
    pidsLimit: PIDS_MAX,
    readOnly: true,
    // The image has no setuid programs instead of no-new-privileges. With that option, crun stacks its own AppArmor
    // profile on the container's, which then does not let the cable open the gateway's network namespace.
    capDrop: ["ALL"],
    // The gateway's programs need the last two to give up root. The cable needs the same set to open /proc/1/ns/net.
    capAdd: ["CAP_NET_ADMIN", "CAP_SETUID", "CAP_SETGID"],
  };
}
