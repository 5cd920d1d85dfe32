/** Real servers with real engines in network namespaces, surrounded by stand-in hosts. Nothing has a route out. */
import dockerfile from "../../../deploy/gateway/Dockerfile" with { type: "text" };
import { GATEWAY_IMAGE } from "../../../src/runtime/drivers/docker/egress/containers.ts";
import { type Container, openEngine } from "../../../src/runtime/drivers/mod.ts";
import { debianRoot } from "../devcontainers/debian_root.ts";
import { type EngineVariant, type RealEngine, startEngine, TEST_IMAGE } from "../engines/real_engine.ts";
import { DEADLINE_MS, type HostedSpace, SpaceHost } from "../engines/space_host.ts";
import { until } from "../mod.ts";
import { NamespaceCluster } from "../netns/mod.ts";
import { runShell } from "../run_shell.ts";
import { ADDRESSES, Outside } from "./outside.ts";

/** Every server has this address beside its own, with a web server on port 80. It counts as public (RFC 5737). */
export const HOST_ADDRESS = "203.0.113.1";

/** A lab. Server `i` has the engine of `hosts[i]`. */
export interface EgressLab {
  readonly cluster: NamespaceCluster;
  readonly outside: Outside;
  readonly hosts: readonly SpaceHost[];
  /**
   * The lines of a job that has this machine's programs and trusts the stand-ins' certificate. It serves "space" on port
   * 8000. Its last key is `volumes`.
   */
  readonly job: readonly string[];
}

/** Starts a lab with one server per engine, and adds its parts to `stack`. */
export async function startEgressLab(
  stack: AsyncDisposableStack,
  variants: readonly EngineVariant[],
  moreArgs: (directory: string, index: number) => readonly string[] = () => [],
): Promise<EgressLab> {
  const directory = await Deno.makeTempDir({ prefix: "knot-egress-" });
  stack.defer(() => Deno.remove(directory, { recursive: true }));
  await Deno.chmod(directory, 0o755);
  // An engine needs its server's namespace, so the server starts first, with a socket that is linked later.
  const socketOf = (index: number) => `${directory}/engine${index}.sock`;
  const cluster = stack.use(
    await NamespaceCluster.start({
      servers: variants.length,
      transport: "udp",
      engines: variants.map((variant, index) => ({
        name: variant.startsWith("docker") ? "docker" : "podman",
        host: `unix://${socketOf(index)}`,
      })),
      serverArgs: (index) => ["--private-range", ADDRESSES.balancer, ...moreArgs(directory, index)],
    }),
  );
  const outside = await Outside.start(cluster.lab, directory), hosts: SpaceHost[] = [];
  const prelude = `ip address replace ${HOST_ADDRESS}/32 dev lab0; busybox httpd -h ${directory}/www
    mount --bind ${directory}/resolv.conf /etc/resolv.conf
    mount -t tmpfs tmpfs /dev/net && mknod -m 666 /dev/net/tun c 10 200
    export SSL_CERT_FILE=${directory}/tls.pem`;
  for (const [index, server] of cluster.servers.entries()) {
    const real = stack.use(await startEngine(variants[index], { networkNamespace: server.labHost.namespace, prelude }));
    await Deno.symlink(real.host.replace("unix://", ""), socketOf(index));
    await buildGatewayImage(real);
    hosts.push(new SpaceHost(server, cluster.admins[index], real, stack.use(openEngine(real))));
  }
  const trust = ["SSL_CERT_FILE", "CURL_CA_BUNDLE", "GIT_SSL_CAINFO", "NODE_EXTRA_CA_CERTS", "PIP_CERT"];
  const job = [
    `image: ${TEST_IMAGE}`,
    `command: [sh, -c, "trap exit TERM; echo space >/tmp/index.html; httpd -f -p 8000 -h /tmp & wait"]`,
    `environment: [HOME=/root, ${trust.map((name) => `${name}=/ca.pem`).join(", ")}]`,
    "volumes:",
    ...["/usr", "/lib", "/lib64"].map((path) => `  - ${path}:${path}:ro`),
    `  - ${directory}/tls.pem:/ca.pem:ro`,
  ];
  return { cluster, outside, hosts, job };
}

/** Returns the directory of a Debian that has the packages of the gateway's image. */
export function gatewayRoot(): Promise<string> {
  return debianRoot("gateway", /--no-install-recommends([^&]*)/.exec(dockerfile)![1].match(/[\w.-]+/g)!);
}

/** Builds the gateway's unchanged Dockerfile offline, on a stand-in for its base image that has the packages. */
export async function buildGatewayImage(real: RealEngine): Promise<void> {
  await runShell(
    `tar -C "$1" --exclude='./dev/*' --exclude=./etc/apt/sources.list -c . | docker -H "$2" import - "$3"`,
    await gatewayRoot(),
    real.host,
    /^FROM (\S+)/m.exec(dockerfile)![1],
  );
  using engine = openEngine(real);
  await engine.pull(GATEWAY_IMAGE.name, {});
}

/** Creates a template from the lines of a job, and starts a space of it on `host`. */
export async function startRestricted(
  host: SpaceHost,
  job: readonly string[],
  { name, ...fields }: { name: string; egress: string | readonly string[]; volumes?: string },
): Promise<HostedSpace> {
  const input = { name, platform: "container", job: job.join("\n"), with_terminal: true, with_ssh: true, ...fields };
  const { template_id } = await host.api.create("/api/templates?wait=30s", input);
  return await host.start(template_id, { name });
}

/** Returns a shell script that prints those of `urls` that a stand-in responds to. It needs curl. */
export function probeScript(urls: readonly string[]): string {
  return `for url in ${urls.join(" ")}; do (curl -fsm 20 -o /dev/null "$url" && echo "$url") & done; wait`;
}

/** Returns those of `urls` that a space reaches, in the given order. */
export async function reached(space: HostedSpace, urls: readonly string[]): Promise<string[]> {
  const lines = (await space.run(probeScript(urls))).split("\n");
  return urls.filter((url) => lines.includes(url));
}

/** Waits until a space has a running gateway other than `previous`, with a link to the space. */
export function linkedGateway({ engine }: SpaceHost, space: HostedSpace, previous?: Container): Promise<Container> {
  return until("the gateway is linked", DEADLINE_MS, async () => {
    const containers = await engine.containers({ "knot.space": space.id });
    return containers.find(({ id, name, state }) =>
      id !== previous?.id && state === "running" && /^knot-gateway-\w+-\w+$/.test(name)
    );
  });
}
