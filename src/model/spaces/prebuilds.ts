/** The replicated side of prebuilds: build requests, the creation of a build's space, and each host's state. */
import {
  auditEventOf,
  type CreateOutcome,
  isActive,
  OPERATOR,
  Permission,
  type Principal,
  updated,
  type UpdateOutcome,
} from "../accounts/mod.ts";
import { isGone, type MemberStatus, mixedVersionError, type Node, type Value } from "../../cluster/node/mod.ts";
import { isPrebuildRecord, type PrebuildEntry, prebuildTarget, type Template } from "../resources/mod.ts";
import { zoneAllowed } from "../templates/mod.ts";
import { invalid } from "./admission.ts";
import { newRequestId } from "./change.ts";
import { type CreateDeps, createSpace } from "./create.ts";
import { canHost, schedulerFor } from "./placement.ts";
import type { PrebuildState } from "./prebuild_state.ts";
import { fitsComputeQuota, quotaOf } from "./quota.ts";
import { whyClosed } from "./server_record.ts";
import { NEVER_STARTED, type Space, spaceOf } from "./space.ts";
import { shortHash } from "./spec_hash.ts";

/** A space that is a prebuild. */
export type Prebuild = Space & { readonly prebuild: PrebuildState };

/** The state of one entry of a template's `prebuilds` on one host. */
export interface HostPrebuild {
  readonly entry: PrebuildEntry;
  /** The position of `entry` in the template, from 1. */
  readonly position: number;
  readonly node_id: string;
  readonly hostname: string;
  readonly zone: string;
  /** The build that new spaces get. Its `prebuild` has the time, commit and size. */
  readonly ready: Prebuild | undefined;
  /** The build in progress. */
  readonly building: Prebuild | undefined;
  /** The latest build, if it failed. Its setup output has the cause. */
  readonly failed: Prebuild | undefined;
  /** Why the latest build failed, or why the host cannot build; otherwise "". */
  readonly error: string;
  /** A build was requested, and the host has not begun it. */
  readonly is_requested: boolean;
}

/** Lists the prebuilds of all hosts, oldest first. */
export function listPrebuilds(node: Pick<Node, "list" | "inConflict">): Prebuild[] {
  return node.list("space").filter(isPrebuildRecord).map((record) => spaceOf(node, record))
    .filter((space): space is Prebuild => space.prebuild !== undefined)
    .sort((a, b) => a.created_at_ms - b.created_at_ms);
}

/** Identifies an entry of a template, which a space matches if its own URL and custom fields give the same key. */
export function prebuildKey(templateId: string, target: Pick<PrebuildEntry, "repo" | "custom_fields">): string {
  return shortHash([templateId, prebuildTarget(target)]);
}

/** Hashes the replicated settings that determine the files of a build. A build with another hash is never used. */
export function prebuildSourceHash(template: Template, { branch, user_id }: PrebuildEntry): string {
  return shortHash([template.platform, template.job, template.volumes, template.on_create_script, branch, user_id]);
}

/** Lists the entries of a template that a server keeps prebuilds of. Schedulers have none. */
export function entriesOnHost(node: Node, template: Template, { id, metadata }: MemberStatus): PrebuildEntry[] {
  if (template.prebuilds.length === 0 || !template.active) return [];
  if (!canHost(node, id, template) || schedulerFor(node, id, template.platform)) return [];
  return template.prebuilds.filter(({ zones }) => zoneAllowed(zones, metadata?.zone ?? ""));
}

/**
 * Requests and reports builds. Works on any server.
 *
 * Requests and errors are kept in `cluster` records named after their template or host. A request in the template's own
 * record would add a version to its history with every push to the repository.
 */
export class PrebuildService {
  readonly #deps: CreateDeps;

  constructor(deps: CreateDeps) {
    this.#deps = deps;
  }

  /** Lists the state of each of a template's entries on each live host. The caller authorizes the request. */
  states(templateId: string): HostPrebuild[] {
    const { node, resources } = this.#deps, template = resources.templates.get(OPERATOR, templateId);
    if (template === undefined || template.prebuilds.length === 0) return [];
    const all = listPrebuilds(node), request = this.latestRequest(template.id);
    return node.status().members.filter((member) => !isGone(member)).flatMap((member) =>
      entriesOnHost(node, template, member).map((entry): HostPrebuild => {
        const key = prebuildKey(template.id, entry), source = prebuildSourceHash(template, entry);
        const builds = all.filter(({ node_id, prebuild }) => node_id === member.id && prebuild.key === key);
        const latest = builds.at(-1), failed = latest?.prebuild.phase === "failed" ? latest : undefined;
        const obstacle = mixedVersionError({ members: [member] }, "prebuilds", "Building") ?? whyClosed(node, member);
        const builder = node.get("user", entry.user_id), isBuilderActive = builder !== undefined && isActive(builder);
        return {
          entry,
          position: template.prebuilds.indexOf(entry) + 1,
          node_id: member.id,
          hostname: member.metadata?.hostname ?? "",
          zone: member.metadata?.zone ?? "",
          ready: builds.findLast(({ prebuild }) =>
            isBuilderActive && prebuild.phase === "ready" && prebuild.source_hash === source
          ),
          building: builds.find(({ prebuild }) => prebuild.phase === "building" || prebuild.phase === "sealed"),
          failed,
          error: obstacle ?? this.errorsOf(member.id)[key] ?? failed?.prebuild.error ?? "",
          is_requested: request !== "" && latest?.prebuild.request !== request,
        };
      })
    );
  }

