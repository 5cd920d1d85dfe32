import { type Context, Hono } from "hono";
import { pairingCode } from "../../../base/mod.ts";
import { setFlash } from "../flash.ts";
import { readForm } from "../form_body.ts";
import { TextField } from "../parts/fields.tsx";
import { confirmationPage } from "../parts/confirmation_page.tsx";
import { type FormErrors, formErrorsOf } from "../form_errors.ts";
import type { SignedIn, Site } from "../site.ts";

const HOST_LENGTH_MAX = 64;

/**
 * The page that `knot connect` opens. The CLI generates the token and sends only its hash, so the secret never passes
 * through the browser, and the browser may be on another machine.
 */
export function authorizeCliRoutes(site: Site): Hono<SignedIn> {
  const path = "/:hash{[0-9a-f]{64}}";
  return new Hono<SignedIn>()
    .get(path, (c) => authorizePage(c, site))
    .post(path, async (c) => {
      const hash = c.req.param("hash")!;
      const code = (await readForm(c)).line("code");
      const digits = (text: string) => text.replace(/\D/g, "");
      if (digits(code) !== digits(pairingCode(hash))) {
        const invalid = { kind: "invalid", fields: { code: "does not match the code in your terminal" } } as const;
        return authorizePage(c, site, formErrorsOf(invalid, "token"), code);
      }
      if (site.accounts.tokens.findHashed(hash)?.userId !== c.var.principal.userId) {
        const created = await site.resources.tokens.create(c.var.principal, { name: `knot connect on ${hostOf(c)}` });
        const outcome = created.kind === "created" ? await site.accounts.tokens.replaceHash(created.id, hash) : created;
        if (outcome.kind !== "updated") return authorizePage(c, site, formErrorsOf(outcome, "token"), code);
      }
      setFlash(c, "Authorized the knot CLI. You can return to your terminal.");
      return c.redirect("/account/tokens", 303);
    });
}

function hostOf(c: Context): string {
  return c.req.query("host")?.replace(/[^\w.-]/g, "").slice(0, HOST_LENGTH_MAX) || "unknown";
}

function authorizePage(
  c: Context<SignedIn>,
  site: Site,
  formErrors?: FormErrors,
  code = "",
): Response | Promise<Response> {
  const text = (
    <>
      <p>
        The knot CLI on <strong>{hostOf(c)}</strong>{" "}
        requests an API token with all of your permissions. Continue only if you ran <code>knot connect</code>{" "}
        yourself, and never enter a code that someone sent you.
      </p>
      <TextField
        name="code"
        label="Code from your terminal"
        value={code}
        inputmode="numeric"
        autocomplete="off"
        required
        autofocus
        errors={formErrors?.errors ?? {}}
      />
    </>
  );
  const up = { label: "My account", path: "/account" };
  const no = { label: "Cancel", path: up.path };
  return confirmationPage(
    c,
    site,
    { title: "Authorize the knot CLI", up, text, yes: "Authorize", no, tone: "primary" },
    formErrors,
  );
}
