import assert from "node:assert/strict";
import { tempDirectory } from "../fakes/temp_directory.ts";

Deno.test("three servers get certificates from pebble, form a wss cluster, and renew without losing a write", async () => {
  using directory = tempDirectory();
  const hosts = `${directory.path}/hosts`;
  await Deno.writeTextFile(
    hosts,
    `127.0.0.1 localhost\n${[1, 2, 3].map((n) => `127.0.1.${n} knot${n}.example.com\n`).join("")}`,
  );
  // Private namespaces provide the host names and ports 80 and 443, and end every process with the scenario.
  const namespaces = ["--net", "--mount", "--pid", "--fork", "--mount-proc", "--kill-child"];
  const script = 'ip link set lo up && mount --bind "$0" /etc/hosts && exec "$@"';
  const scenario = [Deno.execPath(), "run", "-A", `${import.meta.dirname}/acme_scenario.ts`, directory.path];
  const { code, stderr } = await new Deno.Command("unshare", {
    args: [...namespaces, "sh", "-c", script, hosts, ...scenario],
  }).output();
  assert.equal(code, 0, new TextDecoder().decode(stderr));
});
