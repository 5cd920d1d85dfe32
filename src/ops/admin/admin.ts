import { z } from "zod";
import { Invitation } from "../../cluster/links/mod.ts";
import type { Node, NodeStatus } from "../../cluster/node/mod.ts";
import { DrainInput, DrainReport, ServerReport } from "../../runtime/maintenance/mod.ts";
import { Inspection } from "./inspection.ts";
import { SecretCount } from "./secret_counts.ts";

/** Each live member's view of its peers, by member ID. */
export type PeerViews = Awaited<ReturnType<Node["peerViews"]>>;

const text = z.string(), number = z.number(), yesNo = z.boolean(), texts = z.array(text).readonly();
const fields = z.record(text, text);
const nothing = z.undefined();

function resultSchema<const Kind extends string, Logged extends z.ZodRawShape>(kind: Kind, logged: Logged) {
  return z.object({ kind: z.literal(kind), ...logged });
}

/** Nothing changed. `reason` is shown to the operator. */
const failed = resultSchema("failed", { reason: text });
/** Validation errors by field. */
const invalid = resultSchema("invalid", { fields });
const notFound = resultSchema("not_found", {});
/** Several members match the name equally well. */
const ambiguous = resultSchema("ambiguous", { nodeIds: texts });
const updatedUser = resultSchema("updated", { username: text });
const serverReport = z.discriminatedUnion("kind", [resultSchema("ok", { value: ServerReport }), failed]);
const drainReport = z.discriminatedUnion("kind", [resultSchema("ok", { value: DrainReport.nullable() }), failed]);
/** A key from `knot genkey`. */
const clusterKey = text.min(32);

