import { isIPv4 } from "node:net";
import { engineProblem } from "./address.ts";
import { checkedText, list, path } from "./value.ts";

/** How to reach a container engine. File paths are '' if unset. */
export interface EngineConfig {
  /** `unix:///path`, `tcp://host:port`, a URL, "auto" for discovery, or '' to disable the engine. */
  readonly host: string;
  readonly caFile: string;
  readonly certFile: string;
  readonly keyFile: string;
}

type EngineTitle = "Docker" | "Podman";

function hostKey(title: EngineTitle) {
  const name = title.toLowerCase();
  return {
    schema: checkedText((value) => value === "auto" ? undefined : engineProblem(value)),
    form: "text",
    flag: `${name}-host`,
    environment: `KNOT_${title.toUpperCase()}_HOST`,
    placeholder: "ADDRESS",
    help: `address of ${title}, "" to disable it (default "auto": found as the ${name} CLI finds it)`,
  } as const;
}

function tlsKey(title: EngineTitle, kind: "ca" | "cert" | "key") {
  const content = { ca: "CA certificate", cert: "client certificate", key: "client key" }[kind];
  return {
    schema: path(),
    form: "text",
    flag: `${title.toLowerCase()}-${kind}-file`,
    environment: `KNOT_${title}_${kind}_FILE`.toUpperCase(),
    placeholder: "FILE",
    help: `PEM ${content} for TLS connections to ${title}`,
  } as const;
}

function rangeProblem(text: string): string | undefined {
  const [, address = "", bits] = /^(.*)\/(\d+)$/.exec(text) ?? [];
  const isValid = isIPv4(address) && Number(bits) >= 8 && Number(bits) <= 26;
  return isValid ? undefined : 'be an IPv4 network between /8 and /26, such as "10.213.0.0/16"';
}

function privateRangeProblem(text: string): string | undefined {
  const [, address = "", bits = "32"] = /^([^/]*)(?:\/(\d\d?))?$/.exec(text) ?? [];
  return isIPv4(address) && Number(bits) <= 32 ? undefined : 'be an IPv4 address or network, such as "203.0.113.0/24"';
}

function imageProblem(text: string): string | undefined {
  return /^(\w[\w.:/@-]*)?$/.test(text) ? undefined : 'be an image name, such as "registry.example.com/knot-gateway:1"';
}

/** The keys of the Docker and Podman drivers. */
export const ENGINE_KEYS = {
  "server.docker.host": hostKey("Docker"),
  "server.docker.ca_file": tlsKey("Docker", "ca"),
  "server.docker.cert_file": tlsKey("Docker", "cert"),
  "server.docker.key_file": tlsKey("Docker", "key"),
  "server.podman.host": hostKey("Podman"),
  "server.podman.ca_file": tlsKey("Podman", "ca"),
  "server.podman.cert_file": tlsKey("Podman", "cert"),
  "server.podman.key_file": tlsKey("Podman", "key"),
  "server.local_containers.network_ranges": {
    schema: list(checkedText(rangeProblem), { lengthMax: 16 }),
    form: "list",
    flag: "network-range",
    environment: "KNOT_LOCAL_CONTAINERS_NETWORK_RANGES",
    placeholder: "CIDR",
    help: "address range for users' private networks (default 10.213.0.0/16, 172.29.0.0/16)",
  },
  "server.local_containers.private_ranges": {
    schema: list(checkedText(privateRangeProblem), { lengthMax: 256 }),
    form: "list",
    flag: "private-range",
    environment: "KNOT_LOCAL_CONTAINERS_PRIVATE_RANGES",
    placeholder: "CIDR",
    help: "public address range that egress lists treat as private",
  },
  "server.local_containers.gateway_image": {
    schema: checkedText(imageProblem),
    form: "text",
    flag: "gateway-image",
    environment: "KNOT_LOCAL_CONTAINERS_GATEWAY_IMAGE",
    placeholder: "IMAGE",
    help: "prebuilt image for the gateways of egress lists (default: built on this host)",
  },
} as const;

/** The defaults of {@link ENGINE_KEYS}. */
export const ENGINE_DEFAULTS = {
  "server.docker.host": "auto",
  "server.docker.ca_file": "",
  "server.docker.cert_file": "",
  "server.docker.key_file": "",
  "server.podman.host": "auto",
  "server.podman.ca_file": "",
  "server.podman.cert_file": "",
  "server.podman.key_file": "",
  "server.local_containers.network_ranges": ["10.213.0.0/16", "172.29.0.0/16"],
  "server.local_containers.private_ranges": [] as string[],
  "server.local_containers.gateway_image": "",
};

/** Collects the settings of one engine. */
export function engineConfig(
  values: Omit<typeof ENGINE_DEFAULTS, `server.local_containers.${string}`>,
  name: "docker" | "podman",
): EngineConfig {
  return {
    host: values[`server.${name}.host`],
    caFile: values[`server.${name}.ca_file`],
    certFile: values[`server.${name}.cert_file`],
    keyFile: values[`server.${name}.key_file`],
  };
}
