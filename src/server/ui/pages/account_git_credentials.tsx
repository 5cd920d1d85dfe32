import { type Context, Hono } from "hono";
import type { FC } from "hono/jsx";
import type { GitCredentialSummary } from "../../../model/resources/mod.ts";
import { setFlash } from "../flash.ts";
import { readForm } from "../form_body.ts";
import { type FormErrors, formErrorsOf, rejectionText } from "../form_errors.ts";
import { CheckField, ErrorSummary, TextField } from "../parts/fields.tsx";
import type { SignedIn, Site } from "../site.ts";
import { accountSectionPage } from "./account_layout.tsx";

const PATH = "/account/git-credentials";

/** Builds the page that lists, stores and removes the caller's HTTPS Git credentials. */
export function gitCredentialPages(site: Site): Hono<SignedIn> {
  const { gitCredentials } = site.resources;
  const routes = new Hono<SignedIn>();
  routes.get("/", (c) => credentialsPage(c, site, { host: "", username: "", all_spaces: false }));
  routes.post("/", async (c) => {
    const form = await readForm(c);
    const draft = { host: form.line("host"), username: form.line("username"), all_spaces: form.flag("all_spaces") };
    const outcome = await gitCredentials.set(c.var.principal, { ...draft, token: form.text("token") });
    if (outcome.kind !== "updated") return await credentialsPage(c, site, draft, formErrorsOf(outcome, "user"));
    setFlash(c, "Stored the Git credential.");
    return c.redirect(PATH, 303);
  });
  routes.post("/delete", async (c) => {
    const outcome = await gitCredentials.remove(c.var.principal, (await readForm(c)).line("host"));
    if (outcome.kind === "updated" || outcome.kind === "not_found") setFlash(c, "Removed the Git credential.");
    else setFlash(c, rejectionText(outcome, "user"), { problem: true });
    return c.redirect(PATH, 303);
  });
  return routes;
}

function credentialsPage(
  c: Context<SignedIn>,
  site: Site,
  draft: GitCredentialSummary,
  formErrors?: FormErrors,
): Response | Promise<Response> {
  const credentials = site.resources.gitCredentials.list(c.var.principal.userId), errors = formErrors?.errors ?? {};
  const content = (
    <>
      <ErrorSummary message={formErrors?.message} errors={errors} labels={{ token: "Access token" }} />
      <div class="card">
        <h2>Git credentials</h2>
        <p>
          Git uses these tokens for private HTTPS repositories, and sends each only to its host. Anyone who can run
          commands in a space can read the tokens that the space receives.
        </p>
        {credentials.length === 0 && <p class="quiet">You have no Git credentials yet.</p>}
        {credentials.map((credential) => <CredentialRow {...credential} />)}
      </div>
      <form class="card" method="post" action={PATH}>
        <h2>Add or replace a credential</h2>
        <div class="fields">
          <TextField
            name="host"
            label="Host"
            value={draft.host}
            required
            errors={errors}
            hint="For example github.com."
          />
          <TextField
            name="username"
            label="Username"
            value={draft.username}
            autocomplete="off"
            errors={errors}
            hint="Only if the host requires a specific one."
          />
        </div>
        <TextField
          name="token"
          label="Access token"
          type="password"
          required
          autocomplete="new-password"
          errors={errors}
        />
        <CheckField
          name="all_spaces"
          label="Offer in all my spaces"
          checked={draft.all_spaces}
          errors={errors}
          hint="By default, only spaces whose repository or dotfiles are on this host receive the token."
        />
        <div class="row">
          <button class="button primary" type="submit">Save credential</button>
        </div>
      </form>
    </>
  );
  return accountSectionPage(c, site, { path: PATH, status: formErrors?.status }, content);
}

const CredentialRow: FC<GitCredentialSummary> = ({ host, username, all_spaces }) => (
  <form class="row" method="post" action={`${PATH}/delete`}>
    <span class="grow">
      <strong>{host}</strong>{" "}
      <span class="quiet">{`as ${username}, in ${all_spaces ? "all spaces" : "spaces that clone from it"}`}</span>
    </span>
    <button class="button" type="submit" name="host" value={host} aria-label={`Remove ${host}`}>Remove</button>
  </form>
);
