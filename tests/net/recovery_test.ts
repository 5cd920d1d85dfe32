import assert from "node:assert/strict";
import { join } from "node:path";
import { ADMIN, type ApiClient, knot, until, withServer } from "../support/mod.ts";

/** A server that has not exited by then counts as started. */
const EXIT_MS_MAX = 10_000;
/** Enough rows for a file of many pages. */
const VARIABLES = 60;

/** Damage to a stopped or killed server's files, and the expected outcome. */
interface Damage {
  readonly what: string;
  /** How the previous process exited. A kill leaves `-wal` and `-shm` files. */
  readonly ended: "stopped" | "killed";
  readonly corrupt: (database: string) => Promise<void>;
  /** The expected startup error, or absent if the server must start with all its data. */
  readonly rejection?: RegExp;
}

const DAMAGES: readonly Damage[] = [
  { what: "a truncated database", ended: "stopped", corrupt: half, rejection: /knot\.db".*malformed.*--reseed/ },
  { what: "a truncated last page", ended: "stopped", corrupt: tornPage, rejection: /knot\.db".*is truncated/ },
  { what: "a truncated database whose pages are all in the -wal file", ended: "killed", corrupt: tornPage },
  {
    what: "a database overwritten in the middle",
    ended: "stopped",
    corrupt: overwriteMiddle,
    rejection: /knot\.db".*malformed/,
  },
  {
    what: "an emptied database",
    ended: "stopped",
    corrupt: (path) => Deno.truncate(path),
    rejection: /empty.*--reseed/,
  },
  {
    what: "a text file in place of the database",
    ended: "stopped",
    corrupt: (path) => Deno.writeTextFile(path, "Dear Ann, the weather here is fine. ".repeat(20)),
    rejection: /knot\.db".*not a database.*--reseed/,
  },
  {
    what: "a directory in place of the database",
    ended: "stopped",
    corrupt: directory,
    rejection: /knot\.db".*(that directory|must be a file)/,
  },
  {
    what: "no -wal file",
    ended: "killed",
    corrupt: (path) => Deno.remove(`${path}-wal`),
    rejection: /knot\.db-wal.*missing/,
  },
  { what: "only a -wal file", ended: "killed", corrupt: (path) => Deno.remove(path), rejection: /only its log/ },
  { what: "no -shm file", ended: "killed", corrupt: (path) => Deno.remove(`${path}-shm`) },
  { what: "a torn -shm file", ended: "killed", corrupt: (path) => Deno.truncate(`${path}-shm`, 100) },
  { what: "a torn end of the -wal file", ended: "killed", corrupt: tornLogEnd },
];

for (const { what, ended, corrupt, rejection } of DAMAGES) {
  const outcome = rejection === undefined ? "starts with" : "exits with a one-line error for";
  Deno.test(`a ${ended} server ${outcome} ${what}`, () =>
    withServer(async (server) => {
      const admin = await server.api.signIn(ADMIN.email, ADMIN.password);
      await write(admin, VARIABLES);
      await (ended === "stopped" ? server.stop() : server.kill());
      await corrupt(join(server.dataDir, "knot.db"));
      if (rejection === undefined) {
        await server.start();
        await server.ready();
        return assert.equal(await count(admin), VARIABLES);
      }
      const check = await knot(["admin", "check", "--config", server.configFile]);
      await server.spawn();
      await until("the server exits", EXIT_MS_MAX, () => server.process.ended !== undefined);
      for (
        const { code, lines } of [{ code: check.code, lines: check.stderr.trim().split("\n") }, {
          code: server.process.ended!.code,
          lines: server.process.lines,
        }]
      ) {
        assert.equal(code, 1, lines.join("\n"));
        assert.match(lines.join("\n"), rejection);
        assert.equal(lines.length, 1, `one line, not:\n${lines.join("\n")}`);
      }
    }));
}

Deno.test("knot admin check counts and validates rows, online and offline", () =>
  withServer(async (server) => {
    await write(await server.api.signIn(ADMIN.email, ADMIN.password), 7);
    const running = await knot(["admin", "check", "--config", server.configFile]);
    assert.equal(running.code, 0, running.stderr);
    await server.stop();
    const stopped = await knot(["admin", "check", "--config", server.configFile]);
    assert.equal(stopped.code, 0, stopped.stderr);
    for (const { stdout } of [running, stopped]) assert.match(stdout, /^template_variable +7$.*No problems found/ms);
    await server.start();
    await server.ready();
  }));

async function half(path: string): Promise<void> {
  await Deno.truncate(path, Math.floor((await Deno.stat(path)).size / 2));
}

async function tornPage(path: string): Promise<void> {
  const { size } = await Deno.stat(path);
  await Deno.truncate(path, Math.max(50, size - 1_000));
}

async function overwriteMiddle(path: string): Promise<void> {
  using file = await Deno.open(path, { write: true });
  await file.seek(4_096, Deno.SeekMode.Start);
  const size = (await file.stat()).size;
  await file.write(new Uint8Array(size - 4_096).map((_, index) => index * 7));
}

async function directory(path: string): Promise<void> {
  await Deno.remove(path);
  await Deno.mkdir(path);
}

/** Simulates a write interrupted by a power loss, after complete frames. */
async function tornLogEnd(path: string): Promise<void> {
  using file = await Deno.open(`${path}-wal`, { append: true });
  await file.write(new Uint8Array(1_000).fill(7));
}

async function write(admin: ApiClient, variables: number): Promise<void> {
  for (let index = 0; index < variables; index++) {
    await admin.create("/api/templatevars", { name: `kept_${index}`, value: "x".repeat(500), zones: [] });
  }
}

async function count(admin: ApiClient): Promise<number> {
  return (await admin.get("/api/templatevars")).variables.length;
}
