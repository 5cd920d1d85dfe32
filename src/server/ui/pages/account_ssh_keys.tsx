import { type Context, Hono } from "hono";
import type { FC } from "hono/jsx";
import {
  authorizedKeysProblem,
  parseAuthorizedKeys,
  type SshKey,
  type UpdateOutcome,
} from "../../../model/accounts/mod.ts";
import { setFlash } from "../flash.ts";
import { readForm } from "../form_body.ts";
import { type FormErrors, formErrorsOf, rejectionText } from "../form_errors.ts";
import { ErrorSummary, TextArea } from "../parts/fields.tsx";
import { State } from "../parts/state.tsx";
import { Table } from "../parts/table.tsx";
import type { SignedIn, Site } from "../site.ts";
import { accountSectionPage } from "./account_layout.tsx";

const PATH = "/account/ssh-keys";
const LABELS = { ssh_public_key: "Public key" } as const;

/** Builds the page that lists, adds and removes the caller's public keys. */
export function sshKeyRoutes(site: Site): Hono<SignedIn> {
  const { users } = site.resources;
  /** Removes the lines of the keys with these fingerprints, and appends `added`. */
  const replaceKeys = ({ var: { principal } }: Context<SignedIn>, fingerprints: readonly string[], added = "") => {
    const kept = (users.get(principal, principal.userId)?.ssh_public_key ?? "").split("\n")
      .filter((line) => !parseAuthorizedKeys(line).some(({ fingerprint }) => fingerprints.includes(fingerprint)));
    return users.update(principal, principal.userId, { ssh_public_key: [...kept, added].filter(Boolean).join("\n") });
  };
  return new Hono<SignedIn>()
    .get("/", (c) => sshKeysPage(c, site))
    .post("/", async (c) => {
      const text = (await readForm(c, { bytesMax: users.kind.bodyBytesMax })).text("ssh_public_key").trim();
      const fingerprints = parseAuthorizedKeys(text).map(({ fingerprint }) => fingerprint);
      const problem = authorizedKeysProblem(text) ?? (fingerprints.length === 0 ? "is required" : undefined);
      const outcome: UpdateOutcome = problem === undefined
        ? await replaceKeys(c, fingerprints, text)
        : { kind: "invalid", fields: { ssh_public_key: problem } };
      if (outcome.kind !== "updated") return sshKeysPage(c, site, text, formErrorsOf(outcome, "user"));
      setFlash(c, "Added the SSH key.");
      return c.redirect(PATH, 303);
    })
    .post("/delete", async (c) => {
      const outcome = await replaceKeys(c, [(await readForm(c)).line("fingerprint")]);
      if (outcome.kind === "updated") setFlash(c, "Removed the SSH key.");
      else setFlash(c, rejectionText(outcome, "user"), { problem: true });
      return c.redirect(PATH, 303);
    });
}

function sshKeysPage(
  c: Context<SignedIn>,
  site: Site,
  text = "",
  formErrors?: FormErrors,
): Response | Promise<Response> {
  const errors = formErrors?.errors ?? {};
  const content = (
    <>
      <SshKeysCard keys={site.accounts.sshKeys.list(c.var.principal.userId)} />
      <form method="post" action={PATH} class="card">
        <h2>Add a key</h2>
        <ErrorSummary message={formErrors?.message} errors={errors} labels={LABELS} />
        <TextArea
          name="ssh_public_key"
          label={LABELS.ssh_public_key}
          value={text}
          code
          required
          errors={errors}
          hint="The contents of a file such as ~/.ssh/id_ed25519.pub. To create one, run ssh-keygen -t ed25519."
        />
        <button class="button primary" type="submit">Add key</button>
      </form>
    </>
  );
  return accountSectionPage(c, site, { path: PATH, status: formErrors?.status, scripts: ["form.js"] }, content);
}

const RemoveForm: FC<{ sshKey: SshKey }> = ({ sshKey: { fingerprint, comment } }) => (
  <form method="post" action={`${PATH}/delete`}>
    <input type="hidden" name="fingerprint" value={fingerprint} />
    <button class="button" type="submit" aria-label={`Remove key ${comment || fingerprint}`}>Remove</button>
  </form>
);

/** The user's public keys, and whether each can authenticate. */
const SshKeysCard: FC<{ keys: readonly SshKey[] }> = ({ keys }) => (
  <section class="card" aria-labelledby="ssh-keys">
    <h2 id="ssh-keys">SSH keys</h2>
    {keys.length === 0
      ? (
        <p>
          You have no SSH keys. Add one below, or <a href="/cli#ssh">let the CLI upload it</a>.
        </p>
      )
      : (
        <Table
          label="SSH keys"
          rows={keys}
          columns={[
            {
              label: "Key",
              value: ({ comment, type }) => comment || type,
            },
            {
              label: "Fingerprint",
              breakable: true,
              cell: ({ fingerprint }) => <code title={fingerprint}>{fingerprint.slice(0, 19)}…</code>,
            },
            { label: "Status", cell: ({ problem }) => <KeyStatus problem={problem} /> },
            { label: "Remove", isUntitled: true, cell: (key) => <RemoveForm sshKey={key} /> },
          ]}
        />
      )}
  </section>
);

const KeyStatus: FC<{ problem: string | undefined }> = ({ problem }) =>
  problem === undefined ? <State kind="good" label="Active" /> : (
    <>
      <State kind="warn" label="Not usable" />
      <p class="hint">{problem}</p>
    </>
  );
