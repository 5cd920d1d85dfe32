/** User operations on moves. Works on any server. */

import { z } from "zod";
import {
  auditEventOf,
  type AuditService,
  OPERATOR,
  type Principal,
  type Rejection,
  type Replicated,
  updated,
  type UpdateOutcome,
} from "../../model/accounts/mod.ts";
import { check, type Clock, type Entropy, formatBytes, withTimeout } from "../../base/mod.ts";
import { hasCapability, mixedVersionError, type Node } from "../../cluster/node/mod.ts";
import type { Resources } from "../../model/resources/mod.ts";
import {
  authorize,
  cancelOperation,
  checkTemplateAccess,
  conflictOf,
  describeClosedHosts,
  type Host,
  hostsFor,
  hostsSupportingVolumes,
  isInProgress,
  type MoveStatus,
  moveStatusOf,
  newRequestId,
  type Space,
  whyHostCannotEnforce,
  whyVolumesUnsupported,
} from "../../model/spaces/mod.ts";
import type { MoveController } from "./controller.ts";
import type { MoveInventory } from "../volumes/mod.ts";
import { INVENTORY_SERVICE, type MoveLinks, type MoveProgress, PROGRESS_SERVICE } from "./protocol.ts";

const INVENTORY_TIMEOUT_MS = 8_000;
const PROGRESS_TIMEOUT_MS = 1_000;

/** The target of a move: a zone, a server by ID or hostname, or both. */
export const MoveInput = z.object({ zone: z.string().max(256).optional(), node_id: z.string().max(256).optional() });

/** A server, in the names of the REST API. */
export type MoveServer = Pick<Host, "node_id" | "hostname" | "zone">;

/** File types and metadata that a tar archive does not carry from one runtime to another. */
export const NOT_PRESERVED: readonly string[] = [
  "ACLs and extended attributes, including file capabilities",
  "sockets, and device files where the target cannot create them",
  "fractions of a second in file times",
];

/** Preview of a move. */
export interface MovePlan {
  readonly from: MoveServer;
  readonly to: MoveServer;
  /** Null if the space's host does not respond. */
  readonly volumes: MoveInventory | null;
  /** File types and metadata that the copies of the volumes can lack. */
  readonly not_preserved: readonly string[];
  /** Why the copy cannot be verified by path; otherwise "". */
  readonly verification_warning: string;
}

/** A space's latest move, in the names of the REST API. */
export interface MoveReport extends Pick<MoveStatus, "phase" | "reason">, Pick<MovePlan, "from" | "to"> {
  readonly move_id: string;
  readonly progress: MoveProgress | null;
  /** The phase and progress as a sentence. */
  readonly message: string;
}

/** The dependencies of a {@link MoveService}. */
export interface MoveServiceDeps {
  readonly node: Node;
  readonly nodeId: string;
  readonly resources: Resources;
  readonly audit: Pick<AuditService, "record">;
  readonly links: MoveLinks;
  readonly controller: MoveController;
  readonly clock: Clock;
  readonly entropy: Entropy;
}

/** Requests, cancels and reports moves. Methods without a principal leave authorization to the caller. */
export class MoveService {
  readonly #deps: MoveServiceDeps;

  constructor(deps: MoveServiceDeps) {
    this.#deps = deps;
  }

  /** Lists the other servers that can run a space, best first. */
  targets(space: Space): Host[] {
    const template = this.#deps.resources.templates.get(OPERATOR, space.template_id);
    const { node } = this.#deps, hosts = template ? hostsFor(node, template) : [];
    return hosts.filter((host) => host.node_id !== space.node_id && !whyHostCannotEnforce(node, space, host));
  }

