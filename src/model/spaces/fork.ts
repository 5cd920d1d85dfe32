/** Creates spaces whose volumes are filled from another space's volumes or snapshot. The caller authorizes the request. */

import { created, type CreateOutcome, OPERATOR, type Principal, type Rejection } from "../accounts/mod.ts";
import type { Node, Value, Write } from "../../cluster/node/mod.ts";
import { RECORD_ID_ENTROPY_BYTES, recordId } from "../../cluster/records/mod.ts";
import { invalid, placementError } from "./admission.ts";
import { type CreateDeps, createSpace } from "./create.ts";
import { RestorableFields } from "./deleted_spaces.ts";
import { type ChangeDeps, newRequestId } from "./change.ts";
import { whyHostCannotEnforce } from "./egress.ts";
import { rejectIfPrebuild } from "./prebuild_state.ts";
import { describeClosedHosts, type Host, hostsFor, selectHost } from "./placement.ts";
import type { QuotaDeps } from "./quota.ts";
import { shareElement } from "./shares.ts";
import type { RestoreAction } from "./snapshot_state.ts";
import { NEVER_STARTED, type Space, statusOf } from "./space.ts";
import { hostsSupportingVolumes, whyVolumesUnsupported } from "./volume_support.ts";

/** Leaves room for `-lost-N` within a name's 64 characters. */
const STEM_LENGTH_MAX = 54;

/** Where a new space gets its files. */
export interface Seeding {
  readonly source: Space;
  readonly subjects: readonly string[];
  readonly action: RestoreAction;
}

/** A space to create from another one. */
export interface Fork extends Seeding {
  readonly name: string;
  readonly zone?: string;
}

/** Creates a stopped space with the owner and settings of its source, but without shares and public ports. */
export function forkSpace(
  deps: CreateDeps,
  principal: Principal,
  { name, zone, ...seeding }: Fork,
): Promise<CreateOutcome> {
  const { source, action } = seeding, { space_id: id, template_id, user_id } = source;
  const host = hostForCopy(deps, source, zone);
  if ("kind" in host) return Promise.resolve(host);
  const { name: _sourceName, ...fields } = seededFields(deps, seeding, { is_recovery: false });
  const writes: Write[] = action.kind === "fork" && !action.is_local
    ? [{ op: "update", kind: "space", id, fields: { snapshot_request: action.request } }]
    : [];
  const input = { name, template_id, user_id, selected_node_id: host.node_id };
  return createSpace(deps, principal, { input, extra: { fields, writes } });
}

/**
 * Creates a space that takes over the name, shares and quota of one whose host is lost. The original is renamed and
 * asked to stop, and stays with its host, so that a host that returns still has the newer files.
 */
export async function recoverSpace(
  deps: Pick<ChangeDeps, "node" | "clock" | "entropy">,
  { host: { node_id, zone }, ...seeding }: Seeding & { readonly host: Pick<Host, "node_id" | "zone"> },
): Promise<CreateOutcome> {
  const { node, clock, entropy } = deps, { source } = seeding;
  const id = recordId(clock.wallMs(), entropy(RECORD_ID_ENTROPY_BYTES));
  const stop = { ...NEVER_STARTED, request: newRequestId(entropy) };
  const outcome = await node.write([{
    op: "update",
    kind: "space",
    id: source.space_id,
    version: source.version,
    fields: { name: lostNameOf(node, source), wanted: stop, recovered_as: id, port_visibility: {} },
    sets: { shares: [] },
  }, {
    op: "create",
    kind: "space",
    id,
    fields: {
      ...seededFields(deps, seeding, { is_recovery: true }),
      node_id,
      zone,
      port_visibility: { ...source.port_visibility },
      wanted: { ...stop, run: ["running", "starting"].includes(statusOf(source)) },
    },
    sets: { shares: source.shares.map((share) => shareElement(source.user_id, share)) },
  }]);
  return created(id, outcome);
}

/** Chooses the host of a fork or recovered space. The default is the source's, which has its owner's volumes. */
export function hostForCopy(
  { node, resources }: Pick<QuotaDeps, "node" | "resources">,
  source: Space,
  zone: string | undefined,
): Host | Rejection {
  const rejection = rejectIfPrebuild(source);
  if (rejection !== undefined) return rejection;
  const template = resources.templates.get(OPERATOR, source.template_id);
  if (template === undefined) return invalid("template_id", "was deleted: choose another template first");
  const choose = (hosts: readonly Host[]): Host | undefined =>
    hosts.find((host) => host.node_id === source.node_id && host.zone === (zone ?? source.zone)) ??
      selectHost(hosts, { zone, ownZone: source.zone });
  const open = hostsFor(node, template).filter((host) => !whyHostCannotEnforce(node, source, host));
  const host = choose(hostsSupportingVolumes(node, source, open)) ?? choose(open);
  if (host === undefined) return placementError(node, template, { zone });
  const reason = whyVolumesUnsupported(node, source, host);
  return reason === undefined ? host : { kind: "wrong_state", code: "upgrade_required", reason };
}

/**
 * Explains why a fork that named no zone, or its source's, is not on its source's host. Returns undefined if it is, or if
 * the user chose the other zone.
 */
export function describeForkPlacement(
  { node, resources }: Pick<QuotaDeps, "node" | "resources">,
  source: Space,
  fork: Pick<Host, "node_id" | "zone">,
  requestedZone?: string,
): string | undefined {
  if (fork.node_id === source.node_id || (requestedZone || source.zone) !== source.zone) return undefined;
  const template = resources.templates.get(OPERATOR, source.template_id);
  const cause = template && describeClosedHosts(node, template, { server: source.node_id }) ||
    `the host of space "${source.name}" is down or cannot run its template`;
  const where = fork.zone === source.zone
    ? `another server in zone ${fork.zone}`
    : `zone ${fork.zone} instead of zone ${source.zone}`;
  return `The fork goes to ${where}, because ${cause}. It mounts the volumes that its owner has there`;
}

/** Returns the name that a recovery gives the original space. */
export function lostNameOf(node: Node, { name, user_id }: Space): string {
  const stem = `${name.slice(0, STEM_LENGTH_MAX).replace(/-$/, "")}-lost`;
  for (let count = 1;; count++) {
    const candidate = count === 1 ? stem : `${stem}-${count}`;
    if (node.findByName("space", "name", candidate, user_id) === undefined) return candidate;
  }
}

function seededFields(
  { entropy }: Pick<ChangeDeps, "entropy">,
  { source, subjects, action }: Seeding,
  { is_recovery }: { is_recovery: boolean },
): Record<string, Value> {
  return {
    ...RestorableFields.parse(source),
    former_ids: [],
    upstream_container_id: "",
    upstream_paths: {},
    seed: { source_id: source.space_id, subjects: [...subjects], is_recovery },
    restore: { id: newRequestId(entropy), action },
  };
}
