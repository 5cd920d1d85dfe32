import { type Context, Hono } from "hono";
import type { FC } from "hono/jsx";
import { passwordHashOf, type Principal, type Rejection, type UpdateOutcome } from "../../../model/accounts/mod.ts";
import type { User } from "../../../model/resources/mod.ts";
import { contested } from "../contested.ts";
import { setFlash } from "../flash.ts";
import { applyBase, encodeBase, type FormBody, type Input, readForm } from "../form_body.ts";
import { type Errors, ErrorSummary, NewPasswordFields, TextField } from "../parts/fields.tsx";
import { RecoveryCodes } from "../parts/recovery_codes.tsx";
import { WithheldNotice } from "../parts/withheld_grants.tsx";
import { type FormErrors, formErrorsOf } from "../form_errors.ts";
import type { SignedIn, Site } from "../site.ts";
import { textOf } from "../values.ts";
import { gitKeyRoutes } from "./account_git_key.tsx";
import { servicePasswordRoutes } from "./account_service_password.tsx";
import { endSession, SessionsCard } from "./account_sessions.tsx";
import { sshKeyRoutes } from "./account_ssh_keys.tsx";
import { tokenRoutes } from "./account_tokens.tsx";
import { accountSectionPage } from "./account_layout.tsx";
import { dismissChecklist } from "../parts/getting_started.tsx";
import { notFoundPage } from "./not_found.tsx";
import { PREFERENCES, Preferences, readPreferences, USER_LABELS, userInput } from "./user_form.tsx";
import { authorizeCliRoutes } from "./authorize_cli.tsx";
import { beginLinking } from "./sso.tsx";
import { gitCredentialPages } from "./account_git_credentials.tsx";
import { secretPages } from "./account_secrets.tsx";

const SECURITY_PATH = "/account/security";

const PASSWORD_LABELS = {
  current_password: "Current password",
  password: "New password",
  password_again: "Confirm new password",
} as const;

/** A submitted form's state, displayed instead of the stored values. */
interface Attempt {
  readonly form: "profile" | "password" | "codes" | "sso";
  readonly formErrors?: FormErrors;
  readonly values?: Input;
  readonly base?: string;
}

/** Self-service pages under `/account`, which require no permission. */
export function accountRoutes(site: Site): Hono<SignedIn> {
  const { users } = site.resources;
  const routes = new Hono<SignedIn>();
  routes.get("/", (c) => accountPage(c, site, { form: "profile" }));
  routes.get("/security", (c) => accountPage(c, site, { form: "password" }));
  // Handle GET requests to the URL of a rejected form.
  routes.get("/profile", (c) => c.redirect("/account", 303));
  routes.on("GET", ["/password", "/codes", "/recovery-codes", "/sso"], (c) => c.redirect(SECURITY_PATH, 303));
  routes.post("/profile", async (c) => {
    const form = await readForm(c, { bytesMax: users.kind.bodyBytesMax });
    const sent = { email: form.line("email"), ...readPreferences(form) };
    const encoded = form.text("base");
    const { changes, read } = applyBase(sent, encoded);
    const { principal } = c.var;
    if (read.id !== undefined && read.id !== principal.userId) {
      const message =
        `Nothing was saved: you are now signed in as ${principal.username}. Submit again to apply the changes to ` +
        "this account.";
      return accountPage(c, site, {
        form: "profile",
        values: sent,
        formErrors: { status: 409, errors: {}, message },
      });
    }
    const input = { ...changes, current_password: form.text("current_password") };
    const outcome = await users.update(principal, principal.userId, input, { read });
    if (outcome.kind === "updated") return done(c, "/account", "Saved your profile.");
    const user = users.get(principal, principal.userId);
    if (outcome.kind === "contested" && user !== undefined) {
      const now = userInput(user);
      return accountPage(c, site, {
        form: "profile",
        ...contested({ names: outcome.names, sent, encoded, now }),
      });
    }
    return accountPage(c, site, {
      form: "profile",
      formErrors: formErrorsOf(outcome, "user"),
      values: sent,
      base: encoded,
    });
  });
  routes.post("/password", async (c) => {
    const form = await readForm(c);
    const outcome = await changePassword(site, c.var.principal, form);
    if (outcome.kind === "updated") {
      return done(c, SECURITY_PATH, "Changed your password and signed out your other sessions.");
    }
    return accountPage(c, site, { form: "password", formErrors: formErrorsOf(outcome, "user") });
  });
  routes.post("/codes", async (c) => {
    const form = await readForm(c);
    const { principal } = c.var;
    const outcome = await site.accounts.access.resetTotp(principal, principal.userId, form.text("current_password"));
    if (outcome.kind === "updated") {
      return done(c, SECURITY_PATH, "You will set up a new authenticator at your next sign-in.");
    }
    return accountPage(c, site, { form: "codes", formErrors: formErrorsOf(outcome, "user") });
  });
  routes.post("/recovery-codes", async (c) => {
    const form = await readForm(c);
    const outcome = await site.accounts.access.recoveryCodes(c.var.principal, form.text("current_password"));
    if (outcome.kind === "codes") return accountPage(c, site, { form: "codes" }, outcome.codes);
    return accountPage(c, site, { form: "codes", formErrors: formErrorsOf(outcome, "user") });
  });
  routes.post("/sso", (c) => linkAccount(c, site));
  routes.route("/cli", authorizeCliRoutes(site));
  routes.route("/git-credentials", gitCredentialPages(site));
  routes.route("/secrets", secretPages(site));
  routes.route("/git-key", gitKeyRoutes(site));
  routes.route("/service-password", servicePasswordRoutes(site));
  routes.route("/tokens", tokenRoutes(site));
  routes.route("/ssh-keys", sshKeyRoutes(site));
  routes.get("/sessions", (c) => {
    const path = "/account/sessions", sessions = site.accounts.sessions.list(c.var.principal);
    const content = <SessionsCard sessions={sessions} nowMs={site.clock.wallMs()} path={path} />;
    return accountSectionPage(c, site, { path, scripts: ["moments.js"] }, content);
  });
  routes.post("/sessions/:session/delete", (c) => endSession(c, site, "/account/sessions"));
  routes.post("/checklist/dismiss", (c) => dismissChecklist(c, site));
  return routes;
}

