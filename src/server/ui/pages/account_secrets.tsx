import { type Context, Hono } from "hono";
import type { FC } from "hono/jsx";
import { describeSecretScope, type PersonalSecretSummary } from "../../../model/resources/mod.ts";
import { secretAudienceWarnings } from "../../../model/spaces/mod.ts";
import { setFlash } from "../flash.ts";
import { readForm } from "../form_body.ts";
import { type FormErrors, formErrorsOf, rejectionText } from "../form_errors.ts";
import { confirmationPage } from "../parts/confirmation_page.tsx";
import { CheckField, CheckGroup, ErrorSummary, TextArea, TextField } from "../parts/fields.tsx";
import type { SignedIn, Site } from "../site.ts";
import { accountSectionPage } from "./account_layout.tsx";

const PATH = "/account/secrets";
const LABELS = {
  name: "Name",
  value: "Value",
  file: "File",
  templates: "Templates",
  spaces: "Spaces",
  all_spaces: "All my spaces",
};

/** The form's input, without the value. */
interface Draft {
  readonly name: string;
  readonly file: string;
  readonly all_spaces: boolean;
  readonly templates: readonly string[];
  readonly spaces: readonly string[];
  /** The value may be left empty, which keeps the stored one. False after a rejection has discarded a new value. */
  readonly mayKeepValue: boolean;
}

/** Builds the page that lists, stores and deletes the caller's personal secrets. */
export function secretPages(site: Site): Hono<SignedIn> {
  const { personalSecrets } = site.resources;
  const routes = new Hono<SignedIn>();
  const find = (c: Context<SignedIn>, name: string) =>
    personalSecrets.list(c.var.principal.userId).find((secret) => secret.name === name);
  routes.get("/", (c) => {
    const name = c.req.query("name") ?? "";
    const stored = find(c, name), { file = "", all_spaces = false, templates = [], spaces = [] } = stored ?? {};
    const ids = (targets: readonly { id: string }[]) => targets.map(({ id }) => id);
    return secretsPage(c, site, {
      name,
      file,
      all_spaces,
      templates: ids(templates),
      spaces: ids(spaces),
      mayKeepValue: stored !== undefined,
    });
  });
  routes.post("/", async (c) => {
    const form = await readForm(c);
    const draft = {
      name: form.line("name"),
      file: form.line("file"),
      all_spaces: form.flag("all_spaces"),
      templates: form.list("templates"),
      spaces: form.list("spaces"),
    };
    // A pasted key often ends with a line break, which a variable must not have.
    const value = draft.file === "" ? form.text("value").replace(/\n$/, "") : form.text("value");
    const { principal } = c.var, mayKeepValue = form.text("value") === "" && find(c, draft.name) !== undefined;
    const outcome = await personalSecrets.set(principal, mayKeepValue ? draft : { ...draft, value });
    if (outcome.kind !== "updated") {
      return await secretsPage(c, site, { ...draft, mayKeepValue }, formErrorsOf(outcome, "secret"));
    }
    const stored = find(c, draft.name),
      [warning] = stored ? secretAudienceWarnings(personalSecrets, principal.userId, stored) : [];
    const result = `${mayKeepValue ? "Kept the value of" : "Stored"} the secret ${draft.name}`;
    setFlash(c, `${result}. New terminals and commands in its spaces get it.${warning ? ` ${warning}.` : ""}`);
    return c.redirect(PATH, 303);
  });
  routes.get("/:name/delete", (c) => {
    const secret = find(c, c.req.param("name"));
    if (secret === undefined) return c.redirect(PATH, 303);
    return confirmationPage(c, site, {
      title: `Delete the secret ${secret.name}?`,
      up: { label: "Secrets", path: PATH },
      active: "/account",
      text: <p>Its value cannot be recovered. Processes that are already running keep a variable's value.</p>,
      yes: "Delete secret",
      no: { label: "Cancel", path: PATH },
    });
  });
  routes.post("/:name/delete", async (c) => {
    const outcome = await personalSecrets.remove(c.var.principal, c.req.param("name"));
    if (outcome.kind === "updated" || outcome.kind === "not_found") setFlash(c, "Deleted the secret.");
    else setFlash(c, rejectionText(outcome, "secret"), { problem: true });
    return c.redirect(PATH, 303);
  });
  return routes;
}

