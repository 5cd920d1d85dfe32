/** Follows docs/reverse-proxies.md for each proxy. Run by `documented_test.ts`, which passes a Docker address. */
import assert from "node:assert/strict";
import { packTar } from "modern-tar";
import { codeBlocks } from "../../docs/markdown.ts";
import { ADMIN, type ApiClient, knotCommandLine, until } from "../../support/mod.ts";
import { WEB_JOB } from "../../support/engines/space_host.ts";
import { portUrl, shell, startSpace } from "../../support/engines/web_cluster.ts";
import { Deployment, TIMEOUT_MS } from "./deployment.ts";

const PAGE = "docs/reverse-proxies.md";
const PUBLIC_URL = "https://knot1.example.com";
/** Well above nginx's default limit of 1 MiB. */
const UPLOAD_BYTES = 8_000_000;

interface Scene {
  readonly deployment: Deployment;
  /** The admin, through the proxy. */
  readonly api: ApiClient;
  readonly proxy: string;
}

function nginx(deployment: Deployment): Deno.Command {
  const { directory } = deployment;
  const paths = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((name) =>
    `${name}_temp_path ${directory}/${name};`
  );
  const config = `daemon off; user root; pid ${directory}/nginx.pid; error_log stderr; events {}
    http { access_log off; ${paths.join(" ")} ${codeBlocks(PAGE, "nginx")[0]} }`;
  return new Deno.Command("nginx", { args: ["-c", deployment.write("nginx.conf", config)] });
}

function caddy(deployment: Deployment): Deno.Command {
  return new Deno.Command("caddy", {
    args: ["run", "--config", deployment.write("Caddyfile", codeBlocks(PAGE, "caddyfile")[0])],
    env: { XDG_CONFIG_HOME: deployment.directory, XDG_DATA_HOME: deployment.directory },
  });
}

async function request(
  { deployment, api }: Scene,
  url: string,
  init: RequestInit & { client?: Deno.HttpClient } = {},
): Promise<Response> {
  const response = await fetch(new URL(url, PUBLIC_URL), {
    client: deployment.client,
    headers: { authorization: `Bearer ${api.token}` },
    signal: AbortSignal.timeout(TIMEOUT_MS),
    ...init,
  });
  if (!response.ok) assert.fail(`${url}: ${response.status} ${await response.text()}`);
  return response;
}

/** Uploads a file through the API, and downloads it from a web port under the wildcard domain. */
async function checkTransfers(scene: Scene): Promise<void> {
  const header = { name: scene.proxy, size: UPLOAD_BYTES };
  const archive = await packTar([{ header, body: new Uint8Array(UPLOAD_BYTES) }]);
  await request(scene, "/api/spaces/shop/files?path=/etc", { method: "PUT", body: archive.slice() });
  const download = await request(scene, new URL(scene.proxy, await portUrl(scene.api, "shop", 8000)).href);
  assert.equal((await download.bytes()).length, UPLOAD_BYTES);
}

/** Command input continues after the response has begun, which a proxy may not expect. */
async function checkCommandInput({ deployment, api, proxy }: Scene): Promise<void> {
  const command = `${knotCommandLine()} spaces exec -i shop sh -c 'echo started; cat > /tmp/${proxy}'`;
  const { code, stderr } = await new Deno.Command("timeout", {
    args: [String(TIMEOUT_MS / 1000), "sh", "-c", `head -c ${UPLOAD_BYTES} /dev/zero | ${command}`],
    env: { KNOT_SERVER: PUBLIC_URL, KNOT_TOKEN: api.token!, KNOT_CA_FILE: deployment.caFile },
  }).output();
  assert.equal(code, 0, new TextDecoder().decode(stderr));
  assert.equal(Number(await shell(api, "shop", `wc -c < /tmp/${proxy}`)), UPLOAD_BYTES);
}

async function checkEvents(scene: Scene): Promise<void> {
  const events = await request(scene, "/api/events");
  const { group_id } = await scene.api.create("/api/groups", { name: scene.proxy });
  let received = "";
  for await (
    const text of events.body!.pipeThrough(new TextDecoderStream(), { signal: AbortSignal.timeout(TIMEOUT_MS) })
  ) {
    received += text;
    if (received.includes(group_id)) break;
  }
  assert.ok(received.includes(group_id), received);
}

async function checkClientAddress(scene: Scene): Promise<void> {
  const localAddress = "127.0.0.9";
  using client = Deno.createHttpClient({ localAddress, caCerts: [await Deno.readTextFile(scene.deployment.caFile)] });
  const sessions = async () =>
    (await scene.api.get("/api/sessions")).filter(({ ip }: { ip: string }) => ip === localAddress).length;
  const before = await sessions();
  const body = JSON.stringify({ email: ADMIN.email, password: ADMIN.password });
  await request(scene, "/api/auth", { client, method: "POST", headers: { "content-type": "application/json" }, body });
  assert.equal(await sessions(), before + 1);
}

/** Joins a peer whose advertised port is closed, so that gossip and links must use WebSockets through the proxy. */
async function checkWebSockets({ deployment, api }: Scene): Promise<void> {
  const { process } = deployment.start("", [
    ...["--listen", "127.0.0.1:3001", "--ca-file", deployment.caFile, "--cluster-key", deployment.clusterKey],
    ...["--cluster-advertise-addr", "wss://knot2.example.com:9443/", "--cluster-peer", "wss://knot1.example.com/"],
  ]);
  const peer = deployment.api("http://127.0.0.1:3001", api.token);
  assert.equal(await until("the peer reaches the space", TIMEOUT_MS, () => shell(peer, "shop", "printf ok")), "ok");
  process.signal("SIGTERM");
  await process.finished;
}

await Deployment.run(async (deployment) => {
  const server = deployment.start(codeBlocks(PAGE, "toml")[0], [
    ...["--docker-host", Deno.args[1], "--cluster-key", deployment.clusterKey],
    ...["--cluster-advertise-addr", "wss://knot1.example.com/"],
  ]);
  const direct = await deployment.setUp(server, "http://127.0.0.1:3000");
  const { template_id } = await direct.create("/api/templates", { name: "web", platform: "docker", job: WEB_JOB });
  await startSpace(direct, { name: "shop", template_id });
  const api = deployment.api(PUBLIC_URL, direct.token);
  const failures: string[] = [];
  for (const [proxy, command] of Object.entries({ nginx, caddy })) {
    const process = command(deployment).spawn();
    await until(`${proxy} is listening`, TIMEOUT_MS, () => api.get("/readyz"));
    for (const check of [checkTransfers, checkCommandInput, checkEvents, checkClientAddress, checkWebSockets]) {
      await check({ deployment, api, proxy }).catch((error) => failures.push(`${proxy}, ${check.name}: ${error}`));
    }
    process.kill(proxy === "caddy" ? "SIGQUIT" : "SIGTERM"); // Each one's signal for an immediate exit.
    await process.status;
  }
  assert.deepEqual(failures, []);
});
