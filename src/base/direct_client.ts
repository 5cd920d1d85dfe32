import { BlockList, isIP } from "node:net";

/** Proxy variables that the runtime reads, also in lowercase, when creating a client. */
const VARIABLES = ["HTTP_PROXY", "HTTPS_PROXY", "ALL_PROXY", "NO_PROXY"].flatMap((name) => [name, name.toLowerCase()]);

/**
 * Creates an HTTP client that ignores proxy environment variables. That includes `NO_PROXY`, which would override an
 * explicit `proxy` option.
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
  } finally { // Safe because client creation is synchronous.
    for (const [name, value] of before) Deno.env.set(name, value!);
  }
}

/** Returns the environment variable and host of the proxy for `url`, if any. */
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

/** Matches a host against a `NO_PROXY` entry: a domain with its subdomains, an address or a CIDR range. */
function isWithin(host: string, entry: string): boolean {
  if (isIP(host) === 0) return entry === "*" || host === entry || (entry !== "" && host.endsWith(`.${entry}`));
  const [address, bits] = entry.split("/");
  if (bits === undefined) return host === address;
  const family = isIP(host) === 6 ? "ipv6" : "ipv4";
  const network = new BlockList();
  try {
    network.addSubnet(address, Number(bits), family);
  } catch {
    return false; // Different address family.
  }
  return network.check(host, family);
}

/** Checks whether a URL host is a loopback name or address (RFC 6761 §6.3). */
export function isLoopback(hostname: string): boolean {
  return /^(127(\.\d+){3}|\[?::1\]?|(.+\.)?localhost)$/i.test(hostname);
}
