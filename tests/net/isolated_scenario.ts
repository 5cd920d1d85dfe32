import assert from "node:assert/strict";
import { tempDirectory } from "../fakes/temp_directory.ts";

/**
 * Runs a script of this directory in private namespaces, and fails if it does. There, `hosts` resolve to distinct loopback
 * addresses, every port is free, and all processes end with the script. Its first argument is a scratch directory.
 */
export async function runIsolated(
  script: string,
  hosts: readonly string[],
  args: readonly string[] = [],
): Promise<void> {
  using directory = tempDirectory();
  const hostsFile = `${directory.path}/hosts`;
  const entries = hosts.map((name, index) => `127.0.1.${index + 1} ${name}\n`);
  await Deno.writeTextFile(hostsFile, `127.0.0.1 localhost\n${entries.join("")}`);
  const namespaces = ["--net", "--mount", "--pid", "--fork", "--mount-proc", "--kill-child"];
  const prepare = 'ip link set lo up && mount --bind "$0" /etc/hosts && exec "$@"';
  const scenario = [Deno.execPath(), "run", "-A", `${import.meta.dirname}/${script}`, directory.path, ...args];
  const { code, stderr } = await new Deno.Command("unshare", {
    args: [...namespaces, "sh", "-c", prepare, hostsFile, ...scenario],
    env: { NO_PROXY: "*" },
  }).output();
  assert.equal(code, 0, new TextDecoder().decode(stderr));
}
