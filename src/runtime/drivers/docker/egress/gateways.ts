import { createHash } from "node:crypto";
import { PRIVATE_RANGES } from "../../../../model/templates/mod.ts";
import {
  DriverError,
  type DriverGateways,
  type EgressDenial,
  type GatewayStatus,
  type InstanceRef,
  type PrepareOptions,
  type SpaceIdentity,
} from "../../driver.ts";
import type { Container, ContainerDetails, Engine } from "../engine.ts";
import { sanitize } from "../errors.ts";
import { LABELS, type Labels } from "../labels.ts";
import type { NetworkAnchor } from "../network_anchor.ts";
import { rangesOutside } from "../subnets.ts";
import type { NetworkSettings, UserNetworks } from "../user_networks.ts";
import { exitReason } from "../workload.ts";
import { cableSpec, GATEWAY_IMAGE, gatewaySpec } from "./containers.ts";
import { readDenials } from "./denials.ts";
import { delegatedSettings } from "./restricted_container.ts";
import { compileRules } from "./rules.ts";

type Restricted = Pick<Container, "id" | "labels">;

/** Dependencies of {@link Gateways}. The last two are absent if private networks are disabled. */
export interface GatewaysDeps {
  readonly engine: Engine;
  readonly settings?: NetworkSettings;
  readonly networks?: UserNetworks;
  readonly anchor?: NetworkAnchor;
}

/**
 * Connects restricted containers, which are those of spaces and their online workers.
 *
 * A restricted container has no network. Its *gateway* is a container that takes its place in the owner's network and
 * filters its traffic. A short-lived *cable* container creates the link between the two. The filter is thus outside the
 * space's reach, and knot carries no traffic. A restart of either container destroys the link.
 *
 * A running gateway does not prove a link, so a gateway is renamed once the cable has succeeded. Its new name contains
 * a hash of the restricted container's start time, such as `knot-gateway-3f2a9c81d07e-5be1c4a0`. All state is thereby
 * in the engine, and a restart of knot keeps every connection.
 */
export class Gateways implements DriverGateways {
  readonly #deps: GatewaysDeps;
  readonly #engine: Engine;
  readonly #image: string;

  constructor(deps: GatewaysDeps) {
    this.#deps = deps;
    this.#engine = deps.engine;
    this.#image = deps.settings?.gatewayImage || GATEWAY_IMAGE.name;
  }

