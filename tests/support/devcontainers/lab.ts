import { STARTER_TEMPLATES } from "../../../src/model/templates/mod.ts";
import type { EngineName } from "../../../src/runtime/drivers/mod.ts";
import type { RealEngine } from "../engines/real_engine.ts";
import { Workstation } from "../engines/ssh_client.ts";
import { startSpace, TIMEOUT_MS } from "../engines/web_cluster.ts";
import { type ApiClient, Cluster, ProgressWatch } from "../mod.ts";
import { importRunnerBase } from "./debian_root.ts";
import { Forge, FORGE_HOST, GIT_TOKEN } from "./forge.ts";
import { BASE_IMAGE, fillRegistry } from "./project.ts";

/** A cluster with the starter template "Dev container". Each server has one engine, and a zone named after it. */
export interface Lab {
  readonly forge: Forge;
  readonly engines: readonly RealEngine[];
  readonly cluster: Cluster;
  /** The admin, who has a credential for the forge, on the first server. */
  readonly api: ApiClient;
  readonly machine: Workstation;
  readonly templateId: string;
}

/**
 * Starts a lab, whose parts are added to `stack`.
 *
 * @param options `binary` selects another release; `settings` are YAML lines for the template's `devcontainer` key;
 * `environment` adds to its variables
 */
export async function startLab(
  stack: AsyncDisposableStack,
  names: readonly ["docker", ...EngineName[]],
  moreArgs: (directory: string) => readonly string[] = () => [],
  { binary, settings = "", environment = [] }: { binary?: string; settings?: string; environment?: string[] } = {},
): Promise<Lab> {
  const forge = stack.use(await Forge.create()), engines: RealEngine[] = [];
  for (const name of names) {
    const engine = stack.use(await forge.startEngine(name));
    engines.push(engine);
    await importRunnerBase(engine);
  }
  await fillRegistry(forge, engines[0]);
  const serverArgs = (index: number) => {
    const { name, host } = engines[index];
    return [`--${name}-host`, host, "--zone", name, ...moreArgs(`${forge.directory}/${name}`)];
  };
  const progress = new ProgressWatch({ stalledAfterMs: TIMEOUT_MS }); // The servers are idle while a runner works.
  const cluster = stack.use(
    await Cluster.start({ servers: names.length, transport: "wss", serverArgs, progress, binary }),
  );
  const [api] = await cluster.signIn();
  const machine = stack.use(await Workstation.create(api, cluster.servers[0].settings.certificates?.caFile));
  await machine.run(`printf %s '${GIT_TOKEN}' | knot spaces git-credentials set ${FORGE_HOST}`);
  await api.request("PUT", "/api/users/whoami/ssh-public-key", { ssh_public_key: await machine.run("cat .ssh/*.pub") });
  const starter = STARTER_TEMPLATES.find(({ name }) => name === "Dev container")!;
  const job = starter.job.replace(
    /^devcontainer:\n( .*\n)*/,
    (key) =>
      `${key}  default_image: ${BASE_IMAGE}\n  ca_certificates: ${JSON.stringify(forge.certificate)}\n${settings}`,
  ).replace("environment:\n", (key) => key + environment.map((entry) => `  - ${entry}\n`).join(""));
  const { template_id } = await api.create("/api/templates?wait=30s", { ...starter, job });
  return { forge, engines, cluster, api, machine, templateId: template_id };
}

/** Creates and starts a dev container space, without waiting for its setup. */
export function startDevSpace(
  { api, templateId }: Lab,
  fields: { name: string; repo: string; zone: string },
): Promise<string> {
  return startSpace(api, { ...fields, template_id: templateId });
}
