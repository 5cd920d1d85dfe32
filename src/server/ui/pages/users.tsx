import { type Context, Hono } from "hono";
import { DEVELOPER, type Principal } from "../../../model/accounts/mod.ts";
import type { User } from "../../../model/resources/mod.ts";
import { limitsOf } from "../../../model/spaces/mod.ts";
import { lostNames } from "../conflicts.ts";
import { namesOf } from "../general_columns.tsx";
import type { Column } from "../listing.ts";
import type { PageOverrides } from "../page_overrides.ts";
import { ConflictMark } from "../parts/conflict.tsx";
import { Initials } from "../parts/layout.tsx";
import { Moment } from "../parts/moment.tsx";
import { State } from "../parts/state.tsx";
import { Tags } from "../parts/table.tsx";
import type { SignedIn, Site } from "../site.ts";
import { endSession, SessionsCard } from "./account_sessions.tsx";
import { deleteToken, TokenTable } from "./account_tokens.tsx";
import { newLinkPage } from "./password_link.tsx";
import { readUser, UserForm, userInput } from "./user_form.tsx";

/** Overrides for `/users`. */
export function userPages(site: Site): PageOverrides<User> {
  const { ssoOnly } = site.accounts.signIn;
  return {
    columns: () => columnsOf(site),
    parts: [
      { label: "All", path: "/users" },
      { label: "Active", path: "/users/active", where: ({ active }) => active },
      { label: "Inactive", path: "/users/inactive", where: ({ active }) => !active },
    ],
    get suggested() {
      const role = site.resources.roles.idOf(DEVELOPER.name);
      return { roles: role === undefined ? [] : [role] };
    },
    created: (c, id, sent) => sent.no_password && sent.active && !ssoOnly ? newLinkPage(c, site, id) : undefined,
    inputOf: userInput,
    read: readUser,
    form: (view) => <UserForm usesSso={site.sso !== undefined} ssoOnly={ssoOnly} view={view} />,
    conflict: (lost) =>
      lost.includes("email") ? "This user cannot sign in until the conflict is resolved." : "Rename one of the users.",
    extras: (user, principal) => <Access site={site} user={user} principal={principal} />,
    deletion({ id }) {
      const count = site.spaces.service.countOf(id);
      if (count === 0) return undefined;
      return count === 1
        ? "Their space will be stopped. Its volumes are kept."
        : `Their ${count} spaces will be stopped. The volumes are kept.`;
    },
    keepReason: (user, principal) =>
      user.id === principal.userId ? "You cannot delete yourself. Ask another administrator." : undefined,
  };
}

/** Two-factor enrollment status, shown if TOTP is enabled. */
const SECOND_FACTOR: Column<User> = {
  key: "second_factor",
  label: "Two-factor",
  value: (user) => user.has_totp ? "two-factor" : "",
  cell: (user) => user.has_totp ? <span class="state good">On</span> : <span class="state off">Not enrolled</span>,
};

/** Returns the space quota column, if any spaces exist. */
function spacesColumn({ node, spaces }: Site): Column<User>[] {
  if (node.count("space") === 0) return [];
  const countOf = ({ id }: User) => spaces.service.countOf(id);
  return [{
    key: "spaces",
    label: "Spaces",
    value: countOf,
    cell: (user) => {
      const [count, limit] = [countOf(user), limitsOf(node, user.id).max_spaces];
      if (limit === 0) return count === 0 ? <span class="quiet">–</span> : count;
      return (
        <div>
          <svg class={count < limit ? "bar" : "bar warn"} aria-hidden="true">
            <rect width={`${Math.min(100, 100 * count / limit)}%`} />
          </svg>
          <small>{`${count} of ${limit}`}</small>
        </div>
      );
    },
  }];
}

