import { Hono } from "hono";
import { setFlash } from "../flash.ts";
import { readForm } from "../form_body.ts";
import { rejectionText } from "../form_errors.ts";
import { CommandLine } from "../parts/card.tsx";
import type { SignedIn, Site } from "../site.ts";
import { accountSectionPage } from "./account_layout.tsx";

const PATH = "/account/service-password";

/** Builds the page that shows and generates the caller's service password. */
export function servicePasswordRoutes(site: Site): Hono<SignedIn> {
  const { access } = site.accounts;
  const versionOf = (userId: string) => site.node.get("user", userId)?.timestampOf("service_password") ?? "";
  const routes = new Hono<SignedIn>();
  routes.get("/", (c) => {
    const { service_password: password, secrets_error } = access.secrets(c.var.principal) ?? { service_password: "" };
    const content = (
      <>
        <div class="card">
          <h2>Service password</h2>
          <p>
            Templates use this password as <code>.user.service_password</code>. It does not sign you in to knot.
          </p>
          {password === undefined
            ? <p class="notice bad" role="alert">{secrets_error}</p>
            : password === ""
            ? <p class="notice warn">You have no service password, so templates receive an empty one.</p>
            : <CommandLine command={password} />}
        </div>
        <form class="card" method="post" action={PATH}>
          <h2>{password === "" ? "Generate a password" : "Replace the password"}</h2>
          <p>
            Existing spaces receive the new password with their next update. A database that has stored the old one
            keeps it until you change it there.
          </p>
          <input type="hidden" name="replaces" value={versionOf(c.var.principal.userId)} />
          <div class="row">
            <button class={password === "" ? "button primary" : "button bad"} type="submit">Generate password</button>
          </div>
        </form>
      </>
    );
    return accountSectionPage(c, site, { path: PATH, scripts: ["copy.js"] }, content);
  });
  routes.post("/", async (c) => {
    const { principal } = c.var, replaces = (await readForm(c)).line("replaces");
    // A form that is sent twice must not discard the password that its first request generated.
    if (replaces === versionOf(principal.userId)) {
      const outcome = await access.generateServicePassword(principal);
      if (outcome.kind === "updated") setFlash(c, "Generated a new service password.");
      else setFlash(c, rejectionText(outcome, "user"), { problem: true });
    }
    return c.redirect(PATH, 303);
  });
  return routes;
}