  /** Builds or pulls the image, if the space needs a gateway. */
  async prepare({ egress }: SpaceIdentity, options?: PrepareOptions): Promise<void> {
    if (!egress?.length || await this.#engine.hasImage(this.#image)) return;
    options?.onProgress({ doneBytes: 0, totalBytes: 0 });
    await this.#engine.pull(this.#image, { ...options });
  }

  /** Starts a restricted container through `startContainer`, and connects it. The gateway starts first. */
  async start(container: Restricted, space: SpaceIdentity, startContainer: () => Promise<void>): Promise<void> {
    await this.remove(container.id);
    if (!space.egress?.length) return await startContainer();
    await this.prepare(space);
    try {
      const ids = await this.#launch(container, space);
      await startContainer();
      await this.#link(container.id, ids);
    } catch (error) {
      await this.remove(container.id).catch(() => {}); // The next attempt or the container's removal tries again.
      throw error;
    }
  }

  async connect(instance: InstanceRef, space: SpaceIdentity, options: PrepareOptions): Promise<void> {
    if ((await this.observe(instance, space)).kind === "current") return;
    await this.remove(instance.id); // The old list must not stay in force while the image is built.
    await this.prepare(space, options);
    const container = await this.#engine.container(instance.id);
    if (container?.state === "running") await this.start(container, space, () => Promise.resolve());
  }

  async observe({ id }: InstanceRef, space: Pick<SpaceIdentity, "egress">): Promise<GatewayStatus> {
    const [container, gateway] = await Promise.all([this.#engine.container(id), this.#find(id)]);
    if (!space.egress?.length) return { kind: gateway === undefined ? "current" : "outdated" };
    if (gateway === undefined) return { kind: "offline", reason: "the space has no gateway" };
    if (gateway.state !== "running") return { kind: "offline", reason: await this.#explainExit(gateway.id) };
    if (container === undefined || gateway.name !== linkedName(container)) {
      return { kind: "offline", reason: "the gateway is not linked to the space" };
    }
    // A range that is no longer the host's stays closed until the next replacement, which would cut connections.
    const enforced = gateway.labels[LABELS.hostRanges].split(" ");
    const isCurrent = gateway.labels[LABELS.rulesHash] === this.#rulesHash(space) &&
      rangesOutside(await this.#hostRanges(), enforced).length === 0;
    return { kind: isCurrent ? "current" : "outdated" };
  }

  async denials({ id }: InstanceRef): Promise<EgressDenial[]> {
    const gateway = await this.#find(id);
    return gateway?.state === "running" ? await readDenials((command) => this.#engine.run(gateway.id, command)) : [];
  }

  /** Removes the gateway of a container, which takes it offline. Idempotent. */
  async remove(containerId: string): Promise<void> {
    // Podman cannot remove a container while a cable refers to it.
    for (const label of [LABELS.cable, LABELS.gateway]) {
      for (const { id } of await this.#engine.containers({ [label]: containerId })) await this.#engine.remove(id);
    }
  }

  /** Starts a gateway and creates its cable. */
  async #launch({ id, labels }: Restricted, space: SpaceIdentity): Promise<{ gatewayId: string; cableId: string }> {
    const { engine, networks, anchor } = this.#deps, image = this.#image;
    const hostRanges = await this.#hostRanges(), isOfSpace = LABELS.space in labels;
    using network = await networks?.acquire(space.userId);
    // With the labels of its space, a gateway's events enqueue that space, and an orphan is listed for removal.
    const ownership: Labels = isOfSpace
      ? { [LABELS.space]: labels[LABELS.space], [LABELS.server]: labels[LABELS.server], [LABELS.parent]: id }
      : {};
    const spec = gatewaySpec({
      ...delegatedSettings(labels),
      name: `knot-gateway-${id.slice(-12)}`,
      image,
      network: network?.name ?? "",
      rules: compileRules(space.egress ?? [], [...this.#configuredRanges(), ...hostRanges]),
      labels: {
        ...ownership,
        [LABELS.gateway]: id,
        [LABELS.user]: space.userId,
        [LABELS.network]: network ? "private" : "job",
        [LABELS.rulesHash]: this.#rulesHash(space),
        [LABELS.hostRanges]: hostRanges.join(" "),
      },
    });
    const aliases = network && isOfSpace ? [space.spaceName.toLowerCase()] : undefined;
    const gatewayId = await engine.create(spec, { aliases });
    const start = () => engine.start(gatewayId);
    await (anchor && network ? anchor.protect(network.name, start) : start());
    const cable = { name: `knot-cable-${id.slice(-12)}`, image, labels: { [LABELS.cable]: id } };
    return { gatewayId, cableId: await engine.create(cableSpec({ ...cable, containerId: id, gatewayId })) };
  }

  /** Runs the cable. A container that exits meanwhile is no error: the caller observes that exit. */
  async #link(containerId: string, { gatewayId, cableId }: { gatewayId: string; cableId: string }): Promise<void> {
    const engine = this.#engine, container = await engine.container(containerId);
    // To start the cable, Podman would start a stopped container again.
    if (container?.state !== "running") return await this.remove(containerId);
    const failure = await engine.start(cableId).then(() => engine.wait(cableId)).then(
      async (exitCode) => exitCode === 0 ? undefined : await this.#lastLogLine(cableId) ?? `exit code ${exitCode}`,
      (error: Error) => error.message,
    );
    if (failure === undefined) {
      await Promise.all([engine.rename(gatewayId, linkedName(container)), engine.remove(cableId)]);
      return;
    }
    if ((await engine.container(containerId))?.state !== "running") return await this.remove(containerId);
    const hasExited = (await engine.container(gatewayId))?.state !== "running";
    const cause = hasExited ? await this.#explainExit(gatewayId) : failure;
    throw new DriverError("transient", `Cannot connect the space to its egress gateway: ${cause}`);
  }

  async #find(containerId: string): Promise<Container | undefined> {
    return (await this.#engine.containers({ [LABELS.gateway]: containerId }))[0];
  }

  async #explainExit(gatewayId: string): Promise<string> {
    const gateway = await this.#engine.container(gatewayId);
    if (gateway?.state !== "stopped") return "the gateway is not running";
    const cause = gateway.isOomKilled ? exitReason(gateway) : await this.#lastLogLine(gatewayId);
    return `the gateway exited with code ${gateway.exitCode}${cause ? ` (${cause})` : ""}`;
  }

  /** nft ends an error with a line that only underlines the previous one. */
  async #lastLogLine(id: string): Promise<string | undefined> {
    const lines = await Array.fromAsync(this.#engine.logs(id, { tail: 3 })).catch(() => []);
    const line = lines.find(({ text }) => /error/i.test(text)) ?? lines.at(-1);
    return line && sanitize(line.text);
  }

  #rulesHash({ egress = [] }: Pick<SpaceIdentity, "egress">): string {
    return shortHash(JSON.stringify(compileRules(egress, this.#configuredRanges())), 32);
  }

  #configuredRanges(): string[] {
    const { ranges = [], privateRanges = [] } = this.#deps.settings ?? {};
    return rangesOutside([...ranges, ...privateRanges], PRIVATE_RANGES);
  }

  /** Lists the networks of this host and the addresses of the cluster's members, unless they are private anyway. */
  async #hostRanges(): Promise<string[]> {
    const { hostRoutes, memberRanges } = this.#deps.settings ?? {};
    const found = [...await hostRoutes?.() ?? [], ...await memberRanges?.() ?? []];
    return rangesOutside(found, [...PRIVATE_RANGES, ...this.#configuredRanges()]);
  }
}

/** Returns the name of a gateway that is linked to the present run of a container. */
function linkedName({ id, startedAt }: ContainerDetails): string {
  return `knot-gateway-${id.slice(-12)}-${shortHash(startedAt, 8)}`;
}

function shortHash(text: string, length: number): string {
  return createHash("sha256").update(text).digest("hex").slice(0, length);
}
