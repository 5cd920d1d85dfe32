import { formatRfc3339 } from "../../base/mod.ts";
import { type Invitations, INVITATIONS_MAX } from "../../cluster/links/mod.ts";
import type { Node } from "../../cluster/node/mod.ts";
import { StoreError } from "../../cluster/storage/mod.ts";
import type { Admin } from "./admin.ts";

type Failed = { readonly kind: "failed"; readonly reason: string };

/** Implements the admin operations on invitations. `invitations` is undefined outside cluster mode. */
export function invitationAdmin({ node, invitations, note }: {
  node: Node;
  invitations: Invitations | undefined;
  note: (event: string, details: string, properties: Record<string, string>) => void;
}): Pick<Admin, "invite" | "listInvitations" | "revokeInvitation"> {
  async function attempt<T>(task: (invitations: Invitations) => T | Promise<T>): Promise<T | Failed> {
    if (invitations === undefined) {
      return failed('this server is not in cluster mode. Run "knot init --cluster-advertise-addr ADDRESS" first');
    }
    try {
      return await task(invitations);
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      return failed(error.message);
    }
  }
  return {
    invite: (lifetimeMs) =>
      attempt(async (invitations) => {
        const { clusterId, members } = node.status(), own = members.find(({ self }) => self)!.metadata!;
        if (clusterId === undefined) {
          return failed("this server has no data yet. Create the first admin, or wait until the server has joined");
        }
        if (own.settings?.hasWrongKey) {
          return failed("this server's server.encrypt is not the cluster's. Invite from another server");
        }
        const addresses = [...new Set([own.address, own.websocketAddress ?? own.address])];
        const created = await invitations.create({ lifetimeMs, clusterId, addresses });
        if (created === undefined) return failed(`${INVITATIONS_MAX} invitations are open. Revoke one first`);
        const { token, ...invitation } = created, { id, expiresAtMs } = invitation;
        note("Invitation Create", `Created invitation ${id}`, {
          invitation_id: id,
          expires_at: formatRfc3339(expiresAtMs),
        });
        return { kind: "created" as const, invitation, token };
      }),
    listInvitations: () => attempt((invitations) => ({ kind: "listed" as const, invitations: invitations.list() })),
    revokeInvitation: (id) =>
      attempt(async (invitations) => {
        const invitation = await invitations.revoke(id);
        if (invitation === undefined) {
          return failed('this server has not issued it. Run "knot cluster invitations" on the server that has');
        }
        note("Invitation Revoke", `Revoked invitation ${id}`, { invitation_id: id });
        return { kind: "revoked" as const, invitation };
      }),
  };
}

function failed(reason: string): Failed {
  return { kind: "failed", reason };
}