/** Input and result schemas of the admin operations, online and offline. `withinMs` overrides the default timeout. */
export const CALLS = {
  /** Creates a user, running initial setup if needed. Grants the admin role if no active admin exists. */
  createUser: {
    /** Roles by name or id. */
    input: z.strictObject({ username: text, email: text, password: text, roles: texts.default([]) }),
    outcome: z.discriminatedUnion("kind", [
      /** `admin`: the user has the admin role; `setUp`: this was the first-run setup. */
      resultSchema("created", { userId: text, admin: yesNo, setUp: yesNo }),
      invalid,
      resultSchema("name_taken", { fields }),
      /** The server has no data and is still joining its cluster. */
      resultSchema("joining", {}),
      failed,
    ]),
  },
  /** Sets a user's password, by ID, username or email, and revokes their sessions. */
  setPassword: {
    input: z.strictObject({ user: text, password: text }),
    outcome: z.discriminatedUnion("kind", [updatedUser, notFound, invalid, failed]),
  },
  /** Clears a user's TOTP secret, by ID, username or email. */
  resetTotp: { input: text, outcome: z.discriminatedUnion("kind", [updatedUser, notFound, failed]) },
  /** Creates a single-use sign-in link for the user with this ID, username or email. */
  createSignInLink: {
    input: text,
    outcome: z.discriminatedUnion("kind", [resultSchema("created", { url: text }), failed]),
  },
  /** Lists cluster members, and the IDs of the cordoned ones. Validated loosely, because a newer server may add fields. */
  members: {
    input: nothing,
    outcome: z.custom<NodeStatus & { readonly cordoned?: readonly string[] }>((response) =>
      z.looseObject({ nodeId: text, clustered: yesNo, members: z.array(z.looseObject({})) }).safeParse(response).success
    ),
  },
  /** Tests the runtimes, disks, backups and snapshot storage of a running server. */
  inspect: {
    input: nothing,
    outcome: z.discriminatedUnion("kind", [resultSchema("ok", { value: Inspection }), failed]),
  },
  /** Collects peer views, omitting members that do not respond within a second. */
  peerViews: {
    input: nothing,
    outcome: z.custom<PeerViews>(Array.isArray).transform((views): PeerViews => new Map(views)),
  },
  /** Describes a server, named as for `forgetMember` but preferring a live one, and its spaces. */
  describeServer: { input: text, outcome: serverReport },
  /** Describes the server that `forgetMember` would remove, or for "" the one that `leaveCluster` would. */
  previewRemoval: { input: text, outcome: serverReport },
  /** Closes a server to new spaces, or opens it again. */
  setCordon: { input: z.strictObject({ server: text, isCordoned: yesNo }), outcome: serverReport },
  /** Cordons a server and starts moving its spaces away. */
  drain: { input: z.strictObject({ server: text, limits: DrainInput }), outcome: drainReport },
  /** Reports on a server's latest drain, after cancelling it if requested. */
  drainStatus: { input: z.strictObject({ server: text, cancel: yesNo }), outcome: drainReport },
  /** Permanently removes a dead member by ID, ID suffix (6+ digits), address, hostname or zone. */
  forgetMember: {
    input: text,
    outcome: z.discriminatedUnion("kind", [
      /** `spared` counts the live members with the same name. */
      resultSchema("forgotten", { nodeId: text, address: text, spared: number }),
      notFound,
      ambiguous,
      /** The member is alive and must leave or be stopped first. */
      resultSchema("alive", {}),
      failed,
    ]),
  },
  /** Removes a compromised member, even a live one, and rotates the cluster key and secret. */
  removeStolen: {
    input: z.strictObject({ member: text, key: clusterKey, endSessions: yesNo }),
    outcome: z.discriminatedUnion("kind", [
      /** `endedSessions` counts revoked sessions and API tokens, if requested. */
      resultSchema("removed", {
        nodeId: text,
        address: text,
        exposure: z.object({
          passwords: number,
          oneTimeCodes: number,
          servicePasswords: number,
          variables: texts,
          /** These are absent when the server runs knot 0.4. */
          gitSecrets: number.optional(),
          personalSecrets: number.optional(),
          snapshotPasswords: number.optional(),
        }),
        endedSessions: number.optional(),
        /** Members that have not confirmed the new key. Absent when the server runs knot 0.2. */
        stillTrusting: z.array(z.object({ nodeId: text, label: text, address: text, state: text })).optional(),
      }),
      notFound,
      ambiguous,
      failed,
    ]),
  },
  /** Permanently leaves the cluster and stops the server, after checking which peers are reachable. */
  leaveCluster: {
    input: nothing,
    outcome: z.discriminatedUnion("kind", [
      /** `reached` of the `others` known peers responded just before the departure. */
      resultSchema("leaving", { nodeId: text, reached: number, others: number }),
      failed,
    ]),
  },
  /** Rotates the cluster key. Members confirm it through their `clusterKeyId` metadata. */
  changeClusterKey: {
    input: clusterKey,
    outcome: z.discriminatedUnion("kind", [resultSchema("changed", { clusterKeyId: text }), failed]),
  },
  /** Returns the current cluster key. */
  clusterKey: { input: nothing, outcome: z.discriminatedUnion("kind", [resultSchema("key", { key: text }), failed]) },
  /** Issues an invitation with a lifetime in milliseconds. Its token is not stored, and cannot be shown again. */
  invite: {
    input: number.int().positive(),
    outcome: z.discriminatedUnion("kind", [resultSchema("created", { invitation: Invitation, token: text }), failed]),
  },
  /** Lists the invitations that this server has issued, oldest first. */
  listInvitations: {
    input: nothing,
    outcome: z.discriminatedUnion("kind", [resultSchema("listed", { invitations: z.array(Invitation) }), failed]),
  },
  /** Revokes an invitation by its ID. One that was used keeps the state `used`. */
  revokeInvitation: {
    input: text,
    outcome: z.discriminatedUnion("kind", [resultSchema("revoked", { invitation: Invitation }), failed]),
  },
  /** Re-encrypts some secrets and reports what remains. The caller repeats it until nothing does. */
  reseal: {
    /** `encrypt` is the key in the caller's configuration, or "". */
    input: z.strictObject({ encrypt: text, acceptLoss: yesNo }),
    withinMs: 600_000,
    outcome: z.discriminatedUnion("kind", [
      resultSchema("progress", { resealed: number, remaining: number, unreadable: number, waitingFor: texts }),
      failed,
    ]),
  },
  /** Verifies every database row, read-only. Takes about ten seconds per million rows. */
  checkDatabase: {
    input: nothing,
    withinMs: 600_000,
    outcome: z.discriminatedUnion("kind", [
      resultSchema("checked", {
        check: z.object({
          rows: number,
          counts: z.record(text, number),
          setAsideCount: number,
          problemCount: number,
          problems: z.array(z.object({ row: text, reason: text })).readonly(),
          /** Absent when the server runs knot 0.4. */
          secrets: z.array(SecretCount).optional(),
        }),
      }),
      failed,
    ]),
  },
} as const;

/** The name of an admin operation. */
export type CallName = keyof typeof CALLS;

/** The result of an admin operation. */
export type Outcome<Name extends CallName> = z.output<typeof CALLS[Name]["outcome"]>;

/** The result of verifying a database. */
export type StoreCheck = Extract<Outcome<"checkDatabase">, { kind: "checked" }>["check"];

type Input<Name extends CallName> = z.output<typeof CALLS[Name]["input"]>;

/** Admin operations on a server in this or another process. */
export type Admin = {
  readonly [Name in CallName]: (...input: Input<Name> extends undefined ? [] : [Input<Name>]) => Promise<Outcome<Name>>;
};

/** A failure to reach or administer a server. The message includes the cause and remedy. */
export class AdminError extends Error {
  override readonly name = "AdminError";
}
