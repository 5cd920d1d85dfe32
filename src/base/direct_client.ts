import { BlockList, isIP } from "node:net";

/** What the runtime reads when it makes a client; in small letters as well. */
const VARIABLES = ["HTTP_PROXY", "HTTPS_PROXY", "ALL_PROXY", "NO_PROXY"].flatMap((name) => [name, name.toLowerCase()]);

/**
 * An HTTP client that goes where it is told to, whatever the proxies of the environment: for this machine and for the servers of a cluster.
 * `NO_PROXY` has to go, too: for its hosts the runtime passes over a `proxy` of the options.
 */
export function directClient(
  options: Deno.CreateHttpClientOptions & Partial<Deno.TlsCertifiedKeyPem>,
): Deno.HttpClient {
  const before = VARIABLES.map((name) => [name, Deno.env.get(name)] as const).filter(([, value]) =>
    value !== undefined
  );
  for (const [name] of before) Deno.env.delete(name);
  try {
    return Deno.createHttpClient(options);
  } finally { // Nothing else runs in between.
    for (const [name, value] of before) Deno.env.set(name, value!);
  }
}

/** The variable that names a proxy for requests to `url`, and its host; undefined where they go directly. */
export function proxyFor(
  url: string,
  env: Readonly<Record<string, string | undefined>>,
): { readonly variable: string; readonly host: string } | undefined {
  const { protocol, hostname } = new URL(url);
  const first = /^(https|wss):$/.test(protocol) ? "HTTPS_PROXY" : "HTTP_PROXY";
  const variable = [first, "ALL_PROXY"].flatMap((name) => [name, name.toLowerCase()]).find((name) => env[name]);
  const spared = (env.NO_PROXY || env.no_proxy || "").split(",").map((host) => host.trim().replace(/^\*?\./, ""));
  if (variable === undefined || isLoopback(hostname)) return undefined;
  if (spared.some((entry) => isWithin(hostname.replace(/^\[|\]$/g, ""), entry))) return undefined;
  const value = env[variable]!;
  return { variable, host: URL.parse(value)?.host || URL.parse(`http://${value}`)?.host || "an unknown host" };
}

/** Whether an entry of `NO_PROXY` means a host, as the runtime takes it: a name with all below it, an address, or a network (`10.0.0.0/8`). */
function isWithin(host: string, entry: string): boolean {
  if (isIP(host) === 0) return entry === "*" || host === entry || (entry !== "" && host.endsWith(`.${entry}`));
  const [address, bits] = entry.split("/");
  if (bits === undefined) return host === address;
  const family = isIP(host) === 6 ? "ipv6" : "ipv4";
  const network = new BlockList();
  try {
    network.addSubnet(address, Number(bits), family);
  } catch {
    return false; // It is none of this family.
  }
  return network.check(host, family);
}

/** Whether a host of a URL is this machine itself (RFC 6761 §6.3). */
export function isLoopback(hostname: string): boolean {
  return /^(127(\.\d+){3}|\[?::1\]?|(.+\.)?localhost)$/i.test(hostname);
}