function columnsOf(site: Site): Column<User>[] {
  const rolesOf = ({ roles }: User) => namesOf(site, "role", roles);
  const groupsOf = ({ groups }: User) => namesOf(site, "group", groups);
  const nowMs = site.clock.wallMs();
  return [
    {
      key: "username",
      label: "User",
      value: (user) => user.username,
      cell: (user) => (
        <div class="row">
          <Initials name={user.username} />
          <div class="grow">
            <a href={`/users/${user.id}/edit`}>{user.username}</a>
            <small>{user.email}</small>
            <ConflictMark
              inConflict={user.in_conflict}
              renamePath={`/users/${user.id}/edit#${lostNames(site, site.resources.users.kind, user)[0]}`}
            />
          </div>
        </div>
      ),
    },
    {
      key: "state",
      label: "State",
      value: stateOf,
      cell: (user) => <State kind={user.active ? "good" : "off"} label={stateOf(user)} />,
    },
    {
      key: "roles",
      label: "Roles",
      value: (user) => rolesOf(user).join(" "),
      cell: (user) => user.roles.length === 0 ? <span class="tag warn">No role</span> : <Tags words={rolesOf(user)} />,
    },
    {
      key: "groups",
      label: "Groups",
      value: (user) => groupsOf(user).join(" "),
      cell: (user) => <Tags words={groupsOf(user)} />,
    },
    ...spacesColumn(site),
    ...(site.accounts.signIn.usesTotp ? [SECOND_FACTOR] : []),
    {
      key: "last_login",
      label: "Last sign-in",
      value: (user) => user.last_login_at ?? "",
      cell: (user) => (
        <Moment
          atMs={user.last_login_at === null ? undefined : Date.parse(user.last_login_at)}
          nowMs={nowMs}
          never="never"
        />
      ),
    },
  ];
}

function stateOf(user: User): string {
  return user.active ? "Active" : "Inactive";
}

/** Another user's sessions, tokens and two-factor status. */
function Access({ site, user, principal }: { site: Site; user: User; principal: Principal }) {
  const { sessions, access } = site.accounts;
  if (user.id === principal.userId || !access.mayChange(principal, user.id)) return null;
  const nowMs = site.clock.wallMs();
  const open = sessions.list(principal, user.id);
  const made = site.resources.tokens.owned(principal, user.id);
  return (
    <div class="stack">
      {user.active && !site.accounts.signIn.ssoOnly && <NewLink user={user} />}
      {user.has_totp ? <ResetTotp user={user} /> : null}
      {open.length === 0 ? null : <SessionsCard sessions={open} nowMs={nowMs} path={`/users/${user.id}/sessions`} />}
      {made.length === 0 ? null : (
        <section class="card" aria-labelledby="tokens">
          <h2 id="tokens">API tokens</h2>
          <TokenTable tokens={made} nowMs={nowMs}>
            {(token) => (
              <form method="post" action={`/users/${user.id}/tokens/${token.id}/delete`}>
                <button class="button" type="submit" aria-label={`Delete token ${token.name}`}>Delete</button>
              </form>
            )}
          </TokenTable>
        </section>
      )}
    </div>
  );
}

/** Routes that revoke another user's sessions and tokens. */
export function accessRoutes(site: Site): Hono<SignedIn> {
  const routes = new Hono<SignedIn>();
  const formOf = (c: Context) => `/users/${encodeURIComponent(c.req.param("id") ?? "")}/edit`;
  routes.post("/:id/sessions/:session/delete", (c) => endSession(c, site, formOf(c)));
  routes.post("/:id/tokens/:token/delete", (c) => deleteToken(c, site, formOf(c)));
  return routes;
}

function NewLink({ user }: { user: User }) {
  return (
    <form method="post" class="card" action={`/users/${user.id}/sign-in-link`}>
      <h2>Sign-in link</h2>
      <p>If this user is new or has forgotten their password, send them a link with which they choose one.</p>
      <button class="button" type="submit">Create sign-in link</button>
    </form>
  );
}

function ResetTotp({ user }: { user: User }) {
  return (
    <form method="post" class="card" action={`/users/${user.id}/reset-totp`}>
      <h2>Two-factor authentication</h2>
      <p>
        If this user has lost their authenticator, reset it so that they enroll again at the next sign-in. This revokes
        their sessions and API tokens.
      </p>
      <button class="button" type="submit">Reset two-factor authentication</button>
    </form>
  );
}
