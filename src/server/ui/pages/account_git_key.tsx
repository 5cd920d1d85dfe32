import { Hono } from "hono";
import { setFlash } from "../flash.ts";
import { readForm } from "../form_body.ts";
import { CommandLine } from "../parts/card.tsx";
import { rejectionText } from "../form_errors.ts";
import type { SignedIn, Site } from "../site.ts";
import { accountSectionPage } from "./account_layout.tsx";

const PATH = "/account/git-key";

/** Builds the page that shows and replaces the caller's Git key. */
export function gitKeyRoutes(site: Site): Hono<SignedIn> {
  const { gitKeys } = site.resources;
  const routes = new Hono<SignedIn>();
  routes.get("/", async (c) => {
    const key = await gitKeys.publicKey(c.var.principal.userId);
    const content = (
      <>
        <div class="card">
          <h2>Git key</h2>
          <p>Add this key to your account on the Git server, and use SSH URLs for private repositories.</p>
          {key.kind === "key"
            ? <CommandLine command={key.publicKey} />
            : <p class="notice bad">{rejectionText(key, "user")}</p>}
        </div>
        <form class="card" method="post" action={PATH}>
          <h2>Replace the key</h2>
          <p>
            Anyone who can run commands in one of your spaces can read the private key. After replacing it, remove the
            old key from your Git servers and add the new one.
          </p>
          <input type="hidden" name="replaces" value={key.kind === "key" ? key.publicKey : ""} />
          <div class="row">
            <button class="button bad" type="submit">Replace key</button>
          </div>
        </form>
      </>
    );
    return await accountSectionPage(c, site, { path: PATH, scripts: ["copy.js"] }, content);
  });
  routes.post("/", async (c) => {
    const replaces = (await readForm(c)).line("replaces"), current = await gitKeys.publicKey(c.var.principal.userId);
    // A form that is sent twice must not discard the key that its first request created.
    const outcome = current.kind === "key" && current.publicKey !== replaces
      ? current
      : await gitKeys.rotate(c.var.principal);
    if (outcome.kind === "key") setFlash(c, "Replaced your Git key.");
    else setFlash(c, rejectionText(outcome, "user"), { problem: true });
    return c.redirect(PATH, 303);
  });
  return routes;
}
