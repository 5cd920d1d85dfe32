/** Reaches the unused volumes of all servers over links, so that one page can list and manage them. */

import { z } from "zod";
import { type Clock, printable, withTimeout } from "../../base/mod.ts";
import { closeStream, StreamError, toReadableStream, writeAll } from "../../channels/mod.ts";
import type { Links } from "../../cluster/links/mod.ts";
import { isGone, type MemberStatus, type Node } from "../../cluster/node/mod.ts";
import { isActive, isPrincipalStale, type Principal, principalOf, type Rejection } from "../../model/accounts/mod.ts";
import type { SpaceService } from "../../model/spaces/mod.ts";
import type { UnusedVolume, UnusedVolumes, VolumeDownload } from "./unused.ts";

const LIST_SERVICE = "volumes.list", CHANGE_SERVICE = "volumes.change", DOWNLOAD_SERVICE = "volumes.download";
/** How long a server may measure its volumes, and how long its whole list may take. */
const SIZES_TIMEOUT_MS = 2_000, LIST_TIMEOUT_MS = 5_000;
const CHANGE_TIMEOUT_MS = 60_000;
/** Keeps one server's list within the size limit of a response. */
const VOLUMES_MAX = 1_000;

/** `name` is that of a volume, or the ID of a deleted space. A list without it has all volumes. */
const Request = z.object({ userId: z.string(), name: z.string().optional() });
const ChangeRequest = Request.required().extend({ action: z.enum(["delete", "undelete"]) });
type Change = Omit<z.output<typeof ChangeRequest>, "userId">;

/** The first volumes of one server, and the number of all. */
interface VolumeList {
  readonly volumes: readonly UnusedVolume[];
  readonly count: number;
}

/** What one server contributes to the list. `problem` says why it contributes nothing. */
export interface ServerVolumes extends VolumeList {
  /** Undefined for this server. */
  readonly member: MemberStatus | undefined;
  readonly problem?: string;
}

interface ClusterVolumesDeps {
  readonly node: Node;
  readonly links: Pick<Links, "open" | "serve" | "call" | "serveCall">;
  readonly local: UnusedVolumes;
  readonly service: Pick<SpaceService, "undelete">;
  readonly clock: Clock;
}

/**
 * The unused volumes of the cluster, for signed-in users. A request to another server names only the user: that server
 * checks the user's permissions itself, and writes the audit entry. `serverId` is "" for this server.
 */
export class ClusterVolumes {
  readonly #deps: ClusterVolumesDeps;

