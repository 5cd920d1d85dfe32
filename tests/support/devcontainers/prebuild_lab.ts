/** A server with real engines, private repositories, and users who can read different parts of them. */
import assert from "node:assert/strict";
import { Permission } from "../../../src/model/accounts/mod.ts";
import type { EngineName } from "../../../src/runtime/drivers/mod.ts";
import { programRoot } from "../engines/postgres_image.ts";
import type { RealEngine } from "../engines/real_engine.ts";
import { TIMEOUT_MS } from "../engines/web_cluster.ts";
import { ADMIN, type ApiClient, Cluster, FatalCheckError, ProgressWatch, until } from "../mod.ts";
import { releaseBinary } from "../releases.ts";
import { runShell } from "../run_shell.ts";
import { Forge, FORGE_HOST, writeFiles } from "./forge.ts";

/** Has Git and GNU cp. */
export const GIT_IMAGE = `${FORGE_HOST}/acme/git`;
/** Every value of the builder's account contains this word, so that one search finds any of them. */
export const BUILDER = "wallace";

/** `ben` can read every repository, `cat` all but `vault`, and `dan` none. */
type Username = typeof BUILDER | "ben" | "cat" | "dan";

/** The parts of a prebuild test. */
export interface PrebuildLab {
  readonly forge: Forge;
  readonly engines: readonly RealEngine[];
  readonly cluster: Cluster;
  readonly admin: ApiClient;
  readonly users: Readonly<Record<Username, ApiClient>>;
}

/**
 * Starts a lab, whose parts are added to `stack`. With `withOldHost`, the second engine belongs to a server of knot 0.4
 * in zone `gb`, which the caller starts.
 */
export async function startPrebuildLab(
  stack: AsyncDisposableStack,
  names: readonly EngineName[],
  { withOldHost = false } = {},
): Promise<PrebuildLab> {
  const forge = stack.use(await Forge.create()), { directory } = forge, engines: RealEngine[] = [];
  const passwords = (...users: string[]) => users.map((user) => `${user}:{PLAIN}${user}-token\n`).join("");
  const vault = `location /git/vault.git/ { root ${directory}; auth_basic git; auth_basic_user_file vault; }\n$&`;
  await writeFiles(directory, {
    "htpasswd": passwords(BUILDER, "ben", "cat"),
    "vault": passwords(BUILDER, "ben"),
    "nginx.conf": (await Deno.readTextFile(`${directory}/nginx.conf`)).replace("location /git/", vault),
  });
  await programRoot(`${directory}/root`, [
    "/usr/bin/cp",
    "/usr/bin/dash",
    "/usr/bin/git",
    ...["remote-https", "submodule", "sh-setup", "sh-i18n", "sh-i18n--envsubst"].map((name) =>
      `/usr/lib/git-core/git-${name}`
    ),
    ...["dl", "m", "pthread", "rt", "util"].map((name) => `/lib/*-linux-gnu/lib${name}.so.?`),
  ]);
  await runShell('ln -sf /usr/bin/dash "$1/root/bin/sh"', directory); // The shell of BusyBox prefers its own cp.
  for (const name of names) {
    const engine = stack.use(await forge.startEngine(name));
    engines.push(engine);
    await runShell(
      `tar -C "$1/root" -c . | docker -H "$2" import -c 'ENV PATH=/usr/local/bin:/usr/bin:/bin' - ${GIT_IMAGE}:latest`,
      directory,
      engine.host,
    );
  }
  const serverArgs = (index: number) =>
    (withOldHost ? [engines[index]] : engines).flatMap(({ name, host }) => [`--${name}-host`, host]);
  const progress = new ProgressWatch({ stalledAfterMs: TIMEOUT_MS });
  const cluster = stack.use(
    await Cluster.prepare({ servers: withOldHost ? 2 : 1, transport: "wss", serverArgs, progress }),
  );
  const [first, old] = cluster.servers;
  if (withOldHost) old.binary = await releaseBinary("0.4");
  await first.start();
  await cluster.setUp();
  await first.ready();
  const admin = await first.api.signIn(ADMIN.email, ADMIN.password);
  const permissions = [Permission.UseSpaces, Permission.RunCommands, Permission.ViewLogs];
  const { role_id } = await admin.create("/api/roles", { name: "Developers", permissions });
  const signUp = async (username: Username) => {
    const email = `${username}@example.com`, { password } = ADMIN, service_password = `${username}-service-password`;
    await admin.create("/api/users", { username, email, password, service_password, active: true, roles: [role_id] });
    const api = await admin.signIn(email, password);
    const credential = { host: FORGE_HOST, username, token: `${username}-token` };
    assert.equal((await api.request("POST", "/api/users/whoami/git-credentials", credential)).status, 200);
    return api;
  };
  const [wallace, ben, cat, dan] = await Promise.all(([BUILDER, "ben", "cat", "dan"] as const).map(signUp));
  return { forge, engines, cluster, admin, users: { wallace, ben, cat, dan } };
}

/** Runs Git commands in the working copy of a published repository, and publishes its branches and tags again. */
export async function push({ directory }: Forge, name: string, script: string): Promise<void> {
  await runShell(
    `cd "$1/work/$2"; git config user.name Test; git config user.email test@example.com
    ${script}
    git push -q --mirror "$1/git/$2.git"; git -C "$1/git/$2.git" update-server-info`,
    directory,
    name,
  );
}

/** Waits until the only host has a ready prebuild of a template's first entry, and returns the ID of its space. */
export function readyPrebuild({ admin }: Pick<PrebuildLab, "admin">, templateId: string): Promise<string> {
  return until("the prebuild is ready", TIMEOUT_MS, async () => {
    const { prebuilds: [state] } = await admin.get(`/api/templates/${templateId}/prebuilds`);
    if (state?.error) throw new FatalCheckError(state.error);
    return state?.status === "ready" && state.space_id;
  });
}
