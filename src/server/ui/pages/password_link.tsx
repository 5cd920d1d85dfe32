import { type Context, Hono } from "hono";
import {
  PASSWORD_LINK_PATH,
  type Rejection,
  SignInDeduplicator,
  type SignInOutcome,
  type UpdateOutcome,
} from "../../../model/accounts/mod.ts";
import { callerOf } from "../../http/mod.ts";
import { setFlash } from "../flash.ts";
import { readForm } from "../form_body.ts";
import { formErrorsOf, rejectionText } from "../form_errors.ts";
import { CommandLine } from "../parts/card.tsx";
import { ErrorSummary, NewPasswordFields, RequestKey } from "../parts/fields.tsx";
import { page, PageTitle, publicPage } from "../parts/layout.tsx";
import { Moment } from "../parts/moment.tsx";
import type { SignedIn, Site } from "../site.ts";
import { textOf } from "../values.ts";
import { openSession } from "./sign_in.tsx";

const LABELS = { password: "Password", password_again: "Confirm password" } as const;

/** Creates a sign-in link for a user, and shows it to the admin once. */
export async function newLinkPage(c: Context<SignedIn>, site: Site, userId: string): Promise<Response> {
  const link = await site.accounts.passwordLinks.create(c.var.principal, userId);
  if (link.kind !== "created") {
    setFlash(c, "No sign-in link was created.", { problem: true, detail: rejectionText(link, "user") });
    return c.redirect(`/users/${encodeURIComponent(userId)}/edit`, 303);
  }
  const name = site.resources.users.nameOf(userId), title = `Sign-in link for ${name}`;
  const content = (
    <>
      <PageTitle title={title} up={{ label: "Users", path: "/users" }} />
      <div class="stack">
        <div class="card">
          <p>
            Send this link to {name} privately: whoever opens it chooses the account's password.{" "}
            <strong>It cannot be shown again.</strong>
          </p>
          <CommandLine command={link.url} label="link" />
          <p class="quiet">
            It works once, expires{" "}
            <Moment atMs={link.expiresAtMs} nowMs={site.node.agreedWallMs()} />, and replaces any earlier link.
          </p>
          <div class="row">
            <a class="button primary" href="/users">Done</a>
            <a class="button" href="/users/create">New user</a>
          </div>
        </div>
      </div>
    </>
  );
  return await page(c, site, { title, active: "/users", scripts: ["copy.js"] }, content);
}

/** The page that a sign-in link opens. A GET does not use the link up, because chat programs fetch URLs for previews. */
export function passwordLinkRoutes(site: Site): Hono {
  const { passwordLinks, signIn } = site.accounts;
  const deduplicator = new SignInDeduplicator<UpdateOutcome | Extract<SignInOutcome, { kind: "signed_in" }>>(
    site.clock,
  );
  return new Hono()
    .get(PASSWORD_LINK_PATH, (c) => choosePasswordPage(c, site, c.req.query("token") ?? ""))
    .post(PASSWORD_LINK_PATH, async (c) => {
      const form = await readForm(c);
      const token = form.text("token"), password = form.text("password");
      if (password !== form.text("password_again")) {
        return choosePasswordPage(c, site, token, { kind: "invalid", fields: { password_again: "does not match" } });
      }
      const outcome = await deduplicator.once({ token, password, request: form.text("request") }, async () => {
        const link = passwordLinks.inspect(token);
        if (link.kind !== "valid") return link;
        const saved = await passwordLinks.redeem(token, password, callerOf(c));
        if (saved.kind !== "updated") return saved;
        if (link.user.fields.totp_secret && signIn.usesTotp) return saved; // The sign-in page asks for the code.
        const session = await signIn.signIn({ email: textOf(link.user.fields.email), password }, callerOf(c));
        return session.kind === "signed_in" ? session : saved;
      });
      if (outcome.kind === "signed_in") return openSession(c, site, outcome, "/");
      if (outcome.kind !== "updated") return choosePasswordPage(c, site, token, outcome);
      setFlash(c, "Saved your password. Sign in with it now.");
      return c.redirect("/login", 303);
    });
}

function choosePasswordPage(
  c: Context,
  site: Site,
  token: string,
  rejection?: Rejection,
): Response | Promise<Response> {
  const link = site.accounts.passwordLinks.inspect(token);
  if (link.kind !== "valid") {
    const title = "This link does not work";
    const content = (
      <div class="card">
        <h1>{title}</h1>
        <p>
          {link.kind === "not_found"
            ? "It was already used, has expired, or is incomplete. If you have chosen a password, sign in with it. " +
              "Otherwise ask your administrator for a new link."
            : rejectionText(link, "link")}
        </p>
        <a class="button primary" href="/login">Go to sign-in</a>
      </div>
    );
    return publicPage(c, site, { title, status: link.kind === "unavailable" ? 503 : 404 }, content);
  }
  const email = textOf(link.user.fields.email), formErrors = rejection && formErrorsOf(rejection, "user");
  const errors = formErrors?.errors ?? {};
  const content = (
    <form method="post" action={PASSWORD_LINK_PATH} class="card">
      <h1>Choose your password</h1>
      <p>
        knot runs your development environments. You will sign in as <strong>{email}</strong>.
      </p>
      <ErrorSummary message={formErrors?.message} errors={errors} labels={LABELS} />
      <RequestKey />
      <input type="hidden" name="token" value={token} />
      {/* Hidden, so that password managers know whose password it is. */}
      <input type="text" value={email} autocomplete="username" hidden readonly />
      <NewPasswordFields labels={LABELS} errors={errors} />
      <button class="button primary" type="submit">Save and sign in</button>
    </form>
  );
  return publicPage(c, site, { title: "Choose your password", status: formErrors?.status }, content);
}
