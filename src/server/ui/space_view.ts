import type { Context } from "hono";
import { OPERATOR, type Principal } from "../../model/accounts/mod.ts";
import { isGone, type MemberStatus } from "../../cluster/node/mod.ts";
import type { Template } from "../../model/resources/mod.ts";
import {
  type Access,
  authorize,
  conflictOf,
  type DerivedStatus,
  fullDiskWarning,
  isUpdating,
  qualifiedName,
  type Space,
  type SpaceAction,
  type SpaceStatus,
  statusOf,
  statusReader,
} from "../../model/spaces/mod.ts";
import { serverName } from "./cluster_summary.ts";
import type { SignedIn, Site } from "./site.ts";
import type { SnapshotSummary } from "../../runtime/snapshots/mod.ts";

/** The host of a space, as seen from this server. */
export interface ServerView {
  readonly zone: string;
  readonly name: string;
  readonly isHere: boolean;
  /** `gone`: it was removed from the cluster. */
  readonly reach: "reached" | "lost" | "gone";
  readonly roundTripMs?: number;
  readonly lastContactMs?: number;
  /** Names its disk if that is full; otherwise "". */
  readonly warning: string;
  /** The origin of its web UI, or "". */
  readonly url: string;
}

/** A space with what its pages show to one user. */
export interface SpaceView {
  readonly space: Space;
  /** The path of its page, which uses the name for the user's own spaces. */
  readonly path: string;
  /** Its name in commands: `NAME`, or `OWNER--NAME` for another user's space. */
  readonly handle: string;
  /** The state of its container, which decides what can be done with it. */
  readonly status: SpaceStatus;
  /** The status to show. */
  readonly derived: DerivedStatus;
  readonly server: ServerView;
  /** Undefined if it was deleted. */
  readonly template: Template | undefined;
  /** The owner's username, or "" for the user's own space. */
  readonly owner: string;
  /** Progress of the image pull, if one is running. */
  readonly progress: { readonly doneBytes: number; readonly totalBytes: number } | undefined;
  /** An update is available. */
  readonly isOutdated: boolean;
  /** The template rejects a start until the space is updated. */
  readonly isUpdateRequired: boolean;
  readonly snapshots: SnapshotSummary;
  /** Returns why an operation in progress excludes an access, if it does. */
  readonly conflictWith: (access: Access) => string | undefined;
  /** Checks whether the user may perform an action. */
  readonly can: (action: SpaceAction) => boolean;
}

/** What the components of a space's page render from. */
export interface SpaceProps {
  readonly site: Site;
  readonly principal: Principal;
  readonly view: SpaceView;
}

/** `/spaces/create` is the form, so a space of this name is addressed by ID. */
const RESERVED_NAME = "create";

/** Returns a function that builds one user's views of spaces, caching the lookups that they share. */
export function spaceViewer(site: Site, principal: Principal): (space: Space) => SpaceView {
  const { node, spaces, probes, resources: { templates, users } } = site;
  const { nodeId, members } = node.status(), derive = statusReader(node);
  const memberOf = memoize((id) => members.find((member) => member.id === id));
  const templateOf = memoize((id) => templates.get(OPERATOR, id));
  const usernameOf = memoize((id) => users.nameOf(id) ?? "deleted user");
  return (space) => {
    const server = serverOf(space, memberOf(space.node_id), space.node_id === nodeId);
    const status = statusOf(space, server.reach === "reached");
    const isOwn = space.user_id === principal.userId;
    const template = templateOf(space.template_id);
    return {
      space,
      path: `/spaces/${isOwn && !space.in_conflict && space.name !== RESERVED_NAME ? space.name : space.space_id}`,
      handle: isOwn ? space.name : qualifiedName(node, space),
      status,
      derived: derive(space),
      server,
      template,
      owner: isOwn ? "" : usernameOf(space.user_id),
      get progress() {
        if (status !== "starting") return undefined;
        if (server.isHere) return spaces.reconciler.pullProgress(space.space_id);
        return probes.pullProgress.latest(principal, space).value;
      },
      isOutdated: template !== undefined && spaces.service.isOutdated(space) && !isUpdating(space),
      isUpdateRequired: spaces.service.isUpdateRequired(space),
      snapshots: spaces.snapshots.status.summary(space),
      conflictWith: (access) => conflictOf(node, space, access)?.reason,
      can: (action) => authorize(node, principal, space, action).kind === "allowed",
    };
  };
}

/** Checks whether a space is running on a reachable host, and no operation keeps shells out. */
export function isConnectable({ status, server, conflictWith }: SpaceView): boolean {
  return status === "running" && server.reach === "reached" && !conflictWith("shell");
}

/** Checks whether the user can fork a space from its current files. */
export function isForkable({ space, server, conflictWith, can }: SpaceView): boolean {
  return can("manage") && !space.prebuild && space.state?.has_started === true && server.reach === "reached" &&
    !conflictWith("snapshot");
}

function serverOf({ zone }: Space, member: MemberStatus | undefined, isHere: boolean): ServerView {
  const isLive = isHere || (member !== undefined && !isGone(member));
  return {
    zone,
    name: member === undefined ? "its server" : serverName(member),
    isHere,
    reach: isLive ? "reached" : member === undefined || member.state === "left" ? "gone" : "lost",
    roundTripMs: member?.roundTripMs,
    lastContactMs: member?.lastContactMs,
    warning: fullDiskWarning(member),
    url: webAddress(member?.metadata?.apiEndpoint ?? ""),
  };
}

/** Returns the origin of a URL that a server announced, or "" if it is not safe to link to. */
export function webAddress(text: string): string {
  const url = URL.parse(text);
  return url !== null && /^https?:$/.test(url.protocol) ? url.origin : "";
}

function memoize<T>(find: (id: string) => T): (id: string) => T {
  const known = new Map<string, T>();
  return (id) => {
    if (!known.has(id)) known.set(id, find(id));
    return known.get(id)!;
  };
}

/** A handler of a page or form that belongs to one space. */
export type SpaceHandler = (c: Context<SignedIn>, site: Site, view: SpaceView) => Response | Promise<Response>;
