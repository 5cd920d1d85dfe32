/** Admins' operations on servers. Works on any server. */

import { z } from "zod";
import { check, type Clock, printable, withTimeout } from "../../base/mod.ts";
import { isGone, membersNamed, type MemberStatus, mixedVersionError, type Node } from "../../cluster/node/mod.ts";
import {
  auditEventOf,
  type AuditService,
  Permission,
  type Principal,
  type Rejection,
  updated,
} from "../../model/accounts/mod.ts";
import type { Resources } from "../../model/resources/mod.ts";
import { cordonWrite, isCordoned, isRecovered, spaceOf, statusOf } from "../../model/spaces/mod.ts";
import { SCHEDULERS } from "../../model/templates/mod.ts";
import type { MoveLinks } from "../moves/mod.ts";
import { isRemoteStorage, listRepositories, type Snapshots } from "../snapshots/mod.ts";
import type { DrainController } from "./controller.ts";
import { DrainInput, DrainReport, START_SERVICE, STATUS_SERVICE } from "./protocol.ts";

const CALL_TIMEOUT_MS = 10_000;

/** A server and what depends on it, in the names of the REST API. */
export const ServerReport = z.object({
  node_id: z.string(),
  hostname: z.string(),
  zone: z.string(),
  is_reachable: z.boolean(),
  is_cordoned: z.boolean(),
  full_disk: z.string().describe('A directory whose disk is full, or ""'),
  snapshot_repositories: z.int().describe("The number of snapshot repositories on the server's own disk"),
  spaces: z.array(z.object({
    space_id: z.string(),
    name: z.string(),
    username: z.string(),
    state: z.string().describe("The last state that the server reported"),
    last_snapshot_at: z.string().nullable(),
    is_on_scheduler: z.boolean().describe("Its files are not on the server, and another server can take it over"),
    is_recovered: z.boolean().describe("A recovered space has taken its place"),
  })),
});
/** A server and what depends on it. */
export type ServerReport = z.output<typeof ServerReport>;

/** Dependencies of {@link MaintenanceService}. */
export interface MaintenanceServiceDeps {
  readonly node: Node;
  readonly resources: Resources;
  readonly snapshots: Pick<Snapshots, "status">;
  readonly drains: DrainController;
  readonly links: MoveLinks;
  readonly audit: Pick<AuditService, "record">;
  readonly clock: Clock;
}

type Result<T> = { readonly kind: "ok"; readonly value: T } | Rejection;

/** Cordons and drains servers, which are named by ID, end of ID, address, hostname or zone. Requires Manage Spaces. */
export class MaintenanceService {
  readonly #deps: MaintenanceServiceDeps;

  constructor(deps: MaintenanceServiceDeps) {
    this.#deps = deps;
  }

