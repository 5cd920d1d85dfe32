import { dirname, join } from "node:path";
import { type ApiClient, Cluster, type ClusterTransport, FatalCheckError, until } from "../mod.ts";
import { startEngine, TEST_IMAGE } from "./real_engine.ts";

/** Long enough to install code-server on an overloaded machine. */
export const TIMEOUT_MS = 360_000;

/** Returns the directory above the `bin` that holds a program on PATH, after resolving links. */
export function installationOf(program: string): string {
  const { success, stdout } = new Deno.Command("sh", { args: ["-c", 'command -v "$0"', program] }).outputSync();
  if (!success) throw new Error(`${program} is not on PATH; .ci/run shows how to install it`);
  return dirname(dirname(Deno.realPathSync(new TextDecoder().decode(stdout).trim())));
}

/** Returns a job for the busybox test image with this machine's glibc, and with `mounts` as `SOURCE:TARGET`. */
export function glibcJob(mounts: readonly string[]): string {
  const libraries = [join("/lib", `${Deno.build.arch}-linux-gnu`), "/lib64"].map((path) => `${path}:${path}`);
  const volumes = [...libraries, ...mounts].map((mount) => `${mount}:ro`);
  return `image: ${TEST_IMAGE}\ncommand: [sleep, "86400"]\nenvironment: [HOME=/root]\nvolumes: ${
    JSON.stringify(volumes)
  }`;
}

/** Starts two servers, of which only the second has an engine. Requests to the first therefore cross a link. */
export async function startWebCluster(
  options: { transport: ClusterTransport; serverArgs?: (index: number, port: number) => readonly string[] },
) {
  await using stack = new AsyncDisposableStack();
  const engine = stack.use(await startEngine("docker"));
  const serverArgs = (index: number, port: number) => [
    ...index === 1 ? ["--docker-host", engine.host] : [],
    ...options.serverArgs?.(index, port) ?? [],
  ];
  const cluster = stack.use(await Cluster.start({ servers: 2, transport: options.transport, serverArgs }));
  const [entry, host] = await cluster.signIn();
  const owned = stack.move();
  return { cluster, entry, host, [Symbol.asyncDispose]: () => owned.disposeAsync() };
}

/** Creates a space, waits until it is running, and returns its ID. */
export async function startSpace(
  api: ApiClient,
  fields: { name: string; template_id: string; repo?: string; branch?: string },
): Promise<string> {
  const { space_id } = await until("the space is placed", TIMEOUT_MS, () => api.create("/api/spaces", fields));
  await api.request("POST", `/api/spaces/${space_id}/start`);
  await until("the space is running", TIMEOUT_MS, async () => {
    const { state, reason } = await api.get(`/api/spaces/${space_id}`);
    if (state === "failed") throw new FatalCheckError(reason);
    return state === "running";
  });
  return space_id;
}

/** Runs a shell script in a space and returns its output. */
export async function shell(api: ApiClient, space: string, script: string, ...args: string[]): Promise<string> {
  const request = { command: "sh", args: ["-c", script, "sh", ...args] };
  const { body } = await api.request("POST", `/api/spaces/${space}/run-command`, request);
  if (!body.success) throw new Error(`${script}: ${JSON.stringify(body)}`);
  return body.output;
}

/** Waits until a port is discovered as listening, and returns its URL on the server of `api`. */
export function portUrl(api: ApiClient, space: string, port: number): Promise<string> {
  return until(`port ${port} is listening`, TIMEOUT_MS, async () => {
    const { ports, discovery_error } = await api.get(`/api/spaces/${space}/ports`);
    if (discovery_error) throw new Error(discovery_error);
    return ports.find((one: { port: number; listening: boolean }) => one.port === port && one.listening)?.url;
  });
}
