import { type ApiClient, type Cluster, FatalCheckError } from "../local_cluster/mod.ts";
import { type DemoEngine, hasGlibc } from "./engine.ts";
import { shellScript } from "../../src/base/mod.ts";
import servePageScript from "./serve_page.sh" with { type: "text" };

const NAME = "hello";
const PORT = 8080;
const PAGE = "<!DOCTYPE html><title>knot demo</title><h1>Hello from a space</h1>" +
  "<p>Edit /workspace/index.html in the terminal of this space, then reload.";

const SERVE = shellScript(servePageScript, { PAGE, PORT });

/** The demo's space, or one sentence on why there is none. */
export type DemoSpace =
  | { readonly kind: "running"; readonly name: string; readonly zone: string; readonly portUrl: string }
  | { readonly kind: "missing"; readonly reason: string };

/** Starts a space with a web page in the last server's zone, through `admin` on the first server. */
export async function startDemoSpace(
  cluster: Cluster,
  admin: ApiClient,
  { engine, image = engine?.image }: { engine: DemoEngine | undefined; image?: string },
): Promise<DemoSpace> {
  const missing = (cause: string): DemoSpace => ({
    kind: "missing",
    reason: `No space was started, because ${cause}.`,
  });
  if (engine === undefined) return missing("neither Docker nor Podman is reachable (start one, or set DOCKER_HOST)");
  for (const { id } of await admin.get("/api/cluster-info")) engine.ownerIds.add(id);
  for (const { user_id } of (await admin.get("/api/users")).users) engine.ownerIds.add(user_id);
  const remedy = `run \`${engine.name} pull docker.io/library/debian:stable-slim\` and start the demo again`;
  if (image === undefined) return missing(`${engine.name} has no image: ${remedy}`);
  try {
    return await start(cluster, admin, image);
  } catch (error) {
    return missing(`image ${image} did not serve a page (${(error as Error).message.replace(/\s+/g, " ")}): ${remedy}`);
  }
}

async function start(cluster: Cluster, admin: ApiClient, image: string): Promise<DemoSpace> {
  const { zone } = cluster.servers.at(-1)!.settings;
  const { template_id } = await admin.create("/api/templates", templateOf(image));
  const path = `/api/spaces/${NAME}`;
  await cluster.until(`${zone} can run spaces`, () => admin.create("/api/spaces", { name: NAME, template_id, zone }));
  await admin.request("POST", `${path}/start`);
  const portUrl = await cluster.until(`space ${NAME} serves its page`, async () => {
    const { state, reason } = await admin.get(path);
    if (state === "failed" || state === "stopped") throw new FatalCheckError(reason);
    const { ports: [port], discovery_error } = await admin.get(`${path}/ports`);
    if (discovery_error) throw new FatalCheckError(discovery_error);
    return port.listening && port.url;
  });
  return { kind: "running", name: NAME, zone, portUrl };
}

function templateOf(image: string): Record<string, unknown> {
  const volume = "${{ .space.id }}-workspace";
  const job = [
    `image: ${JSON.stringify(image)}`,
    "pull: never",
    'user: "0"',
    `volumes: ["${volume}:/workspace"]`,
    "entrypoint: [sh, -c]",
    "command:",
    "  - |",
    SERVE.replace(/^/gm, "    "),
  ];
  return {
    name: "web-page",
    description: "Serves a static page",
    platform: "container",
    job: job.join("\n"),
    volumes: `volumes:\n  ${volume}:\n`,
    ports: [{ name: "Web", port: PORT, protocol: "http" }],
    max_port_visibility: "public",
    with_terminal: true,
    with_ssh: true,
    with_code_server: hasGlibc(image),
  };
}
