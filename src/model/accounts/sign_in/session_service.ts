import { formatRfc3339 } from "../../../base/mod.ts";
import type { Node } from "../../../cluster/node/mod.ts";
import { auditEventOf, type AuditService } from "../audit/audit_log.ts";
import type { SignInSession } from "../contract.ts";
import type { DeleteOutcome } from "../outcome.ts";
import type { Principal } from "../access/principal.ts";
import type { SignInSessionStore } from "./session_store.ts";
import type { UserAccess } from "../access/user_access.ts";

/** Creates the service that lists and revokes sessions, for their owner and for anyone who may manage that user. */
export function createSignInSessionService(
  { node, store, access, audit }: { node: Node; store: SignInSessionStore; access: UserAccess; audit: AuditService },
) {
  return {
    /** Lists a user's sessions, newest first. */
    list(principal: Principal, userId = principal.userId): SignInSession[] {
      if (!access.mayChange(principal, userId)) return [];
      return store.of(userId).map((session) => ({
        session_id: session.id,
        ip: session.ip,
        user_agent: session.userAgent,
        expires_at: formatRfc3339(session.expiresAtMs),
        current: isCurrent(principal, session.id),
      }));
    },
    /** Revokes a session. */
    async delete(principal: Principal, id: string): Promise<DeleteOutcome> {
      const session = store.get(id);
      if (session === undefined || !access.mayChange(principal, session.userId)) return { kind: "not_found" };
      const isOwn = isCurrent(principal, id);
      const outcome = await store.end(id, { isOwn });
      if (outcome.kind !== "deleted") return outcome;
      const event = isOwn ? "Logout" : "Session End";
      const details = isOwn ? `${principal.username} signed out` : "Revoked a session";
      const owner = { user: String(node.get("user", session.userId)?.fields.username), session_ip: session.ip };
      audit.record(auditEventOf(principal, { event, details, properties: { id, ...(!isOwn && owner) } }));
      return outcome;
    },
  };
}

function isCurrent({ credential }: Principal, sessionId: string): boolean {
  return credential.kind === "session" && credential.id === sessionId;
}
