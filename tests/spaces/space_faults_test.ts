import { runSpaceFaults } from "./space_faults.ts";

Deno.test("spaces converge after the server or engine is killed mid-operation", async () => {
  const engines = ["docker", "podman"] as const;
  await Promise.all(engines.map((engine) => runSpaceFaults({ engine, rounds: 5, seed: 1, report: () => {} })));
});