  /** Describes a server and its spaces. */
  describe(principal: Principal, name: string): Result<ServerReport> {
    const member = this.#find(principal, name);
    return "kind" in member ? member : { kind: "ok", value: this.#reportOf(member) };
  }

  /** Closes a server to new spaces, or opens it again, which also cancels its drain. Idempotent. */
  async setCordon(principal: Principal, name: string, to: { isCordoned: boolean }): Promise<Result<ServerReport>> {
    const member = this.#find(principal, name);
    if ("kind" in member) return member;
    return await this.#writeCordon(principal, member, to) ?? { kind: "ok", value: this.#reportOf(member) };
  }

  /** Cordons a server and starts its drain, within the limits of a {@link DrainInput}. Reports one that is running. */
  async drain(principal: Principal, name: string, input: unknown): Promise<Result<DrainReport>> {
    const member = this.#find(principal, name);
    if ("kind" in member) return member;
    const checked = check(DrainInput, input);
    if (!checked.ok) return { kind: "invalid", fields: checked.fields };
    const rejection = rejectIfGone(member) ?? this.#checkLimits(member, checked.value) ??
      await this.#writeCordon(principal, member, { isCordoned: true });
    if (rejection) return rejection;
    const result = await this.#call(member, START_SERVICE, checked.value, () => this.#deps.drains.start(checked.value));
    if (result.kind !== "ok") return result;
    this.#audit(principal, member, "Drain", "Requested a drain of");
    return { kind: "ok", value: result.value! };
  }

  /** Returns the report of a server's latest drain, or null if it has had none. knot 0.4 forgets it in a restart. */
  async drainStatus(principal: Principal, name: string, { cancel = false } = {}): Promise<Result<DrainReport | null>> {
    const member = this.#find(principal, name);
    if ("kind" in member) return member;
    const result = rejectIfGone(member) ??
      await this.#call(member, STATUS_SERVICE, { cancel }, () => this.#deps.drains.status({ cancel }));
    if (cancel && result.kind === "ok" && result.value?.phase === "running") {
      this.#audit(principal, member, "Drain Cancel", "Cancelled the drain of");
    }
    return result;
  }

  #find(principal: Principal, name: string): MemberStatus | Rejection {
    if (!principal.can(Permission.ManageSpaces)) {
      return { kind: "forbidden", reason: "Cordoning and draining servers requires the Manage Spaces permission" };
    }
    const named = membersNamed(this.#deps.node.status(), name).filter(({ state }) => state !== "left");
    // A replacement server often reuses its predecessor's address and hostname.
    const live = named.filter((member) => !isGone(member)), found = live.length === 1 ? live : named;
    if (found.length <= 1) return found.at(0) ?? { kind: "not_found" };
    return {
      kind: "invalid",
      fields: { name: `"${name}" is ambiguous. Use one of ${found.map(({ id }) => id).join(", ")}` },
    };
  }

  #checkLimits(member: MemberStatus, { zone, node_id: server }: DrainInput): Rejection | undefined {
    if (!zone && !server) return undefined;
    const matches = this.#deps.node.status().members.some((other) =>
      other.id !== member.id && !isGone(other) && (!zone || other.metadata?.zone === zone) &&
      (!server || other.id === server || other.metadata?.hostname === server)
    );
    if (matches) return undefined;
    return {
      kind: "invalid",
      fields: { [server ? "node_id" : "zone"]: `"${server || zone}" matches no other live server` },
    };
  }

  async #writeCordon(
    principal: Principal,
    member: MemberStatus,
    to: { isCordoned: boolean },
  ): Promise<Rejection | undefined> {
    const { node } = this.#deps;
    // An older server would keep placing spaces on a cordoned one.
    const reason = to.isCordoned && mixedVersionError(node.status(), "cordon", "Cordoning or draining a server");
    if (reason) return { kind: "wrong_state", code: "upgrade_required", reason };
    if (isCordoned(node, member.id) === to.isCordoned) return undefined;
    const outcome = updated(await node.write([cordonWrite(node, member.id, { is_cordoned: to.isCordoned })]));
    if (outcome.kind !== "updated") return isCordoned(node, member.id) === to.isCordoned ? undefined : outcome;
    if (to.isCordoned) this.#audit(principal, member, "Cordon", "Cordoned");
    else this.#audit(principal, member, "Uncordon", "Uncordoned");
  }

  async #call(
    member: MemberStatus,
    service: string,
    request: unknown,
    local: () => Promise<DrainReport | null>,
  ): Promise<Result<DrainReport | null>> {
    const { links, clock } = this.#deps;
    try {
      const call = member.self ? local() : links.call(member.id, service, request);
      const response = await withTimeout(clock, CALL_TIMEOUT_MS, call.then((report) => report ?? null));
      if (response === undefined) throw new Error(`no response within ${CALL_TIMEOUT_MS / 1_000} s`);
      const report = DrainReport.nullable().parse(response);
      const can_cancel = report?.phase === "running" && !report.is_cancelling; // knot 0.4 omits it.
      return { kind: "ok", value: report && { ...report, can_cancel } };
    } catch (error) {
      return {
        kind: "unavailable",
        code: "server_unreachable",
        reason: `The request to ${hostnameOf(member)} failed: ${printable((error as Error).message)}`,
      };
    }
  }

  #reportOf(member: MemberStatus): ServerReport {
    const { node, resources, snapshots } = this.#deps, { id, metadata } = member;
    const storageId = metadata?.services?.snapshotStorage;
    const spaces = node.list("space").filter(({ fields }) => fields.node_id === id).map((record) => {
      const space = spaceOf(node, record);
      return {
        space_id: space.space_id,
        name: space.name,
        username: resources.users.nameOf(space.user_id) ?? "",
        state: statusOf(space, !isGone(member)),
        last_snapshot_at: snapshots.status.summary(space).last_snapshot_at,
        is_on_scheduler: SCHEDULERS.some((name) => name === space.state?.engine),
        is_recovered: isRecovered(node, space),
      };
    });
    return {
      node_id: id,
      hostname: hostnameOf(member),
      zone: metadata?.zone ?? "",
      is_reachable: !isGone(member),
      is_cordoned: isCordoned(node, id),
      full_disk: metadata?.services?.fullDisk ?? "",
      snapshot_repositories: listRepositories(node)
        .filter(({ storage_id }) => storage_id === storageId && !isRemoteStorage(storage_id)).length,
      spaces: spaces.sort((a, b) => a.username.localeCompare(b.username) || a.name.localeCompare(b.name)),
    };
  }

  #audit(principal: Principal, member: MemberStatus, event: string, verb: string): void {
    const entry = { event: `Cluster ${event}`, details: `${verb} server ${hostnameOf(member)}` };
    this.#deps.audit.record(auditEventOf(principal, { ...entry, properties: { node_id: member.id } }));
  }
}

function rejectIfGone(member: MemberStatus): Rejection | undefined {
  if (!isGone(member)) return undefined;
  const hostname = hostnameOf(member);
  return {
    kind: "wrong_state",
    code: "server_unreachable",
    reason: `${hostname} is unreachable, so it cannot move its spaces. Start it, or bring them back from their ` +
      `snapshots with "knot spaces recover --server ${hostname}"`,
  };
}

function hostnameOf({ id, metadata }: MemberStatus): string {
  return metadata?.hostname || id;
}
