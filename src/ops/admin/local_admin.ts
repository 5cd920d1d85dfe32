import {
  type Accounts,
  activeAdmins,
  type CreateOutcome,
  exposureOf,
  OPERATOR,
  rejectOnSecretError,
  revokeAllCredentials,
  type SetupOutcome,
  type UpdateOutcome,
} from "../../model/accounts/mod.ts";
import { systemClock } from "../../base/mod.ts";
import type { Invitations } from "../../cluster/links/mod.ts";
import {
  type ForgetOutcome,
  isGone,
  membersNamed,
  type MemberStatus,
  type Node,
  type WriteOutcome,
} from "../../cluster/node/mod.ts";
import { ADMIN_ROLE_ID } from "../../cluster/records/mod.ts";
import type { Resources } from "../../model/resources/mod.ts";
import { cordonedServers, rememberHostname } from "../../model/spaces/mod.ts";
import type { Admin, Outcome, StoreCheck } from "./admin.ts";
import { invitationAdmin } from "./invitations.ts";
import type { Inspection } from "./inspection.ts";
import { membersOnOldKey } from "./key_rollout.ts";
import { maintenanceAdmin } from "./maintenance.ts";
import type { MaintenanceService } from "../../runtime/maintenance/mod.ts";

type Failed = Extract<Outcome<"clusterKey">, { kind: "failed" }>;
type NewUser = Parameters<Admin["createUser"]>[0];

/** Dependencies of {@link localAdmin}. */
export interface LocalAdminDeps {
  readonly node: Node;
  readonly accounts: Accounts;
  readonly resources: Pick<Resources, "users" | "roles">;
  /** Verifies the whole database. Throws if it cannot be read. */
  readonly check: () => Promise<StoreCheck>;
  /** Absent when offline. */
  readonly inspect?: () => Promise<Inspection>;
  /** Absent when offline or when cluster mode is disabled. */
  readonly cluster?: ClusterControls;
  /** Absent when offline or when cluster mode is disabled. */
  readonly invitations?: Invitations;
  /** Absent when offline. */
  readonly maintenance?: MaintenanceService;
}

/** Operator controls for a running cluster. */
export interface ClusterControls {
  /** Returns the current cluster key. @throws {SecretError} */
  key(): string;
  /** Rotates the cluster key and, with `isCompromised`, the cluster secret. */
  changeKey(key: string, options?: { isCompromised?: boolean }): Promise<WriteOutcome>;
  /** Removes a member. `isStolen` allows removing a live one. */
  forget(nodeId: string, options?: { isStolen?: boolean }): ForgetOutcome;
  /** Starts leaving the cluster and shutting down. Returns immediately. */
  leave(): void;
}

const NO_CLUSTER: Failed = {
  kind: "failed",
  reason: "This server is not in cluster mode: server.cluster.advertise_addr is not set",
};

/** The operator's identity for rate limits and logs. */
const OPERATOR_CALLER = { ip: "", userAgent: "knot admin" };