  constructor(deps: ClusterVolumesDeps) {
    this.#deps = deps;
    const { links, local } = deps;
    links.serveCall(LIST_SERVICE, Request, ({ userId, name }) => this.#listLocal(this.#principalOf(userId), name));
    links.serveCall(CHANGE_SERVICE, ChangeRequest, (it) => this.#changeLocal(this.#principalOf(it.userId), it));
    links.serve(DOWNLOAD_SERVICE, Request.required(), async (incoming) => {
      const { userId, name } = incoming.request, closed = new AbortController();
      void incoming.closed.then(() => closed.abort());
      const outcome = await local.download(this.#principalOf(userId), name, closed.signal);
      if (outcome.kind !== "download") return await closeStream(incoming.accept(outcome));
      await writeAll(incoming.accept({ kind: "download" }), outcome.body);
    });
  }

  /** Lists the volumes of this server, then those of each other member. */
  list(principal: Principal): Promise<ServerVolumes[]> {
    const others = this.#deps.node.status().members.filter(({ self, state }) => !self && state !== "left");
    return Promise.all(["", ...others.map(({ id }) => id)].map((serverId) => this.listOn(principal, serverId)));
  }

  /** Lists the volumes of one server, or only the one with a name. Never rejects. */
  async listOn(principal: Principal, serverId: string, name?: string): Promise<ServerVolumes> {
    const member = this.#member(serverId);
    try {
      const request = serverId === ""
        ? this.#listLocal(principal, name)
        : this.#call<VolumeList>(serverId, LIST_SERVICE, { userId: principal.userId, name });
      return { member, ...await this.#within(LIST_TIMEOUT_MS, request) };
    } catch (error) {
      return { member, volumes: [], count: 0, problem: describeFailure(error, member) };
    }
  }

  /** Deletes a volume, or undeletes a space from its volumes. */
  async change(principal: Principal, serverId: string, change: Change): Promise<{ kind: "done" } | Rejection> {
    if (serverId === "") return await this.#changeLocal(principal, change);
    const request = this.#call<{ kind: "done" } | Rejection>(serverId, CHANGE_SERVICE, {
      ...change,
      userId: principal.userId,
    });
    return await this.#within(CHANGE_TIMEOUT_MS, request).catch((error) => this.#unavailable(serverId, error));
  }

  /** Archives a volume, as {@link UnusedVolumes.download} does. */
  async download(
    principal: Principal,
    serverId: string,
    { name, signal }: { name: string; signal: AbortSignal },
  ): Promise<VolumeDownload | Rejection> {
    const { links, local } = this.#deps, { userId } = principal;
    if (serverId === "") return await local.download(principal, name, signal);
    try {
      const { id } = this.#liveMember(serverId);
      const { stream, response } = await links.open(id, DOWNLOAD_SERVICE, { userId, name }, { signal });
      const outcome = response as { kind: "download" } | Rejection;
      if (outcome.kind === "download") return { kind: "download", body: toReadableStream(stream) };
      await closeStream(stream);
      return outcome;
    } catch (error) {
      return this.#unavailable(serverId, error);
    }
  }

  async #listLocal(principal: Principal, name: string | undefined): Promise<VolumeList> {
    const { local } = this.#deps;
    const volumes = name === undefined
      ? await local.list(principal, { sizesMsMax: SIZES_TIMEOUT_MS })
      : [await local.find(principal, name) ?? []].flat();
    return { volumes: volumes.slice(0, VOLUMES_MAX), count: volumes.length };
  }

  async #changeLocal(principal: Principal, { action, name }: Change): Promise<{ kind: "done" } | Rejection> {
    const { local, service } = this.#deps;
    const outcome = await (action === "delete" ? local.remove(principal, name) : service.undelete(principal, name));
    return outcome.kind === "removed" || outcome.kind === "created" ? { kind: "done" } : outcome;
  }

  #principalOf(userId: string): Principal {
    const { node } = this.#deps, user = node.get("user", userId);
    const principal = user && isActive(user) ? principalOf(node, user, { kind: "session", id: "" }) : undefined;
    if (principal && !isPrincipalStale(node, principal)) return principal;
    throw new StreamError("rejected", "The server cannot confirm your permissions");
  }

  #member(serverId: string): MemberStatus | undefined {
    return this.#deps.node.status().members.find(({ id }) => id === serverId);
  }

  #liveMember(serverId: string): MemberStatus {
    const member = this.#member(serverId);
    if (member === undefined || isGone(member)) throw new Error("The server is unreachable");
    return member;
  }

  async #call<Response>(serverId: string, service: string, request: unknown): Promise<Response> {
    return await this.#deps.links.call(this.#liveMember(serverId).id, service, request) as Response;
  }

  async #within<T>(timeoutMs: number, request: Promise<T>): Promise<T> {
    const response = await withTimeout(this.#deps.clock, timeoutMs, request);
    if (response === undefined) throw new Error(`The server did not respond within ${timeoutMs / 1_000} s`);
    return response;
  }

  #unavailable(serverId: string, error: unknown): Rejection {
    return { kind: "wrong_state", code: "server_unreachable", reason: describeFailure(error, this.#member(serverId)) };
  }
}

function describeFailure(error: unknown, member: MemberStatus | undefined): string {
  const { code, message } = StreamError.from(error);
  return code === "unsupported" || code === "outdated"
    ? `The server runs knot ${member?.metadata?.version}, which lists its volumes only on its own page and in the CLI`
    : printable(message);
}
