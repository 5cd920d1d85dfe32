import { OPERATOR, Permission, type Principal } from "../../../src/model/accounts/mod.ts";
import type { Value } from "../../../src/cluster/node/mod.ts";
import { hangingSetup } from "../../fakes/echo_shell.ts";
import { gatewayDenials } from "../../fakes/gateway_denials.ts";
import { memberStatus } from "../in_process/ui_fixture.ts";
import { serveUi, type UiServer } from "./ui_server.ts";

const MINUTE_MS = 60_000, HOUR_MS = 60 * MINUTE_MS;

const job = (image: string) =>
  `image: ${image}
command: ["sh", "-c", "echo starting, Node.js 24.2; echo listening on 0.0.0.0:5173; echo GET /cart 200 11 ms; wait"]
volumes:
  - \${{ .space.id }}-home:/root
memory: 4G
`;
const PULL_ERROR = 'cannot pull the image dev/php:7.4: Get "https://registry.example.com/v2/dev/php/manifests/7.4": ' +
  "dial tcp: lookup registry.example.com: no such host";
const VOLUMES = "volumes:\n  ${{ .space.id }}-home:\n";

/** A developer, `ana`, with a space in every state, on a server of a cluster in three zones. */
export interface SpaceScene extends UiServer {
  readonly ana: Principal;
  /** Ids by name. */
  readonly ids: Readonly<Record<string, string>>;
  /** Image pulls in progress. Each stays at 59 % until its function is called. */
  readonly pulls: ReadonlySet<() => void>;
}

/** Serves the scene, with a simulated engine and fake peers. */
export async function spaceScene(options: Parameters<typeof serveUi>[0] = {}): Promise<SpaceScene> {
  const server = await serveUi({ runsSpaces: true, url: "http://127.0.0.1:3000", ...options });
  const { node, clock, engine, spaces, resources: { templates } } = server;
  const { UseSpaces, UseWebTerminal, ViewLogs, ViewAuditLogs } = Permission;
  const access = [Permission.UseSSH, Permission.UseCodeServer, Permission.ShareSpaces, Permission.TransferSpaces];
  const role = await server.role("Developer", [
    UseSpaces,
    UseWebTerminal,
    ViewLogs,
    ViewAuditLogs,
    Permission.CopyFiles,
    ...access,
  ]);
  await server.user("ana", { roles: [role], max_spaces: 10 });
  const ana = (await server.signIn("ana")).principal;

  const template = async (name: string, image: string, description: string, more: object = {}) => {
    const input = { name, description, platform: "container", volumes: VOLUMES, with_terminal: true, ...more };
    return idOf(await templates.create(OPERATOR, { job: job(image), ...input }));
  };
  const ports = [{ name: "Web", port: 5173, protocol: "http" }, { name: "API", port: 8080, protocol: "http" }];
  const custom_fields = [
    { name: "repository", description: "Cloned into your home at the first start." },
    { name: "branch", description: "" },
  ];
  const nodeJs = await template("Node.js", "node:22", "Node.js 24 with npm, and a web port.", {
    ports,
    custom_fields,
    with_ssh: true,
    with_code_server: true,
    max_port_visibility: "public",
  });
  const python = await template("Python", "python:3.12", "Python 3.13 with JupyterLab in the browser.");
  const php = await template("PHP 7.4", "dev/php:7.4", "For the old shop.");
  const debian = await template("Debian", "debian:13", "A plain system with a shell.");

  const self = node.status().members[0];
  const runtimes = ["docker"];
  const member = (hostname: string, zone: string, more: object) => {
    const status = memberStatus(hostname, { zone, ...more });
    return { ...status, metadata: { ...status.metadata!, hostname, runtimes, apiEndpoint: "" } };
  };
  const others = {
    nyc1: member("nyc1", "us", { roundTripMs: 204 }),
    lon2: member("lon2", "gb", { roundTripMs: 262 }),
    lon3: member("lon3", "gb", { state: "dead", lastContactMs: clock.wallMs() - 4 * MINUTE_MS }),
  };
  node.setStatus({
    members: [
      { ...self, metadata: { ...self.metadata!, hostname: "syd1", apiEndpoint: server.url } },
      ...Object.values(others),
    ],
  });

  const ids: Record<string, string> = {};
  const make = async (name: string, template_id: string, description: string) => {
    ids[name] = idOf(await spaces.service.create(ana, { name, template_id, description }));
  };
  /** Writes the state that a space's host would report. */
  const report = async (name: string, host: keyof typeof others, state: object, run = true) => {
    const { id, metadata } = others[host];
    const wanted = { run, request: "1", restart: false, renew: false };
    const since_ms = clock.wallMs() - 2 * MINUTE_MS;
    const observed = { server: id, request: "1", since_ms, engine: "docker", has_started: true, ...state };
    const fields = { node_id: id, zone: metadata.zone, wanted, state: observed };
    await node.write([{ op: "update", kind: "space", id: ids[name], fields }]);
  };
  await make("web-shop", nodeJs, "new checkout");
  await make("notebook", python, "");
  await make("api-tests", nodeJs, "nightly run");
  await make("legacy-shop", php, "");
  await make("load-test", debian, "200 clients");
  await make("playground", debian, "");
  await make("old-notes", python, "");
  await report("legacy-shop", "lon2", { phase: "failed", reason: PULL_ERROR });
  await report("load-test", "lon3", { phase: "stopped", request: "0" });
  await spaces.service.act(ana, ids["web-shop"], "start");
  await spaces.service.act(ana, ids.notebook, "start");
  await spaces.service.act(ana, ids["old-notes"], "start");
  await runs(server, [ids["web-shop"], ids.notebook, ids["old-notes"]]);
  await spaces.service.delete(ana, ids["old-notes"], { force: true });
  clock.advance(3 * HOUR_MS + 12 * MINUTE_MS);
  node.setStatus({
    members: node.status().members.map((member) => ({
      ...member,
      lastContactMs: clock.wallMs() - (member.state === "dead" ? 4 * MINUTE_MS : 0),
    })),
  });
  await report("legacy-shop", "lon2", { phase: "failed", reason: PULL_ERROR });
  const volume_loss = { id: "1", volumes: ["ana-home"], detected_at_ms: clock.wallMs() - 9 * MINUTE_MS };
  await node.write([{ op: "update", kind: "space", id: ids["legacy-shop"], fields: { volume_loss } }]);
  await templates.update(OPERATOR, python, { job: job("python:3.13") });
  const pulls = new Set<() => void>();
  const pull = engine.pull.bind(engine);
  engine.pull = (image, options) =>
    new Promise((resolve, reject) => {
      options.onProgress?.({ doneBytes: 412_000_000, totalBytes: 690_000_000 });
      options.signal?.addEventListener("abort", () => reject(new Error("given up")));
      pulls.add(() => resolve(pull(image, options)));
    });
  await templates.update(OPERATOR, nodeJs, { job: job("node:24") });
  await spaces.service.act(ana, ids["api-tests"], "start");
  return { ...server, ana, ids, pulls };
}