  /** Validates a {@link MoveInput} and describes the move without starting it. */
  async plan(
    principal: Principal,
    space: Space,
    input: unknown,
  ): Promise<{ kind: "planned"; plan: MovePlan } | Rejection> {
    const target = this.#admit(principal, space, input);
    if ("kind" in target) return target;
    const volumes = await this.inventory(space) ?? null;
    return {
      kind: "planned",
      plan: {
        from: this.#server(space.node_id),
        to: this.#server(target.node_id),
        volumes,
        not_preserved: NOT_PRESERVED,
        verification_warning: this.verificationWarning([space.node_id, target.node_id]),
      },
    };
  }

  /** Returns a warning if moves to or from any of these servers cannot be verified by path, and otherwise "". */
  verificationWarning(serverIds: readonly string[]): string {
    const outdated = this.#deps.node.status().members
      .filter(({ id, metadata }) => serverIds.includes(id) && metadata && !hasCapability(metadata, "verified_moves"));
    if (outdated.length === 0) return "";
    const names = outdated.map(({ metadata }) => metadata!.hostname).join(", ");
    return `A move to or from ${names} is only verified by totals, not file by file, until knot is upgraded there. ` +
      "Check your files before you delete the source's copy.";
  }

  /** Records a request, which the host executes once it receives it. Only a drain gives the options. */
  async request(
    principal: Principal,
    space: Space,
    input: unknown,
    { id: moveId, userVolumes }: { readonly id?: string; readonly userVolumes?: Record<string, string> } = {},
  ): Promise<({ kind: "requested"; id: string } & Replicated) | Rejection> {
    const target = this.#admit(principal, space, input);
    if ("kind" in target) return target;
    const move = {
      id: moveId ?? newRequestId(this.#deps.entropy),
      from: space.node_id,
      to: target.node_id,
      ...userVolumes && { user_volumes: userVolumes },
    };
    const details = `Requested a move of space ${space.name} to ${target.hostname} in zone ${target.zone}`;
    const { node, audit } = this.#deps, id = space.space_id;
    const outcome = updated(await node.write([{ op: "update", kind: "space", id, fields: { move } }]));
    if (outcome.kind !== "updated") return outcome;
    audit.record(auditEventOf(principal, { event: "Space Move", details, properties: { id } }));
    return { ...outcome, kind: "requested", id: move.id };
  }

  /** Requests cancellation. The move still completes if the host has already handed the space over. */
  async cancel(principal: Principal, space: Space): Promise<UpdateOutcome> {
    const access = authorize(this.#deps.node, principal, space, "manage");
    if (access.kind !== "allowed") return access;
    const move = moveStatusOf(space);
    if (!move || !isInProgress(move)) {
      return { kind: "wrong_state", code: "operation_not_found", reason: `Space "${space.name}" is not being moved` };
    }
    return await cancelOperation(this.#deps, principal, space, move.id);
  }

  /** Returns the latest move with its progress, or undefined if the space never had one. */
  async report(space: Space): Promise<MoveReport | undefined> {
    const move = moveStatusOf(space);
    if (!move) return undefined;
    const local = (): MoveProgress | undefined => this.#deps.controller.progress(space.space_id);
    const progress = isInProgress(move) && await this.#askHost(space, PROGRESS_SERVICE, PROGRESS_TIMEOUT_MS, local) ||
      null;
    const { id: move_id, phase, reason } = move;
    const report = { move_id, phase, reason, from: this.#server(move.from), to: this.#server(move.to), progress };
    const isCancelling = isInProgress(move) && space.move_cancelled === move_id;
    const message = isCancelling ? `Waiting for ${report.from.hostname} to cancel the move` : describeMove(report);
    return { ...report, message };
  }

  /** Lists what would move and what would stay, or returns undefined if the host cannot tell now. */
  inventory(space: Space): Promise<MoveInventory | undefined> {
    return this.#askHost(
      space,
      INVENTORY_SERVICE,
      INVENTORY_TIMEOUT_MS,
      () => this.#deps.controller.inventory(space.space_id),
    );
  }

  #admit(principal: Principal, space: Space, input: unknown): Host | Rejection {
    const { node } = this.#deps;
    const access = authorize(node, principal, space, "manage");
    if (access.kind !== "allowed") return access;
    const checked = check(MoveInput, input);
    if (!checked.ok) return { kind: "invalid", fields: checked.fields };
    const reason = mixedVersionError(node.status(), "moves", "Moving a space");
    if (reason) return { kind: "wrong_state", code: "upgrade_required", reason };
    if (!node.status().members.some(({ id }) => id === space.node_id)) {
      return {
        kind: "wrong_state",
        code: "server_unreachable",
        reason: `The host of space "${space.name}" has left the cluster, so its volumes cannot be copied`,
      };
    }
    return conflictOf(node, space, "move") ??
      checkTemplateAccess(node, space, "cannot be moved") ?? this.#chooseTarget(space, checked.value);
  }

  #chooseTarget(space: Space, { zone, node_id: server }: z.output<typeof MoveInput>): Host | Rejection {
    const invalid = (problem: string): Rejection => ({
      kind: "invalid",
      fields: { [server ? "node_id" : "zone"]: problem },
    });
    if (!zone && !server) return invalid("is required, unless node_id names a server");
    const matches = (host: MoveServer): boolean =>
      (!zone || host.zone === zone) && (!server || host.node_id === server || host.hostname === server);
    const targets = this.targets(space);
    const matching = targets.filter(matches);
    if (matches(this.#server(space.node_id)) && (!server || matching.length === 0)) {
      return invalid(`"${server || zone}" is where the space already is`);
    }
    if (server && matching.length > 1) {
      return invalid(`"${server}" is ambiguous. Use one of ${matching.map(({ node_id }) => node_id).join(", ")}`);
    }
    const best = hostsSupportingVolumes(this.#deps.node, space, matching).at(0) ?? matching.at(0);
    const reason = best && whyVolumesUnsupported(this.#deps.node, space, best);
    if (reason) return { kind: "wrong_state", code: "upgrade_required", reason };
    const template = this.#deps.resources.templates.get(OPERATOR, space.template_id);
    const closed = template && describeClosedHosts(this.#deps.node, template, { server, zone });
    const choices = [...new Set(targets.map((host) => server ? host.hostname : host.zone))].join(", ") || "none";
    return best ??
      invalid(
        `"${server || zone}" matches no available server that can run the space's template${
          closed ? `: ${closed}` : ""
        }. ` +
          `Available: ${choices}`,
      );
  }

  #askHost<T>(space: Space, service: string, timeoutMs: number, local: () => T | Promise<T>): Promise<T | undefined> {
    const { nodeId, links, clock } = this.#deps;
    const response = space.node_id === nodeId
      ? Promise.resolve(local())
      : links.call(space.node_id, service, space.space_id) as Promise<T>;
    return withTimeout(clock, timeoutMs, response.catch(() => undefined));
  }

  #server(id: string): MoveServer {
    const metadata = this.#deps.node.status().members.find((member) => member.id === id)?.metadata;
    return { node_id: id, hostname: metadata?.hostname ?? id, zone: metadata?.zone ?? "" };
  }
}

function describeMove({ phase, reason, from, to, progress }: Omit<MoveReport, "message">): string {
  if (progress) {
    const { step, done_bytes: done, total_bytes: total } = progress;
    const activity =
      { pulling: "Pulling the image on", copying: "Copying volumes to", verifying: "Verifying the copy on" }[step];
    return `${activity} ${to.hostname}: ${formatBytes(done)}${
      total > 0 ? ` of ${formatBytes(Math.max(done, total))}` : ""
    }`;
  }
  return {
    pending: `Waiting for ${from.hostname} to begin the move`,
    preparing: `Preparing ${to.hostname}`,
    stopping: "Stopping the space",
    copying: `Copying volumes to ${to.hostname}`,
    done: `Moved to ${to.hostname} in zone ${to.zone}`,
    failed: `The move to ${to.hostname} failed. ${reason}`,
    cancelled: "The move was cancelled",
  }[phase];
}
