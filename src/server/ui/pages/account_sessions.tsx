import type { Context } from "hono";
import type { FC } from "hono/jsx";
import type { SignInSession } from "../../../model/accounts/mod.ts";
import { browserName } from "../browser_name.ts";
import { setFlash } from "../flash.ts";
import { Moment } from "../parts/moment.tsx";
import { Table } from "../parts/table.tsx";
import { isGone, rejectionText } from "../form_errors.ts";
import type { SignedIn, Site } from "../site.ts";

/** Revokes the session in the path and redirects to `back`. */
export async function endSession(c: Context<SignedIn>, site: Site, back: string): Promise<Response> {
  const outcome = await site.accounts.sessions.delete(c.var.principal, c.req.param("session") ?? "");
  if (isGone(outcome)) setFlash(c, "Revoked the session.");
  else setFlash(c, rejectionText(outcome, "session"), { problem: true });
  return c.redirect(back, 303);
}

/** A user's sessions, with buttons to revoke all but the current one. `path` is the form action prefix. */
export const SessionsCard: FC<{ sessions: readonly SignInSession[]; nowMs: number; path: string }> = (
  { sessions, nowMs, path },
) => (
  <section class="card" aria-labelledby="sessions">
    <h2 id="sessions">Sessions</h2>
    <Table
      label="Sessions"
      rows={sessions}
      columns={[
        { label: "Browser", value: ({ user_agent }) => browserName(user_agent) },
        { label: "Address", value: ({ ip }) => ip === "" ? "–" : ip },
        { label: "Expires", cell: ({ expires_at }) => <Moment atMs={Date.parse(expires_at)} nowMs={nowMs} /> },
        {
          label: "Revoke",
          isUntitled: true,
          cell: (session) =>
            session.current ? <span class="tag">current</span> : <EndForm session={session} path={path} />,
        },
      ]}
    />
  </section>
);

const EndForm: FC<{ session: SignInSession; path: string }> = ({ session, path }) => (
  <form method="post" action={`${path}/${encodeURIComponent(session.session_id)}/delete`}>
    <button
      class="button"
      type="submit"
      aria-label={`Revoke session of ${browserName(session.user_agent)} from ${session.ip}`}
    >
      Revoke
    </button>
  </form>
);