/** Linking adds a permanent way to sign in, so an unattended session must not be enough for it. */
async function linkAccount(c: Context<SignedIn>, site: Site): Promise<Response> {
  const form = await readForm(c);
  const { userId, credential } = c.var.principal;
  const user = site.node.get("user", userId);
  if (site.sso === undefined || user === undefined) return await notFoundPage(c, site);
  const rejection = await site.accounts.access.checkCurrentPassword(user, form.text("current_password"));
  if (rejection === undefined) return await beginLinking(c, site, site.sso, credential.id);
  return await accountPage(c, site, { form: "sso", formErrors: formErrorsOf(rejection, "user") });
}

async function changePassword(site: Site, principal: Principal, form: FormBody): Promise<UpdateOutcome> {
  const password = form.text("password");
  if (password !== form.text("password_again")) return invalid({ password_again: "does not match the new password" });
  if (password === "") return invalid({ password: "must have at least 8 characters" });
  const current_password = form.text("current_password");
  const change = (current_password: string) =>
    site.resources.users.update(principal, principal.userId, { password, current_password });
  const outcome = await change(current_password);
  const isWrong = outcome.kind === "invalid" && outcome.fields.current_password !== undefined;
  if (!isWrong || current_password === "") return outcome;
  const again = await change(password); // A duplicate submission has already changed the password.
  return again.kind === "updated" ? again : outcome;
}

function invalid(fields: Readonly<Record<string, string>>): Rejection {
  return { kind: "invalid", fields };
}

function done(c: Context, path: string, text: string): Response {
  setFlash(c, text);
  return c.redirect(path, 303);
}

/** Renders the section Profile, or the section Password and sign-in for any other `form`. */
function accountPage(
  c: Context<SignedIn>,
  site: Site,
  attempt: Attempt,
  recoveryCodes?: readonly string[],
): Response | Promise<Response> {
  const { principal } = c.var;
  const user = site.resources.users.get(principal, principal.userId);
  if (user === undefined) return notFoundPage(c, site, "Your account has been deleted.");
  const hasPassword = passwordHashOf(site.node.get("user", user.id)!) !== "";
  const head = { status: attempt.formErrors?.status, scripts: ["form.js"] };
  const attemptAt = (form: Attempt["form"]) => attempt.form === form ? attempt : undefined;
  if (attempt.form === "profile") {
    const content = (
      <>
        <WithheldNotice grants={user.withheld_grants} />
        <ProfileCard user={user} hasPassword={hasPassword} attempt={attempt} />
      </>
    );
    return accountSectionPage(c, site, { ...head, path: "/account" }, content);
  }
  const content = (
    <>
      {hasPassword
        ? <PasswordCard user={user} attempt={attemptAt("password")} />
        : <p class="card">Your account has no password.</p>}
      {site.sso && <SsoCard provider={site.sso.name} user={user} attempt={attemptAt("sso")} />}
      {user.has_totp && site.accounts.signIn.usesTotp && (
        <CodesCard attempt={attemptAt("codes")} codes={recoveryCodes} />
      )}
    </>
  );
  return accountSectionPage(c, site, { ...head, path: SECURITY_PATH }, content);
}

