import type { Page } from "playwright-core";
import { ADMIN_ROLE_ID } from "../../../src/cluster/records/mod.ts";
import { PASSWORD } from "../in_process/accounts_fixture.ts";
import { serveUi } from "./ui_server.ts";

const CODES = { totp: { enabled: true, window: 1, issuer: "Knot" } } as const;

const TRIED = [
  { address: "knot1.internal:3100", result: "is unreachable" },
  { address: "knot2.internal:3100", result: "has no data yet" },
];

/** Visits the pages shown before sign-in and on errors, and calls `seen` on each. */
export async function visitSignedOutPages(page: Page, seen: (name: string) => Promise<void>): Promise<void> {
  const visit = async (name: string, address: string) => {
    await page.goto(address);
    await seen(name);
  };
  await using empty = await serveUi({ ready: false });
  await visit("set-up", `${empty.url}/setup`);
  await visit("set-up-refused", `${empty.url}/setup?token=old`);
  empty.node.setReadiness({ kind: "joining", tried: TRIED });
  await visit("joining", empty.url);

  await using server = await serveUi({ config: CODES });
  await server.user("ann", { roles: [ADMIN_ROLE_ID] });
  await visit("lost", `${server.url}/nowhere`);
  await visit("code-question", `${server.url}/login`);
  await page.getByLabel("Email").fill("ann@example.com");
  await page.getByLabel("Password").fill(PASSWORD);
  await page.getByRole("button", { name: "Sign in" }).click();
  await page.getByRole("heading", { name: "Set up two-factor authentication" }).waitFor();
  await seen("code-secret");
  server.resources.groups.page = () => {
    throw new Error("A mistake of ours");
  };
  await visit("failure", `${server.url}/groups`);
}
