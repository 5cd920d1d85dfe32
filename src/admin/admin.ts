import { z } from "zod";
import type { Node, NodeStatus } from "../node/mod.ts";

/** What each live member thinks of the others, by its id. */
export type PeerViews = Awaited<ReturnType<Node["peerViews"]>>;

const text = z.string(), number = z.number(), yesNo = z.boolean(), texts = z.array(text).readonly();
const fields = z.record(text, text);
const nothing = z.undefined();

function ending<const Kind extends string, Told extends z.ZodRawShape>(kind: Kind, told: Told) {
  return z.object({ kind: z.literal(kind), ...told });
}

/** Nothing changed; `reason` is a sentence for the operator. */
const failed = ending("failed", { reason: text });
/** What breaks a rule, by field. */
const invalid = ending("invalid", { fields });
const notFound = ending("not_found", {});
/** Several have the name, and either all or none of them are gone. */
const ambiguous = ending("ambiguous", { nodeIds: texts });
const updatedUser = ending("updated", { username: text });
/** A key as `knot genkey` makes it. */
const clusterKey = text.min(32);

/**
 * What the command line may do to a server, over the socket of a running one and on a store opened by itself: what is given, and how it ends.
 * `withinMs`: longer than other calls take.
 */
export const CALLS = {
  /**
   * Makes a user; on a server without data by way of the first-run setup. Where no active admin exists, because a partition removed
   * the last one or this is the first user, the user gets the admin role.
   */
  createUser: {
    /** Roles by name or id. */
    input: z.strictObject({ username: text, email: text, password: text, roles: texts.default([]) }),
    outcome: z.discriminatedUnion("kind", [
      /** `admin`: the user has the admin role; `setUp`: this was the first-run setup. */
      ending("created", { userId: text, admin: yesNo, setUp: yesNo }),
      invalid,
      ending("name_taken", { fields }),
      /** The server is empty and still looks for its cluster: users come from there. */
      ending("joining", {}),
      failed,
    ]),
  },
  /** Sets the password of the user with this id, username or email, and thereby ends their sessions. */
  setPassword: {
    input: z.strictObject({ user: text, password: text }),
    outcome: z.discriminatedUnion("kind", [updatedUser, notFound, invalid, failed]),
  },
  /** Takes the one-time-code secret of the user with this id, username or email away: the next sign-in enrols anew. */
  resetTotp: { input: text, outcome: z.discriminatedUnion("kind", [updatedUser, notFound, failed]) },
  /** Creates a single-use sign-in link for the user with this ID, username or email. */
  createSignInLink: { input: text, outcome: z.discriminatedUnion("kind", [ending("created", { url: text }), failed]) },
  /** The cluster as this server sees it. Looked at from far: it is only shown, and a newer server may say more. */
  members: {
    input: nothing,
    outcome: z.custom<NodeStatus>((answer) =>
      z.looseObject({ nodeId: text, clustered: yesNo, members: z.array(z.looseObject({})) }).safeParse(answer).success
    ),
  },
  /** Takes up to a second; who does not answer in time is missing. */
  peerViews: {
    input: nothing,
    outcome: z.custom<PeerViews>(Array.isArray).transform((views): PeerViews => new Map(views)),
  },
  /** Removes a member that is gone, by id or its end (6 digits or more), address, hostname or zone, everywhere and for ever. */
  forgetMember: {
    input: text,
    outcome: z.discriminatedUnion("kind", [
      /** `spared`: so many others have that name as well, and are not gone. */
      ending("forgotten", { nodeId: text, address: text, spared: number }),
      notFound,
      ambiguous,
      /** It answers: it must leave by itself, or be stopped. */
      ending("alive", {}),
      failed,
    ]),
  },
  /** Removes a member that somebody else has now, alive or not, and changes the cluster key to `key` and the cluster's secret. */
  removeStolen: {
    input: z.strictObject({ member: text, key: clusterKey, endSessions: yesNo }),
    outcome: z.discriminatedUnion("kind", [
      /** `exposure`: what its disk tells; `endedSessions`: sessions and API tokens, where that was asked for. */
      ending("removed", {
        nodeId: text,
        address: text,
        exposure: z.object({ passwords: number, oneTimeCodes: number, servicePasswords: number, variables: texts }),
        endedSessions: number.optional(),
        /** Members that have not confirmed the new key. Absent when the server runs knot 0.2. */
        stillTrusting: z.array(z.object({ nodeId: text, label: text, address: text, state: text })).optional(),
      }),
      notFound,
      ambiguous,
      failed,
    ]),
  },
  /** Takes this server out of its cluster for good, and stops it; before that takes up to a second to see who will hear of it. */
  leaveCluster: {
    input: nothing,
    outcome: z.discriminatedUnion("kind", [
      /** `reached` of the `others` that the server remembers answered it just before, and will have heard. */
      ending("leaving", { nodeId: text, reached: number, others: number }),
      failed,
    ]),
  },
  /** Gives the cluster another key, on every server. Members tell by the metadata `clusterKeyId` that they have it, too. */
  changeClusterKey: {
    input: clusterKey,
    outcome: z.discriminatedUnion("kind", [ending("changed", { clusterKeyId: text }), failed]),
  },
  /** The key that lets new servers in. */
  clusterKey: { input: nothing, outcome: z.discriminatedUnion("kind", [ending("key", { key: text }), failed]) },
  /** Reads every row of the database and says what is wrong with it; changes nothing. A million rows take some ten seconds. */
  checkDatabase: {
    input: nothing,
    withinMs: 600_000,
    outcome: z.discriminatedUnion("kind", [
      ending("checked", {
        check: z.object({
          rows: number,
          counts: z.record(text, number),
          setAsideCount: number,
          problemCount: number,
          problems: z.array(z.object({ row: text, reason: text })).readonly(),
        }),
      }),
      failed,
    ]),
  },
} as const;

/** Names one of {@link CALLS}. */
export type CallName = keyof typeof CALLS;

/** How a call ends. */
export type Outcome<Name extends CallName> = z.output<typeof CALLS[Name]["outcome"]>;

type Input<Name extends CallName> = z.output<typeof CALLS[Name]["input"]>;

/** Administration of a server, here or in another process. */
export type Admin = {
  readonly [Name in CallName]: (...input: Input<Name> extends undefined ? [] : [Input<Name>]) => Promise<Outcome<Name>>;
};

/** A server that cannot be administered; the message names the server, the cause and the way out. */
export class AdminError extends Error {
  override readonly name = "AdminError";
}