async function secretsPage(c: Context<SignedIn>, site: Site, draft: Draft, formErrors?: FormErrors): Promise<Response> {
  const { principal } = c.var, { resources, accounts } = site, errors = formErrors?.errors ?? {};
  const secrets = resources.personalSecrets.list(principal.userId);
  const templates = (await resources.templates.list(principal)).map(({ id, name }) => ({ value: id, label: name }));
  const spaces = site.spaces.service.list(principal, principal.userId)
    .filter(({ user_id, prebuild }) => user_id === principal.userId && !prebuild)
    .map(({ space_id, name }) => ({ value: space_id, label: name }));
  const content = (
    <>
      <ErrorSummary message={formErrors?.message} errors={errors} labels={LABELS} />
      <div class="card">
        <h2>Secrets</h2>
        <p>
          Terminals, commands and setup scripts get these as variables or files. All code in a space, and everyone it is
          shared with, can read the secrets that it receives. A value is never shown again.
        </p>
        {secrets.length === 0 && <p class="quiet">You have no secrets yet.</p>}
        {secrets.map((secret) => <SecretRow {...secret} />)}
      </div>
      {accounts.sealer.keyring.isEncrypting
        ? (
          <form class="card" method="post" action={PATH} id="secret-form" autocomplete="off">
            <h2>Add or edit a secret</h2>
            <div class="fields">
              <TextField
                name="name"
                label={LABELS.name}
                value={draft.name}
                required
                errors={errors}
                hint="For example OPENAI_API_KEY."
              />
              <TextField
                name="file"
                label={LABELS.file}
                value={draft.file}
                errors={errors}
                hint="A path such as ~/.npmrc. Leave it empty for a variable."
              />
            </div>
            <TextArea
              name="value"
              label={LABELS.value}
              value=""
              code
              required={!draft.mayKeepValue}
              errors={errors}
              hint={draft.mayKeepValue ? "Leave it empty to keep the stored value." : undefined}
            />
            <CheckGroup
              name="templates"
              label={LABELS.templates}
              choices={templates}
              chosen={draft.templates}
              errors={errors}
              hint="All your spaces of these templates receive the secret."
            />
            <CheckGroup name="spaces" label={LABELS.spaces} choices={spaces} chosen={draft.spaces} errors={errors} />
            <CheckField
              name="all_spaces"
              label={LABELS.all_spaces}
              checked={draft.all_spaces}
              errors={errors}
              hint="Includes future spaces, and those that run a repository you do not trust."
            />
            <div class="row">
              <button class="button primary" type="submit">Save secret</button>
            </div>
          </form>
        )
        : (
          <p class="notice warn">
            Storing secrets requires <code>server.encrypt</code>. Ask an operator to set it.
          </p>
        )}
    </>
  );
  return await accountSectionPage(c, site, { path: PATH, status: formErrors?.status }, content);
}

const SecretRow: FC<PersonalSecretSummary> = (secret) => {
  const { name, file, warnings } = secret;
  return (
    <>
      <div class="row">
        <span class="grow">
          <strong>{name}</strong>{" "}
          <span class="quiet">{`${file ? `file ${file}` : "variable"}, for ${describeSecretScope(secret)}`}</span>
        </span>
        <a class="button" href={`${PATH}?name=${name}#secret-form`} aria-label={`Edit ${name}`}>Edit</a>
        <a class="button" href={`${PATH}/${name}/delete`} aria-label={`Delete ${name}`}>Delete</a>
      </div>
      {warnings.map((warning) => <p class="notice warn">{`${warning}.`}</p>)}
    </>
  );
};
