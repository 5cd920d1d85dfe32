import assert from "node:assert/strict";
import { fakeIo } from "../run_fixture.ts";
import { rejectionOf } from "./rejection.ts";

function rejectionAfter(response: Response) {
  const env = { KNOT_SERVER: "https://knot.example.com", KNOT_TOKEN: "token" };
  return rejectionOf(fakeIo({ io: { env, fetch: () => Promise.resolve(response) } }), "/proxy/spaces/shop/ssh");
}

Deno.test("a user who is revoked during an outage gets the same message as one who is connected", async () => {
  const denied = (status: number, error: string) => rejectionAfter(Response.json({ error }, { status }));
  assert.equal(await denied(404, "No space found"), "Your access to this space has ended");
  assert.equal(await denied(403, "SSH is disabled"), "Your access to this space has ended: SSH is disabled");
  assert.match(await denied(401, "Unauthorized") ?? "", /^Your access to this space has ended: .* Run knot connect/);
});

Deno.test("a captive portal or a failing server does not end a session", async () => {
  assert.equal(await rejectionAfter(new Response("Sign in to the Wi-Fi", { status: 403 })), undefined);
  assert.equal(await rejectionAfter(Response.json({ error: "Failed" }, { status: 500 })), undefined);
});
