import { type Context, Hono } from "hono";
import type { Child, FC } from "hono/jsx";
import type { Token } from "../../../model/resources/mod.ts";
import { setFlash } from "../flash.ts";
import { type Input, readForm } from "../form_body.ts";
import { CheckGroup, type Errors, ErrorSummary, RequestKey, TextField } from "../parts/fields.tsx";
import { CommandLine } from "../parts/card.tsx";
import { page, PageTitle } from "../parts/layout.tsx";
import { Moment } from "../parts/moment.tsx";
import { confirmationPage } from "../parts/confirmation_page.tsx";
import { Table, Tags } from "../parts/table.tsx";
import { type FormErrors, formErrorsOf, isGone, rejectionText } from "../form_errors.ts";
import type { SignedIn, Site } from "../site.ts";
import { textOf, wordsOf } from "../values.ts";
import { accountSectionPage } from "./account_layout.tsx";
import { notFoundPage } from "./not_found.tsx";

const UP = { label: "API tokens", path: "/account/tokens" } as const;

/** Pages under `/account/tokens`. A new token's value appears only in the form's response. */
export function tokenRoutes(site: Site): Hono<SignedIn> {
  const { tokens } = site.resources;
  const routes = new Hono<SignedIn>();
  routes.get("/", (c) => {
    const content = (
      <>
        <TokensCard tokens={tokens.owned(c.var.principal)} nowMs={site.node.agreedWallMs()} />
        <NewTokenForm input={{}} errors={{}} />
      </>
    );
    return accountSectionPage(c, site, { path: UP.path, scripts: ["moments.js", "form.js"] }, content);
  });
  routes.post("/", async (c) => {
    const form = await readForm(c);
    const { principal } = c.var; // Re-read after the form has been received.
    const name = form.line("name");
    const access = form.text("access"), scopes = access === "full" ? [] : form.list("scopes");
    const input = { name, scopes, expires_after: form.line("expires_after") };
    // The API grants everything to a token without scopes, which the form must never do by omission.
    if (access !== "full" && scopes.length === 0) {
      const errors = { scopes: "are required: select at least one, or choose full access" };
      return newTokenPage(c, site, { input, formErrors: { status: 422, errors } });
    }
    const outcome = await tokens.create(principal, input, { key: form.text("request") });
    if (outcome.kind === "created") {
      const content = (
        <>
          <PageTitle title="New API token" up={UP} />
          <div class="card">
            <p>
              Created token “{name}”. Copy it now: <strong>it cannot be shown again.</strong>
            </p>
            {outcome.isSecretRenewed
              ? (
                <p class="notice warn">
                  The form was submitted twice. Use this token; the one shown earlier is no longer valid.
                </p>
              )
              : null}
            <CommandLine command={outcome.secret ?? ""} label="token" />
            <p class="quiet">
              Send it as <code>Authorization: Bearer …</code>. {input.expires_after === ""
                ? "It expires 14 days after its last use."
                : `It is valid through ${input.expires_after} (UTC).`}
            </p>
            <a class="button primary" href={UP.path}>Done</a>
          </div>
        </>
      );
      return page(c, site, { title: "New API token", active: "/account", scripts: ["copy.js"] }, content);
    }
    return newTokenPage(c, site, { input: { ...input, access }, formErrors: formErrorsOf(outcome, "token") });
  });
  routes.post("/delete-expired", async (c) => {
    const expired = expiredOf(tokens.owned(c.var.principal), site.node.agreedWallMs());
    for (const { id } of expired) {
      const outcome = await tokens.delete(c.var.principal, id);
      if (isGone(outcome)) continue;
      setFlash(c, rejectionText(outcome, "token"), { problem: true });
      return c.redirect(UP.path, 303);
    }
    setFlash(c, `Deleted ${expired.length} expired ${expired.length === 1 ? "token" : "tokens"}.`);
    return c.redirect(UP.path, 303);
  });
  routes.get("/:token/delete", (c) => {
    const token = tokens.get(c.var.principal, c.req.param("token"));
    if (token === undefined) return notFoundPage(c, site, "Token not found. It may have expired.");
    return confirmationPage(c, site, {
      title: `Delete token “${token.name}”?`,
      up: UP,
      text: <p>Clients that use this token will lose access to all servers.</p>,
      yes: "Delete token",
      no: { label: "Cancel", path: UP.path },
    });
  });
  routes.post("/:token/delete", (c) => deleteToken(c, site, UP.path));
  return routes;
}

/** Deletes the token in the path and redirects to `back`. */
export async function deleteToken(c: Context<SignedIn>, site: Site, back: string): Promise<Response> {
  const outcome = await site.resources.tokens.delete(c.var.principal, c.req.param("token") ?? "");
  if (isGone(outcome)) setFlash(c, "Deleted the token.");
  else setFlash(c, rejectionText(outcome, "token"), { problem: true });
  return c.redirect(back, 303);
}

