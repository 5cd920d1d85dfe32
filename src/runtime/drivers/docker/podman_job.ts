import { PODMAN_UNSUPPORTED_KEYS } from "../../../model/templates/mod.ts";
import { type ContainerJob, DriverError } from "../driver.ts";
import { isAtLeast } from "./client.ts";
import type { Engine } from "./engine.ts";

const HOST_GATEWAY = /(?<=:)host-gateway$/;
/** Earlier versions write `host-gateway` into `/etc/hosts` as it is. */
const HOST_GATEWAY_VERSION = "5.3";

/** Rejects the settings that Podman's Docker-compatible API would silently ignore. */
export function checkPodmanSupport(container: ContainerJob["container"]): void {
  const key = PODMAN_UNSUPPORTED_KEYS.find((key) => container[key] !== undefined);
  if (key === undefined) return;
  throw new DriverError("rejected", `The podman driver does not support ${key}: remove it from the job, or use Docker`);
}

/** Replaces `host-gateway` in `NAME:IP` entries with the network's gateway, if the engine cannot do so itself. */
export async function resolveHostGateway(
  engine: Engine,
  hosts: readonly string[],
  network: string,
): Promise<readonly string[]> {
  if (engine.name !== "podman" || !hosts.some((entry) => HOST_GATEWAY.test(entry))) return hosts;
  if (isAtLeast((await engine.info()).version, HOST_GATEWAY_VERSION)) return hosts;
  const networkName = ["", "bridge"].includes(network) ? "podman" : network;
  const { gateway = "127.0.0.1" } = (await engine.networks()).find(({ name }) => name === networkName) ?? {};
  return hosts.map((entry) => entry.replace(HOST_GATEWAY, gateway));
}