  /** Asks every host to build a template's prebuilds again. Requests during a build lead to one further build. */
  async request(principal: Principal, idOrName: string): Promise<UpdateOutcome> {
    const { resources, entropy, audit } = this.#deps;
    if (!principal.can(Permission.ManageTemplates)) {
      return { kind: "forbidden", reason: "Requesting a prebuild requires the Manage Templates permission" };
    }
    const template = resources.templates.get(OPERATOR, idOrName);
    if (template === undefined) return { kind: "not_found" };
    const { id, name, active, prebuilds } = template;
    if (prebuilds.length === 0 || !active) {
      const cause = active ? 'has no prebuilds. Add a repository to its "prebuilds"' : "is not active. Activate it";
      return { kind: "wrong_state", code: "feature_disabled", reason: `Template "${name}" ${cause} first` };
    }
    const outcome = await this.#write(id, { prebuild_request: newRequestId(entropy) });
    if (outcome.kind === "updated") {
      const details = `Requested the prebuilds of template ${name}`;
      audit.record(auditEventOf(principal, { event: "Template Prebuild", details, properties: { id } }));
    }
    return outcome;
  }

  /** Returns the ID of a template's latest build request, or "". */
  latestRequest(templateId: string): string {
    return String(this.#read(templateId).prebuild_request ?? "");
  }

  /** Returns why a host could not begin builds, by {@link prebuildKey}. Such an attempt has no space to hold its error. */
  errorsOf(nodeId: string): Readonly<Record<string, string>> {
    return Object(this.#read(nodeId).prebuild_errors ?? {});
  }

  /** Replaces this server's {@link errorsOf}. */
  reportErrors(errors: Readonly<Record<string, string>>): Promise<UpdateOutcome> {
    return this.#write(this.#deps.node.status().nodeId, { prebuild_errors: errors });
  }

  /** Creates and starts the space of a build on this server, within the builder's groups and quota. */
  async create(template: Template, entry: PrebuildEntry, { failures }: { failures: number }): Promise<CreateOutcome> {
    const { node, entropy } = this.#deps, { repo, branch, user_id, custom_fields } = entry;
    const builder = node.get("user", user_id);
    if (builder === undefined || !isActive(builder)) return invalid("user_id", "is not an active user");
    if (!fitsComputeQuota(quotaOf(this.#deps, user_id), template.compute_units)) {
      return invalid("user_id", `needs ${template.compute_units} free compute units`, "quota_exceeded");
    }
    const request = newRequestId(entropy), node_id = node.status().nodeId;
    const prebuild = {
      user_id,
      node_id,
      key: prebuildKey(template.id, entry),
      source_hash: prebuildSourceHash(template, entry),
      inputs_hash: "",
      request: this.latestRequest(template.id),
      phase: "building",
      error: "",
      failures,
      ended_ms: 0,
      commit: "",
      remotes: [],
      bytes: 0,
    } satisfies PrebuildState;
    const input = {
      name: `prebuild-${request.slice(0, 8)}`,
      description: `A prebuild of template ${template.name}, which its host manages`,
      template_id: template.id,
      selected_node_id: node_id,
      user_id,
      repo,
      branch,
      custom_fields,
    };
    const fields = { prebuild, wanted: { ...NEVER_STARTED, run: true, request } };
    return await createSpace(this.#deps, OPERATOR, { input, extra: { fields, writes: [] } });
  }

  #read(ownerId: string): Readonly<Record<string, Value>> {
    return this.#deps.node.get("cluster", `prebuilds-${ownerId}`)?.fields ?? {};
  }

  async #write(ownerId: string, fields: Record<string, Value>): Promise<UpdateOutcome> {
    const { node } = this.#deps, id = `prebuilds-${ownerId}`;
    return updated(
      await node.write([{ op: node.get("cluster", id) ? "update" : "create", kind: "cluster", id, fields }]),
    );
  }
}