/**
 * Renders the standalone token form, which upstream's `knot connect` opens at `/api-tokens/create/NAME` when TOTP is
 * enabled.
 */
export function newTokenPage(
  c: Context<SignedIn>,
  site: Site,
  { input, formErrors }: { input: Input; formErrors?: FormErrors },
): Response | Promise<Response> {
  const content = (
    <>
      {formErrors === undefined
        ? <p>Anyone with this token can act as you. Create it only if you started this request.</p>
        : <ErrorSummary message={formErrors.message} errors={formErrors.errors} />}
      <NewTokenForm input={input} errors={formErrors?.errors ?? {}} />
    </>
  );
  return accountSectionPage(c, site, { path: UP.path, status: formErrors?.status }, content);
}

/** The visitor's API tokens. */
const TokensCard: FC<{ tokens: readonly Token[]; nowMs: number }> = ({ tokens, nowMs }) => (
  <section class="card" aria-labelledby="tokens">
    <h2 id="tokens">API tokens</h2>
    {tokens.length === 0
      ? <p class="quiet">You have no API tokens. Create one to call the REST API from scripts and other tools.</p>
      : (
        <TokenTable tokens={tokens} nowMs={nowMs}>
          {(token) => (
            <a
              href={`/account/tokens/${encodeURIComponent(token.id)}/delete`}
              aria-label={`Delete token ${token.name}`}
            >
              Delete…
            </a>
          )}
        </TokenTable>
      )}
    {expiredOf(tokens, nowMs).length > 0 && (
      <form method="post" action="/account/tokens/delete-expired">
        <button class="button" type="submit">Delete all expired tokens</button>
      </form>
    )}
  </section>
);

/** Returns the expired tokens, which still count toward the user's limit. */
function expiredOf(tokens: readonly Token[], nowMs: number): Token[] {
  return tokens.filter(({ expires_after }) => Date.parse(expires_after) <= nowMs);
}

/** A table of tokens and their scopes. `children` renders each row's actions. */
export const TokenTable: FC<{ tokens: readonly Token[]; nowMs: number; children: (token: Token) => Child }> = (
  { tokens, nowMs, children },
) => (
  <Table
    label="API tokens"
    rows={tokens}
    columns={[
      { label: "Name", value: ({ name }) => name },
      { label: "Scopes", cell: ({ scopes }) => scopes.length === 0 ? "Full access" : <Tags words={scopes} /> },
      {
        label: "Last used",
        cell: ({ last_used_at: at }) => (
          <Moment atMs={at === null ? undefined : Date.parse(at)} nowMs={nowMs} never="never" />
        ),
      },
      { label: "Expires", cell: ({ expires_after }) => <Moment atMs={Date.parse(expires_after)} nowMs={nowMs} /> },
      { label: "Delete", isUntitled: true, cell: children },
    ]}
  />
);

/** Scopes offered in the UI. The others exist for upstream clients. */
const SCOPE_CHOICES = [
  { value: "read", label: "Read", hint: "read-only access, excluding secrets" },
  { value: "spaces", label: "Spaces", hint: "use spaces and connect to them" },
  { value: "metrics", label: "Metrics", hint: "for Prometheus" },
  { value: "users", label: "Users" },
  { value: "groups", label: "Groups" },
  { value: "roles", label: "Roles" },
  { value: "templates", label: "Templates" },
  { value: "variables", label: "Variables" },
];

const ACCESS_CHOICES = [
  { value: "scoped", label: "Limited access", hint: "Only the scopes that you select" },
  { value: "full", label: "Full access", hint: "Everything that you are allowed to do" },
];

const NewTokenForm: FC<{ input: Input; errors: Errors }> = ({ input, errors }) => (
  <form method="post" action="/account/tokens" class="card">
    <h2>New API token</h2>
    <RequestKey />
    <TextField
      name="name"
      label="Token name"
      value={textOf(input.name)}
      required
      errors={errors}
      hint="For example, “backup script”."
    />
    <fieldset>
      <legend>Access</legend>
      <div class="picks">
        {ACCESS_CHOICES.map(({ value, label, hint }) => (
          <label class="pick">
            <input
              type="radio"
              name="access"
              value={value}
              checked={(value === "full") === (input.access === "full")}
            />
            <span>
              <strong>{label}</strong>
              <small>{hint}</small>
            </span>
          </label>
        ))}
      </div>
    </fieldset>
    <CheckGroup
      name="scopes"
      label="Scopes"
      choices={SCOPE_CHOICES}
      chosen={wordsOf(input.scopes)}
      errors={errors}
    />
    <TextField
      name="expires_after"
      label="Expiration date"
      type="date"
      value={textOf(input.expires_after)}
      errors={errors}
      hint="If empty, the token expires 14 days after its last use."
    />
    <button class="button primary" type="submit">Create token</button>
  </form>
);