/** Adds the running space `review`, which is restricted and has denials. */
export async function addRestrictedSpace(scene: SpaceScene): Promise<void> {
  const { node, engine, spaces: { service }, resources: { templates }, ana } = scene;
  const members = node.status().members.map((member) => ({
    ...member,
    metadata: { ...member.metadata!, protocolMax: 5, capabilities: undefined },
  }));
  node.setStatus({ members });
  const names = ["dns 0 telemetry.a-very-long-name-of-some-vendor.example.com", "tcp 443 registry.npmjs.org"];
  engine.interpret = gatewayDenials(names, [["10.1.2.3", "tcp", 5432]]);
  const input = { name: "Sandbox", platform: "container", job: job("node:22"), volumes: VOLUMES, egress: "internet" };
  const template_id = idOf(await templates.create(OPERATOR, input));
  const egress = "pypi.org, files.pythonhosted.org, github.com:22";
  const id = idOf(await service.create(ana, { name: "review", template_id, egress }));
  const hangingPull = engine.pull;
  Reflect.deleteProperty(engine, "pull");
  await service.act(ana, id, "start");
  await runs(scene, [id]);
  engine.pull = hangingPull;
}

/** Gives web-shop a hanging setup, notebook a failed one, and playground a move that is copying its volumes. */
export async function addOperations(
  { node, engine, spaces, ana, ids }: SpaceScene,
): Promise<void> {
  const space = (name: string) => spaces.service.get(ana, ids[name])!;
  const update = (name: string, fields: Record<string, Value>) =>
    node.write([{ op: "update", kind: "space", id: ids[name], fields }]);
  engine.interpret = hangingSetup;
  await node.write([{
    op: "update",
    kind: "template",
    id: space("web-shop").template_id,
    fields: { on_start_script: "npm run dev" },
  }]);
  await update("web-shop", { setup_request: "again" });
  const error = "Running the creation script failed with exit code 1";
  await update("notebook", { setup: { ...space("notebook").setup, status: "failed", step: "create", error } });
  const [, from, to] = node.status().members, move = { id: "1", from: from.id, to: to.id };
  await update("playground", {
    node_id: from.id,
    move,
    move_state: { ...move, sequence: 1, phase: "copying", reason: "" },
  });
  const report = spaces.moves.report.bind(spaces.moves),
    progress = { step: "copying", done_bytes: 3, total_bytes: 5 } as const;
  spaces.moves.report = async (one) => ({ ...(await report(one))!, progress });
}

function idOf(outcome: { readonly kind: string; readonly id?: string }): string {
  if (outcome.id === undefined) throw new Error(JSON.stringify(outcome));
  return outcome.id;
}

async function runs({ spaces }: UiServer, ids: readonly string[]): Promise<void> {
  const isRunning = (id: string) => spaces.service.get(OPERATOR, id)?.state?.phase === "running";
  while (!ids.every(isRunning)) await new Promise((resolve) => setTimeout(resolve, 10));
}
