/** Two servers, and sshd and nginx beside the second, which hosts a space. */
import { APP_PORT, startAppSpace, WEB_PORT_FLAGS } from "../../tests/support/engines/app_space.ts";
import { startEngine } from "../../tests/support/engines/real_engine.ts";
import { Workstation } from "../../tests/support/engines/ssh_client.ts";
import { NamespaceCluster } from "../../tests/support/netns/mod.ts";
import { shell } from "../../tests/support/netns/shell.ts";
import { startSshd } from "../access/ssh.ts";

export const MODULE_BYTES = 2_000;
const NGINX_PORT = 8443;
const LIFETIME_MS = 3_600_000;
/** Like Vite, it uses Node's HTTP server, which closes a connection after five idle seconds. */
const APP = `import { createServer } from "node:http";
  createServer((_, response) => response.end("x".repeat(${MODULE_BYTES}))).listen(${APP_PORT})`;

/** One way to reach the distant machine. */
export interface Route {
  readonly name: string;
  readonly machine: Workstation;
  readonly sshHost: string;
  /** A scratch file at the far end. */
  readonly file: string;
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
}

/** Starts everything, and returns the baseline's route followed by those through knot. */
export async function startWanFixture(
  stack: AsyncDisposableStack,
): Promise<{ cluster: NamespaceCluster; routes: Route[] }> {
  const engines = [undefined, stack.use(await startEngine("docker"))];
  const cluster = stack.use(
    await NamespaceCluster.start({
      servers: 2,
      transport: "udp",
      tls: true,
      engines,
      serverArgs: () => WEB_PORT_FLAGS,
    }),
  );
  await useCubic(cluster);
  const authority = await startAppSpace(cluster.admins[1], "box", APP);
  const routes: Route[] = [];
  for (const [index, name] of ["near entry", "distant entry"].entries()) {
    const api = cluster.admins[index];
    const machine = stack.use(await Workstation.create(api, cluster.servers[index].settings.certificates!.caFile));
    await machine.run("knot ssh-config update --yes; ssh knot.box true");
    const headers = { ":authority": authority, authorization: `Bearer ${api.token}` };
    routes.push({ name, machine, sshHost: "knot.box", file: `/tmp/data${index}`, url: api.url, headers });
  }
  return { cluster, routes: [await startBaseline(stack, cluster, routes[0].machine), ...routes] };
}

/** Selects Linux's default congestion control on the lab's routes, whatever this machine uses. */
async function useCubic({ lab: { hosts } }: NamespaceCluster): Promise<void> {
  const network = hosts[0].address.replace(/\d+$/, "0/24");
  await shell([
    `ip route change $(ip route show ${network}) congctl cubic`,
    ...hosts.map(({ namespace }) =>
      `ip -n ${namespace} route change $(ip -n ${namespace} route show default) congctl cubic`
    ),
  ]);
}

async function startBaseline(
  stack: AsyncDisposableStack,
  cluster: NamespaceCluster,
  machine: Workstation,
): Promise<Route> {
  const { labHost, settings: { certificates } } = cluster.servers[1];
  await Deno.writeTextFile(
    `${machine.home}/nginx.conf`,
    `daemon off; pid nginx.pid; events { worker_connections 1024; }
    http { access_log off; keepalive_requests 100000; server {
      listen ${NGINX_PORT} ssl http2; ssl_certificate ${certificates!.certFile}; ssl_certificate_key ${
      certificates!.keyFile
    };
      location / { proxy_pass http://127.0.0.1:${APP_PORT}; }
    } }`,
  );
  for (const command of [`'${Deno.execPath()}' eval '${APP}'`, "nginx -e stderr -p $HOME -c nginx.conf"]) {
    stack.use(machine.start(`ip netns exec ${labHost.namespace} ${command}`, LIFETIME_MS));
  }
  stack.use(await startSshd(machine, labHost));
  const url = `https://${labHost.address}:${NGINX_PORT}`;
  await machine.run(`curl -fsk --retry 10 --retry-all-errors ${url}`);
  return { name: "baseline", machine, sshHost: "sshd", file: `${machine.home}/remote`, url, headers: {} };
}
