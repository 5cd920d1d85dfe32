import { runIsolated } from "./isolated_scenario.ts";

Deno.test("three servers get certificates from pebble, form a wss cluster, and renew without losing a write", async () => {
  await runIsolated("acme_scenario.ts", ["knot1.example.com", "knot2.example.com", "knot3.example.com"]);
});
