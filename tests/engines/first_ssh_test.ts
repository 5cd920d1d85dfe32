import assert from "node:assert/strict";
import { openBrowser } from "../support/browser/browser.ts";
import { DEADLINE_MS } from "../support/engines/ssh_client.ts";
import { createSshSpace, startSshFixture } from "../support/engines/ssh_fixture.ts";

Deno.test("a new developer gets from a sign-in link to ssh with the commands that the web UI shows", async () => {
  await using fixture = await startSshFixture("docker", "udp");
  await using browser = await openBrowser();
  const { entry, host, machine } = fixture, email = "ann@example.com", password = "battery staple";
  await createSshSpace(host, "box");
  const { role_id } = await host.get("/api/roles/Developer");
  await host.create("/api/users", { username: "ann", email, roles: [role_id], no_password: true });
  const { url } = await host.create("/api/users/ann/sign-in-link", {});

  const page = await browser.newPage();
  page.setDefaultTimeout(DEADLINE_MS);
  await page.goto(url.replace(host.url, entry.url)); // A link works on every server.
  for (const field of ["#password", "#password_again"]) await page.fill(field, password);
  await page.keyboard.press("Enter");
  await page.locator("#getting-started").getByRole("link", { name: "Create space" }).click();
  await page.getByRole("button", { name: "Create and start" }).click();
  await page.getByText("Running", { exact: true }).first().waitFor();
  await page.getByRole("navigation", { name: "Main" }).getByRole("link", { name: "Install the CLI" }).click();
  const command = async (step: string) => (await page.locator(`#${step} code.secret`).textContent())!;

  // A server that runs from source has no executable to offer.
  if (Deno.env.has("KNOT_BINARY")) {
    const [download] = (await command("download")).split(" && ");
    await machine.run(`${download}; install knot bin/; cmp bin/knot '${Deno.env.get("KNOT_BINARY")}'`);
  }
  const output = await machine.run(`unset KNOT_SERVER KNOT_TOKEN
    printf '%s\\n' '${email}' '${password}' | ${await command("connect")}
    echo y | script -qec '${await command("ssh")}' /dev/null
    ${await command("space")} echo inside`);
  assert.match(output, /\ninside$/);
  await page.goto(entry.url);
  assert.equal(await page.locator("#getting-started").count(), 0);
});
