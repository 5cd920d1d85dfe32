import { OPERATOR, type Principal } from "../accounts/mod.ts";
import { isGone, type MemberStatus } from "../node/mod.ts";
import type { Template } from "../resources/mod.ts";
import { authorize, type Space, type SpaceStatus, statusOf } from "../spaces/mod.ts";
import { serverName } from "./cluster_summary.ts";
import type { Site } from "./site.ts";

/** The server of a space, as seen from this one. */
export interface ServerView {
  readonly zone: string;

  readonly name: string;
  readonly isHere: boolean;
  /** `gone`: it was removed from the cluster. */
  readonly reach: "reached" | "lost" | "gone";
  /** From here, in ms. */
  readonly roundTripMs?: number;
  readonly lastContactMs?: number;
  /** Its own pages, "" where it does not say. */
  readonly url: string;
}

/** A space with what its pages tell of it. */
export interface SpaceView {
  readonly space: Space;
  /** Of its page: by name for one's own. */
  readonly path: string;
  readonly standing: SpaceStatus;
  readonly server: ServerView;
  /** Undefined where it was deleted. */
  readonly template: Template | undefined;
  /** Whose it is, where it is somebody else's; else "". */
  readonly owner: string;
  /** Of its image, while this server fetches it. */
  readonly progress: { readonly doneBytes: number; readonly totalBytes: number } | undefined;
  /** A new container would be another one. */
  readonly isOutdated: boolean;
  readonly hasTerminal: boolean;
  readonly hasLog: boolean;
}

/** The address `/spaces/create` is taken. */
const NO_NAME = "create";

/** Looks at spaces for one visitor. What many of them share is looked up once. */
export function spaceViewer(site: Site, principal: Principal): (space: Space) => SpaceView {
  const { node, spaces, resources: { templates, users } } = site;
  const status = node.status();
  const members = new Map(status.members.map((member) => [member.id, member]));
  const templateOf = remembered((id: string) => templates.get(OPERATOR, id));
  const usernameOf = remembered((id: string) => users.nameOf(id) ?? "deleted user");
  return (space) => {
    const isHere = space.node_id === status.nodeId;
    const server = serverOf(space, members.get(space.node_id), isHere);
    const standing = statusOf(space, server.reach === "reached");
    const isOwn = space.user_id === principal.userId;
    const template = templateOf(space.template_id);
    return {
      space,
      path: `/spaces/${isOwn && !space.in_conflict && space.name !== NO_NAME ? space.name : space.space_id}`,
      standing,
      server,
      template,
      owner: isOwn ? "" : usernameOf(space.user_id),
      progress: isHere && standing === "starting" ? spaces.reconciler.pullProgress(space.space_id) : undefined,
      isOutdated: standing === "running" && template !== undefined && spaces.service.isOutdated(space),
      hasTerminal: server.reach === "reached" && authorize(node, principal, space, "terminal").kind === "allowed",
      hasLog: authorize(node, principal, space, "logs").kind === "allowed",
    };
  };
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
    url: webAddress(member?.metadata?.apiEndpoint ?? ""),
  };
}

/** What a server says of where its pages are; "" for what is no web address: that becomes no link. */
export function webAddress(text: string): string {
  const url = URL.parse(text);
  return url !== null && /^https?:$/.test(url.protocol) ? url.origin : "";
}

function remembered<T>(find: (id: string) => T): (id: string) => T {
  const known = new Map<string, T>();
  return (id) => {
    if (!known.has(id)) known.set(id, find(id));
    return known.get(id)!;
  };
}
