/** Keeps the gateway of a restricted space in line with the space's egress policy. */
import { type Logger, printable } from "../../base/mod.ts";
import type { Node } from "../../cluster/node/mod.ts";
import { wasEgressLifted } from "../../cluster/records/mod.ts";
import { egressOf, type Space } from "../../model/spaces/mod.ts";
import { effectiveEgress } from "../../model/templates/mod.ts";
import type { DriverInstance, Instance, PrepareOptions, SpaceIdentity } from "../drivers/mod.ts";
import { REASON_CHARACTERS_MAX } from "./health.ts";
import type { StatusWriter } from "./status_writer.ts";
import { identityOf } from "./workloads.ts";

/** The widest list that a gateway can enforce. */
const EVERYTHING = effectiveEgress(["internet", "0.0.0.0/0"], "open");

/**
 * Returns what a driver needs to start or connect an existing instance.
 *
 * A restricted container keeps its gateway until the space is updated, even if the space is open by now. That gateway
 * passes everything only if a record shows that the restriction was lifted. A database that is older than the container,
 * as after a restore, shows no restriction either, and must leave the space offline.
 */
export function identityFor(node: Pick<Node, "get">, space: Space, { isRestricted }: Instance): SpaceIdentity {
  const wasLifted = [node.get("space", space.space_id), node.get("template", space.template_id)]
    .some((record) => record && wasEgressLifted(record));
  return { ...identityOf(space), egress: egressOf(node, space) ?? (isRestricted && (wasLifted ? EVERYTHING : [])) };
}

/**
 * Connects a running, restricted instance or applies a changed list, and reports while the space is offline.
 *
 * @throws {DriverError} if the space remains offline
 */
export async function syncGateway(
  { node, status, log }: { readonly node: Node; readonly status: StatusWriter; readonly log: Logger },
  { space, instance }: { readonly space: Space; readonly instance: DriverInstance },
  options: PrepareOptions,
): Promise<void> {
  const { gateways, name } = instance.driver, identity = identityFor(node, space, instance);
  const report = (reason?: string) =>
    status.reportOffline(space.space_id, instance, reason && printable(reason.slice(0, REASON_CHARACTERS_MAX)));
  const hasNothing = identity.egress?.length === 0;
  if (gateways === undefined) return await report(hasNothing ? undefined : `${name} cannot connect this container`);
  const gateway = await gateways.observe(instance, identity);
  if (gateway.kind !== "current") {
    if (gateway.kind === "offline") {
      log.info("Connecting a restricted space that is offline", { space: space.space_id, reason: gateway.reason });
      if (!space.offline) await report(gateway.reason); // The error of the last attempt says more.
    }
    try {
      await gateways.connect(instance, identity, options);
    } catch (error) {
      if (!options.signal.aborted) await report(error instanceof Error ? error.message : String(error));
      throw error;
    }
  }
  const isUnexplained = hasNothing && egressOf(node, space) === undefined;
  await report(
    isUnexplained ? "its container was created for a restriction that this server has no record of" : undefined,
  );
}
