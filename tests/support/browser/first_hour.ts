import type { Page } from "playwright-core";
import { DEVELOPER, OPERATOR } from "../../../src/model/accounts/mod.ts";
import { SESSION_COOKIE } from "../../../src/server/http/mod.ts";
import { ACCOUNT_SECTIONS } from "../../../src/server/ui/pages/account_layout.tsx";
import { serveUi } from "./ui_server.ts";

const PUBLIC_KEY = `ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIA${"a".repeat(42)} ann@laptop`;

/** Follows the first admin and a new developer through their first pages, and calls `seen` on each. */
export async function visitFirstHour(page: Page, seen: (name: string) => Promise<void>): Promise<void> {
  await using server = await serveUi({ runsSpaces: true, config: { encrypt: "k".repeat(32) } });
  const visit = async (name: string, path: string) => {
    await page.goto(server.url + path);
    await seen(`start-${name}`);
  };
  const arrive = async (name: string, heading: string) => {
    await page.getByRole("heading", { name: heading }).waitFor();
    await page.waitForLoadState();
    await seen(`start-${name}`);
  };
  const signIn = async (name: string) => {
    const { sessionToken: value } = await server.signIn(name);
    await page.context().addCookies([{ name: SESSION_COOKIE, value, url: server.url }]);
  };
  const { roles, templates } = server.resources;
  await roles.create(OPERATOR, DEVELOPER);
  await templates.create(OPERATOR, { name: "Debian", platform: "container", job: "image: box:1\n", with_ssh: true });

  await signIn("root");
  await visit("admin", "/");
  await page.getByRole("link", { name: "Add user" }).click();
  await arrive("new-user", "New user");
  await page.getByLabel("Username", { exact: true }).fill("ann");
  await page.getByLabel("Email", { exact: true }).fill("ann@example.com");
  await page.getByRole("button", { name: "Create user" }).click();
  await arrive("link", "Sign-in link for ann");
  const { pathname, search } = new URL((await page.locator("code.secret").textContent())!);
  await server.user("bob");
  await visit("user", "/users/ann/edit");
  await signIn("bob");
  await visit("no-role", "/");

  await page.context().clearCookies();
  await visit("password", pathname + search);
  for (const field of ["#password", "#password_again"]) await page.fill(field, "battery staple");
  await page.keyboard.press("Enter");
  await arrive("developer", "Getting started");
  await server.spaces.service.create(OPERATOR, {
    name: "shop",
    user_id: "ann",
    template_id: templates.idOf("Debian")!,
  });
  await visit("cli-missing", "/cli?platform=aarch64-apple-darwin");
  await visit("cli", `/cli?platform=${Deno.build.target}`);
  await page.getByText("ssh knot.shop").waitFor();
  await page.goto(`${server.url}/account/ssh-keys`);
  await page.getByLabel("Public key").fill(PUBLIC_KEY);
  await page.getByRole("button", { name: "Add key" }).click();
  await page.getByText("Added the SSH key").waitFor();
  await page.goto(`${server.url}/account/secrets`);
  const saveSecret = async (fields: Record<string, string>) => {
    for (const [name, text] of Object.entries(fields)) await page.locator(`#secret-form [name=${name}]`).fill(text);
    await page.getByLabel("All my spaces").check();
    await page.getByRole("button", { name: "Save secret" }).click();
  };
  await saveSecret({ name: "NPMRC", file: "~/.npmrc", value: "//registry.example/:_authToken=t" });
  await page.getByText("Stored the secret NPMRC").waitFor();
  await saveSecret({ name: "PATH", value: "t" });
  await page.getByRole("alert").filter({ hasText: "reserved" }).waitFor();
  await seen("start-account-secrets-rejected");
  await visit("account-secrets-delete", "/account/secrets/NPMRC/delete");
  for (const { path } of ACCOUNT_SECTIONS) await visit(path.slice(1).replace("/", "-"), path);
  await visit("used-link", pathname + search);
}
