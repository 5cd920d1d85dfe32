import { type ApiFixture, apiFixture } from "./api_fixture.ts";
import { PASSWORD } from "./accounts_fixture.ts";
import { ADMIN_ROLE_ID } from "../../../src/cluster/records/mod.ts";
import type { Io } from "../../../src/cli/io/io.ts";
import { type Ran, runIn } from "../../../src/cli/run_fixture.ts";

/** Path of the CLI's connection file in tests. */
export const CONNECTION = "/home/ann/.config/knot/connection.json";

/** A CLI connected to an in-process API. */
export interface CliFixture extends AsyncDisposable {
  readonly server: ApiFixture;
  /** The in-memory file system, by path. */
  readonly files: Map<string, string>;
  /** The requests sent so far, such as `PUT /api/groups/…`, with their bodies. */
  readonly requests: Array<{ readonly call: string; readonly body?: string }>;
  /** Runs `knot …`; `input` is piped in. */
  run(args: readonly string[], input?: string, io?: Partial<Io>): Promise<Ran>;
}

/** Creates a CLI for the admin Ann, who is signed in unless `connected` is false. */
export async function cliFixture(
  { connected = true, config }: { connected?: boolean } & Parameters<typeof apiFixture>[0] = {},
): Promise<CliFixture> {
  const server = await apiFixture({ config });
  await server.user("ann", { roles: [ADMIN_ROLE_ID] });
  const files = new Map<string, string>();
  const requests: CliFixture["requests"] = [];
  const run: CliFixture["run"] = (args, input = "", more = {}) => {
    const io: Partial<Io> = {
      home: "/home/ann",
      readFile: (path) => {
        const text = files.get(path);
        if (text === undefined) throw new Deno.errors.NotFound("No such file");
        return text;
      },
      readInput: () => Promise.resolve(input),
      writePrivateFile: (path, text) => void files.set(path, text),
      removeFile: (path) => void files.delete(path),
      fetch: async (url, { method, headers, body }) => {
        requests.push({
          call: `${method} ${new URL(url).pathname}`,
          body: typeof body === "string" ? body : undefined,
        });
        const request = new Request(url, { method, headers, body });
        return await server.api.app.fetch(request, {
          remoteAddr: { transport: "tcp", hostname: "192.0.2.1", port: 1 },
        });
      },
      ...more,
    };
    return runIn({ io }, ...args);
  };
  if (connected) await run(["connect", "http://127.0.0.1:3000"], `ann@example.com\n${PASSWORD}\n`);
  return { server, files, requests, run, [Symbol.asyncDispose]: () => server[Symbol.asyncDispose]() };
}