/** Implements {@link Admin} for the server in this process. */
export function localAdmin(
  { node, accounts, resources, check, inspect, cluster, invitations, maintenance }: LocalAdminDeps,
): Admin {
  const servers = maintenanceAdmin(maintenance);
  const { setup, resealer } = accounts;
  const { users, roles } = resources;
  const note = (event: string, details: string, properties: Record<string, string>) =>
    accounts.audit.record({
      actor: OPERATOR.username,
      actorType: "System",
      event,
      details,
      properties: { ...properties, via: "console" },
    });
  async function createUser(user: NewUser): Promise<Outcome<"createUser">> {
    const roleId = (name: string) => name === ADMIN_ROLE_ID ? name : roles.idOf(name);
    const unknown = user.roles.find((name) => roleId(name) === undefined);
    if (unknown !== undefined) return { kind: "invalid", fields: { roles: `has the unknown role "${unknown}"` } };
    if (node.status().readiness.kind !== "ready") {
      const outcome = await setUp(user);
      if (outcome !== "already_set_up") return outcome;
    }
    const ids = [...new Set(user.roles.map((name) => roleId(name)!))];
    if (activeAdmins(node, accounts.members).length === 0 && !ids.includes(ADMIN_ROLE_ID)) ids.push(ADMIN_ROLE_ID);
    const outcome = await users.create(OPERATOR, { ...user, roles: ids });
    return createdOutcome(outcome, { admin: ids.includes(ADMIN_ROLE_ID) });
  }
  async function setUp(user: NewUser): Promise<Outcome<"createUser"> | "already_set_up"> {
    const { username, email, password } = user;
    return setUpOutcome(await setup.setUp({ token: setup.token, username, email, password }, OPERATOR_CALLER));
  }
  return {
    ...servers,
    ...invitationAdmin({ node, invitations, note }),
    previewRemoval(name) {
      const found = name === "" ? [node.status().nodeId] : findMember(node, name).found.map(({ id }) => id);
      if (cluster === undefined || found.length !== 1) return Promise.resolve(failed("No single server has this name"));
      return servers.describeServer(found[0]);
    },
    createUser,
    async setPassword({ user, password }): Promise<Outcome<"setPassword">> {
      const found = users.get(OPERATOR, user);
      if (!found) return { kind: "not_found" };
      // An update would treat an empty password as "unchanged".
      if (password === "") return { kind: "invalid", fields: { password: "must not be empty" } };
      return updatedOutcome(await users.update(OPERATOR, found.id, { password }), found.username);
    },
    async resetTotp(user): Promise<Outcome<"resetTotp">> {
      const found = users.get(OPERATOR, user);
      if (!found) return { kind: "not_found" };
      const outcome = updatedOutcome(await accounts.access.resetTotp(OPERATOR, found.id), found.username);
      return outcome.kind === "invalid" ? failed("Cannot update the user") : outcome;
    },
    createSignInLink(name) {
      const user = users.get(OPERATOR, name);
      if (!user?.active) return Promise.resolve(failed("no active user has this email or username"));
      note("Sign-in Link", `Created a sign-in link for ${user.username}`, { id: user.id });
      return Promise.resolve({ kind: "created", url: accounts.signInLinks.create(user.id) });
    },
    members: () => Promise.resolve({ ...node.status(), cordoned: cordonedServers(node) }),
    peerViews: () => node.peerViews(),
    inspect: async () => inspect ? { kind: "ok", value: await inspect() } : failed("The server is not running"),
    async forgetMember(name) {
      if (cluster === undefined) return NO_CLUSTER;
      const [member] = findMember(node, name).found;
      const outcome = forgetMember(node, cluster, name);
      if (outcome.kind === "forgotten") {
        const { nodeId, address } = outcome;
        note("Cluster Forget", `Removed server ${nodeId}`, { node_id: nodeId, address });
        await rememberHostname(node, member);
      }
      return outcome;
    },
    async removeStolen({ member: name, key, endSessions }): Promise<Outcome<"removeStolen">> {
      if (cluster === undefined) return NO_CLUSTER;
      const { found } = findMember(node, name);
      if (found.length > 1) return ambiguous(found);
      const [member] = found;
      if (member === undefined) return { kind: "not_found" };
      if (member.self) return failed("A server cannot remove itself: run the command on another server");
      cluster.forget(member.id, { isStolen: true }); // Remove it first so that it does not receive the new key.
      const outcome = await cluster.changeKey(key, { isCompromised: true });
      if (outcome.kind !== "committed") {
        return failed(`The server was removed, but the cluster key was not rotated: ${reasonOf(outcome)}`);
      }
      const address = member.metadata?.address ?? "";
      note("Cluster Forget Stolen", `Removed stolen server ${member.id}`, { node_id: member.id, address });
      await rememberHostname(node, member);
      const ended = endSessions && { endedSessions: await revokeAllCredentials(node) };
      const stillTrusting = (await membersOnOldKey(node, systemClock))
        .map(({ id, label, state, metadata }) => ({ nodeId: id, label, state, address: metadata?.address ?? "" }));
      return { kind: "removed", nodeId: member.id, address, exposure: exposureOf(node), stillTrusting, ...ended };
    },
    async leaveCluster(): Promise<Outcome<"leaveCluster">> {
      if (cluster === undefined) return NO_CLUSTER;
      const { nodeId, members } = node.status();
      for (const member of members.filter(({ self }) => self)) await rememberHostname(node, member);
      const reached = [...(await node.peerViews()).keys()].filter((id) => id !== nodeId).length;
      note("Cluster Leave", `Server ${nodeId} left the cluster`, { node_id: nodeId });
      cluster.leave();
      return { kind: "leaving", nodeId, reached, others: members.filter(({ self }) => !self).length };
    },
    async changeClusterKey(key): Promise<Outcome<"changeClusterKey">> {
      if (cluster === undefined) return NO_CLUSTER;
      const outcome = await cluster.changeKey(key);
      if (outcome.kind !== "committed") return failed(reasonOf(outcome));
      note("Cluster Key Change", "Rotated the cluster key", {});
      return { kind: "changed", clusterKeyId: ownMetadata(node)?.clusterKeyId ?? "" };
    },
    async clusterKey() {
      if (cluster === undefined) return NO_CLUSTER;
      const key = await rejectOnSecretError(() => cluster.key());
      return typeof key === "string" ? { kind: "key", key } : failed(key.reason);
    },
    async reseal({ encrypt, acceptLoss }): Promise<Outcome<"reseal">> {
      const outcome = await rejectOnSecretError(async () => {
        if (acceptLoss && await resealer.acceptLoss()) {
          note("Secrets Reseal", "Accepted the loss of the secrets that no server can decrypt", {});
        }
        return { kind: "progress", ...await resealer.step(encrypt) } as const;
      });
      if (outcome.kind !== "progress") return failed(outcome.reason);
      if (outcome.resealed > 0) note("Secrets Reseal", `Re-encrypted ${outcome.resealed} secrets`, {});
      return outcome;
    },
    async checkDatabase(): Promise<Outcome<"checkDatabase">> {
      try {
        return { kind: "checked", check: await check() };
      } catch (error) {
        return failed(error instanceof Error ? error.message : String(error));
      }
    },
  };
}

