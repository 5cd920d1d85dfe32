import { timeText } from "../base/mod.ts";
import { type AuditService, eventOf } from "./audit_log.ts";
import type { Session } from "./contract.ts";
import type { DeleteOutcome } from "./outcome.ts";
import type { Principal } from "./principal.ts";
import type { SessionStore } from "./session_store.ts";
import type { UserAccess } from "./user_access.ts";

/**
 * Sessions: 14 days, sliding (renewed at most once a day). A changed password ends all but the one it was changed in. Whoever may change a
 * user sees and ends their sessions, too.
 */
export function createSessionService(
  { store, access, audit }: { store: SessionStore; access: UserAccess; audit: AuditService },
) {
  return {
    /** The caller's own, or another user's; newest first. */
    list(principal: Principal, userId = principal.userId): Session[] {
      if (!access.mayChange(principal, userId)) return [];
      return store.of(userId).map((session) => ({
        session_id: session.id,
        ip: session.ip,
        user_agent: session.userAgent,
        expires_at: timeText(session.expiresAtMs),
        current: isCurrent(principal, session.id),
      }));
    },
    /** Ends one: sign-out, or from the list. */
    async delete(principal: Principal, id: string): Promise<DeleteOutcome> {
      const session = store.get(id);
      if (session === undefined || !access.mayChange(principal, session.userId)) return { kind: "not_found" };
      const isOwn = isCurrent(principal, id);
      const outcome = await store.end(id, { isOwn });
      if (outcome.kind !== "deleted") return outcome;
      const event = isOwn ? "Logout" : "Session End";
      const details = isOwn ? `${principal.username} signed out` : "Revoked a session";
      audit.record(eventOf(principal, { event, details, properties: { id } }));
      return outcome;
    },
  };
}

function isCurrent({ credential }: Principal, sessionId: string): boolean {
  return credential.kind === "session" && credential.id === sessionId;
}
