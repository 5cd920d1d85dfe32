import assert from "node:assert/strict";
import { SingleHost } from "../../../tests/simulation/spaces/single_host.ts";
import { OUTPUT_CHARACTERS_MAX } from "./health.ts";
import { type CheckResult, healthCommand } from "./health_command.ts";

const MINUTE_MS = 60_000;
/** 127.0.0.1:8080 and [::]:22 listen; 5432 is the other end of a connection. */
const TABLE = `  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode
   0: 0100007F:1F90 00000000:0000 0A 00000000:00000000 00:00000000 00000000     0        0 4711 1
   1: 0100007F:1538 0100007F:8000 01 00000000:00000000 00:00000000 00000000     0        0 4712 1
  sl  local_address                         remote_address                        st tx_queue rx_queue
   0: 00000000000000000000000000000000:0016 00000000000000000000000000000000:0000 0A 00000000:00000000`;

const CASES: ReadonlyArray<readonly [type: string, config: string, output: string, code: number, CheckResult["kind"]]> =
  [
    ["tcp", "8080", TABLE, 0, "passed"],
    ["tcp", "localhost:22", TABLE, 0, "passed"],
    ["tcp", "5432", TABLE, 0, "failed"],
    ["tcp", "8080", 'exec: "head": executable file not found in $PATH', 127, "unchecked"],
    ["tcp", "8080", "", 137, "failed"],
    ["http", "http://localhost:8080/", "", 0, "passed"],
    ["http", "8080/health", "curl: (22) The requested URL returned error: 500", 22, "failed"],
    ["http", "8080", "", 127, "unchecked"],
    ["http", "", "", 3, "unchecked"],
    ["tcp", "postgres", TABLE, 0, "unchecked"],
    ["program", "pg_isready", "no response", 2, "failed"],
    ["custom", "test -f /tmp/ready", "", 1, "failed"],
  ];

for (const [type, config, output, code, kind] of CASES) {
  Deno.test(`a ${type} check of "${config}" that exits with ${code} is ${kind}`, () => {
    const template = {
      health_check_type: type,
      health_check_config: config,
      health_check_skip_ssl_verify: false,
    };
    assert.equal(healthCommand(template, { timeoutSeconds: 5 })?.read(output, code).kind, kind);
  });
}

Deno.test("a port is found behind thousands of connections", async () => {
  const directory = await Deno.makeTempDir();
  try {
    const [head, , connection, , listener] = TABLE.split("\n");
    const tables = { tcp: [head, ...Array(5_000).fill(connection)], tcp6: [head, listener] };
    for (const [name, lines] of Object.entries(tables)) {
      await Deno.writeTextFile(`${directory}/${name}`, lines.join("\n"));
    }
    const check = { health_check_type: "tcp", health_check_config: "22", health_check_skip_ssl_verify: false };
    const { command: [program, ...args], read } = healthCommand(check, { timeoutSeconds: 5 })!;
    const { stdout } = await new Deno.Command(program, {
      args: args.map((text) => text.replace("/proc/net", directory)),
    }).output();
    const seen = new TextDecoder().decode(stdout).slice(0, OUTPUT_CHARACTERS_MAX);
    assert.equal(read(seen, 0).kind, "passed");
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
});

const FAILING = { health_check_type: "program", health_check_config: "echo no database; exit 1" };

Deno.test("a space is unhealthy after three failed checks, with the reason", async () => {
  const server = new SingleHost();
  await server.begin(FAILING);
  const id = await server.ranOnce("web", "home");
  await server.run(id);
  const { phase, health, reason } = server.space(id)!.state!;
  assert.deepEqual([phase, health, reason], ["running", "unhealthy", "The health check failed: no database"]);
});

Deno.test("an unhealthy space is restarted if its template enables that", async () => {
  const server = new SingleHost();
  await server.begin({ ...FAILING, health_check_auto_restart: true });
  const id = await server.create("web", "home");
  await server.start(id);
  const sinceMs = server.space(id)!.state!.since_ms;
  await server.clock.run(5 * MINUTE_MS);
  assert.ok(server.space(id)!.state!.since_ms > sinceMs, "it was started again");
});

Deno.test("a space whose check passes is healthy", async () => {
  const server = new SingleHost();
  await server.begin({ ...FAILING, health_check_config: "exit 0" });
  const id = await server.ranOnce("web", "home");
  await server.run(id);
  assert.equal(server.space(id)!.state!.health, "healthy");
});