function ProfileCard({ user, hasPassword, attempt }: { user: User; hasPassword: boolean; attempt?: Attempt }) {
  const stored = {
    id: user.id,
    email: user.email,
    ...Object.fromEntries(PREFERENCES.map((name) => [name, user[name]])),
  };
  const values = attempt?.values ?? stored;
  const errors = attempt?.formErrors?.errors ?? {};
  return (
    <form method="post" action="/account/profile" class="card">
      <h2>Profile</h2>
      <ErrorSummary
        message={attempt?.formErrors?.message}
        errors={errors}
        labels={{ ...USER_LABELS, ...PASSWORD_LABELS }}
        ids={{ current_password: "profile-password" }}
      />
      <input type="hidden" name="base" value={attempt?.base ?? encodeBase(stored)} />
      {hasPassword
        ? (
          <>
            <TextField
              name="email"
              label="Email"
              inputmode="email"
              value={textOf(values.email)}
              required
              autocomplete="email"
              errors={errors}
            />
            <CurrentPassword
              id="profile-password"
              required={false}
              errors={errors}
              hint="Required only to change your email."
            />
          </>
        )
        : (
          <p>
            <input type="hidden" name="email" value={user.email} />Your email is{" "}
            <strong>{user.email}</strong>. Ask an administrator to change it.
          </p>
        )}
      <Preferences values={values} errors={errors} />
      <button class="button primary" type="submit">Save profile</button>
    </form>
  );
}

/** The current password field. Each form on the page gives it a different ID. */
const CurrentPassword: FC<{ id?: string; required?: boolean; hint?: string; errors: Errors }> = (
  { required = true, ...more },
) => (
  <TextField
    {...more}
    name="current_password"
    label={PASSWORD_LABELS.current_password}
    type="password"
    required={required}
    autocomplete="current-password"
  />
);

function CodesCard({ attempt, codes }: { attempt?: Attempt; codes?: readonly string[] }) {
  const errors = attempt?.formErrors?.errors ?? {};
  return (
    <form method="post" action="/account/recovery-codes" class="card">
      <h2>Two-factor authentication</h2>
      <p class="quiet">
        Changing your authenticator invalidates the current secret and recovery codes. You get a new secret at your next
        sign-in.
      </p>
      {codes === undefined
        ? null
        : codes.length === 0
        ? <p class="notice warn">You have no recovery codes left. Change your authenticator to get new ones.</p>
        : <RecoveryCodes codes={codes} />}
      <ErrorSummary
        message={attempt?.formErrors?.message}
        errors={errors}
        labels={PASSWORD_LABELS}
        ids={{ current_password: "codes-password" }}
      />
      <CurrentPassword id="codes-password" errors={errors} />
      <div class="row">
        {/* Enter presses the first one, which changes nothing. */}
        <button class="button" type="submit">Show recovery codes</button>
        <button class="button" type="submit" formaction="/account/codes">Change authenticator</button>
      </div>
    </form>
  );
}

function PasswordCard({ user, attempt }: { user: User; attempt?: Attempt }) {
  const errors = attempt?.formErrors?.errors ?? {};
  return (
    <form method="post" action="/account/password" class="card">
      <h2>Password</h2>
      <p class="quiet">Changing your password signs out your other sessions. API tokens remain valid.</p>
      <ErrorSummary
        message={attempt?.formErrors?.message}
        errors={errors}
        labels={PASSWORD_LABELS}
      />
      {/* Hidden, so that password stores know whose password it is (HTML §4.10.18.7.1). */}
      <input type="text" value={user.email} autocomplete="username" hidden readonly />
      <CurrentPassword errors={errors} />
      <div class="fields">
        <NewPasswordFields labels={PASSWORD_LABELS} errors={errors} />
      </div>
      <button class="button primary" type="submit">Change password</button>
    </form>
  );
}

function SsoCard({ provider, user, attempt }: { provider: string; user: User; attempt?: Attempt }) {
  const errors = attempt?.formErrors?.errors ?? {};
  return (
    <form method="post" action="/account/sso" class="card">
      <h2>Single sign-on</h2>
      {user.oidc_subject !== ""
        ? (
          <p>
            Linked to {provider} as <code>{user.oidc_subject}</code>.
          </p>
        )
        : (
          <>
            <p class="quiet">Link this account to sign in with {provider}.</p>
            <ErrorSummary
              message={attempt?.formErrors?.message}
              errors={errors}
              labels={PASSWORD_LABELS}
              ids={{ current_password: "sso-password" }}
            />
            <CurrentPassword id="sso-password" errors={errors} />
            <button class="button" type="submit">Link {provider}</button>
          </>
        )}
    </form>
  );
}
