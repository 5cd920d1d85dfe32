import assert from "node:assert/strict";
import { until } from "../support/mod.ts";
import { TEST_IMAGE } from "../support/engines/real_engine.ts";
import { withSpaceHost } from "../support/engines/space_host.ts";

/** The image has no curl, and its wget crashes. */
const CURL = `echo 'case "$*" in *8081*) echo refused; exit 7;; esac' >/bin/curl; chmod +x /bin/curl`;
/** Listens on loopback, so it is reachable only from inside the container. */
const COMMAND = ["sh", "-c", `${CURL}; exec httpd -f -p 127.0.0.1:8080`];
const JOB = `image: ${TEST_IMAGE}\ncommand: ${JSON.stringify(COMMAND)}\n`;
const KNOWN_MS_MAX = 90_000;

const CHECKS: ReadonlyArray<readonly [type: string, config: string, isHealthy: boolean, reason: RegExp]> = [
  ["tcp", "8080", true, /^$/],
  ["tcp", "8081", false, /nothing listens on port 8081/],
  ["http", "http://127.0.0.1:8080/", true, /^$/],
  ["http", "8081", false, /refused/],
  ["program", "test -d /proc/1", true, /^$/],
  ["custom", "echo not yet; exit 3", false, /not yet/],
];

Deno.test("health checks run inside of containers", () =>
  withSpaceHost("docker", async (host) => {
    const { api } = host;
    const ids: string[] = [];
    for (const [at, [type, config]] of CHECKS.entries()) {
      const check = { health_check_type: type, health_check_config: config, health_check_interval: 5 };
      const template = { name: `t${at}`, platform: "docker", job: JOB, ...check, health_check_max_failures: 1 };
      const { template_id } = await api.create("/api/templates", template);
      ids.push((await host.start(template_id)).id);
    }
    for (const [at, [type, config, isHealthy, reason]] of CHECKS.entries()) {
      const space = await until(`the health of ${type} ${config} is known`, KNOWN_MS_MAX, async () => {
        const space = await api.get(`/api/spaces/${ids[at]}`);
        if (!space.health_known) throw new Error(`${space.state}: ${space.reason}`);
        return space;
      });
      assert.equal(space.healthy, isHealthy, `${type} ${config}: ${space.reason}`);
      assert.match(space.reason, reason);
    }
  }));