function ownMetadata(node: Node) {
  return node.status().members.find(({ self }) => self)?.metadata;
}

/** Describes why key rotation failed. */
function reasonOf(outcome: WriteOutcome): string {
  return "reason" in outcome ? outcome.reason : "The record was modified concurrently; try again";
}

/** Finds members by name, preferring dead ones. */
function findMember(node: Node, name: string): { named: MemberStatus[]; found: MemberStatus[] } {
  const named = membersNamed(node.status(), name);
  // A replacement server often reuses its predecessor's address and hostname.
  const gone = named.filter((member) => !member.self && isGone(member));
  return { named, found: gone.length === 1 ? gone : named };
}

function ambiguous(found: readonly MemberStatus[]) {
  return { kind: "ambiguous", nodeIds: found.map(({ id }) => id) } as const;
}

function forgetMember(node: Node, cluster: ClusterControls, name: string): Outcome<"forgetMember"> {
  const { named, found } = findMember(node, name);
  if (found.length > 1) return ambiguous(found);
  const [member] = found;
  const outcome = member === undefined ? "unknown" : cluster.forget(member.id);
  switch (outcome) {
    case "forgotten":
      return {
        kind: "forgotten",
        nodeId: member.id,
        address: member.metadata?.address ?? "",
        spared: named.length - 1,
      };
    case "unknown":
      return { kind: "not_found" };
    case "alive":
      return { kind: "alive" };
    case "self":
      return { kind: "failed", reason: "A server cannot remove itself: use knot cluster leave" };
  }
}

function createdOutcome(outcome: CreateOutcome, { admin }: { admin: boolean }): Outcome<"createUser"> {
  switch (outcome.kind) {
    case "created":
      return { kind: "created", userId: outcome.id, admin, setUp: false };
    case "invalid":
    case "name_taken":
      return outcome;
    case "not_found":
      return failed("One of the requested roles no longer exists");
    default:
      return failed("reason" in outcome ? outcome.reason : "The user was modified concurrently");
  }
}

function updatedOutcome(outcome: UpdateOutcome, username: string): Outcome<"setPassword"> {
  switch (outcome.kind) {
    case "updated":
      return { kind: "updated", username };
    case "invalid":
    case "not_found":
      return outcome;
    case "name_taken": // Only possible after a partition caused a name conflict.
      return failed(`User "${username}" has a name conflict with another user; rename one of them first`);
    default:
      return failed("reason" in outcome ? outcome.reason : `User "${username}" was modified concurrently; try again`);
  }
}

function setUpOutcome(outcome: SetupOutcome): Outcome<"createUser"> | "already_set_up" {
  switch (outcome.kind) {
    case "set_up":
      return { kind: "created", userId: outcome.userId, admin: true, setUp: true };
    case "already_set_up":
      return "already_set_up";
    case "invalid":
    case "joining":
      return outcome;
    case "wrong_token": // The token was regenerated concurrently.
      return failed("The server's setup token has changed; try again");
    case "rate_limited":
      return failed(`Too many setup attempts; try again in ${outcome.retryAfterSeconds} s`);
    case "unavailable":
    case "storage_failed":
      return failed(outcome.reason);
  }
}

function failed(reason: string): Failed {
  return { kind: "failed", reason };
}
