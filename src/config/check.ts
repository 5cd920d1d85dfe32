import { isLoopback } from "../base/mod.ts";
import { addressMode, isUnspecified, parseHostPort } from "./address.ts";
import type { CheckContext, Findings } from "./findings.ts";
import { checkTls } from "./check_tls.ts";
import { CLUSTER_KEY_LENGTH, type Values } from "./keys.ts";
import { weakness } from "./weak_key.ts";
import { sharesCookieDomain } from "./wildcard_domain.ts";
import { checkAcme } from "./check_acme.ts";
import { checkOidc } from "./check_oidc.ts";
import { checkSchedulers } from "./check_schedulers.ts";
import { checkSnapshots } from "./check_snapshots.ts";

/** Validates combinations of keys and the files they reference. */
export function checkConsistency(checked: CheckContext): Findings {
  const findings = [
    checkTls(checked),
    checkAcme(checked),
    checkSnapshots(checked),
    checkOidc(checked),
    checkSchedulers(checked),
    checkKeys(checked),
    checkUrl(checked),
    checkWildcardDomain(checked),
  ];
  const { values, invalid } = checked;
  if (!invalid.has("server.cluster.advertise_addr")) {
    const clustered = values["server.cluster.advertise_addr"] !== "";
    findings.push(clustered ? checkCluster(checked) : checkClusterOff(checked));
  }
  return {
    problems: findings.flatMap(({ problems }) => problems),
    warnings: findings.flatMap(({ warnings }) => warnings),
  };
}

function checkKeys({ values, name }: CheckContext): Findings {
  const warnings = (["server.encrypt", "server.cluster.key"] as const).flatMap((key) => {
    const reason = weakness(values[key]);
    return reason === undefined ? [] : [`${name(key)} is ${reason}: use the output of "knot genkey"`];
  });
  const previous = values["server.encrypt_previous"], key = name("server.encrypt_previous");
  if (previous.includes(values["server.encrypt"])) warnings.push(`${key} repeats server.encrypt: remove that entry`);
  if (previous.length > 0 && values["server.encrypt"] === "") {
    warnings.push(`${key} is set without server.encrypt, so new secrets are stored in plaintext`);
  }
  return { problems: [], warnings };
}

function checkWildcardDomain({ values, name }: CheckContext): Findings {
  const isShared = sharesCookieDomain(values["server.wildcard_domain"], values["server.url"]);
  const warning = `${name("server.wildcard_domain")} shares a domain with server.url, so applications in spaces can ` +
    'set cookies for every site in that domain: use a separate domain, such as "*.example-spaces.net"';
  return { problems: [], warnings: isShared ? [warning] : [] };
}

function checkUrl({ values, name }: CheckContext): Findings {
  const path = URL.parse(values["server.url"])?.pathname ?? "/";
  if (path === "/") return { problems: [], warnings: [] };
  const warning = `${name("server.url")} has the path "${path}", but the web UI and API can only be served at "/": ` +
    "use a dedicated hostname";
  return { problems: [], warnings: [warning] };
}

/** Warns about cluster settings that have no effect without an advertised address. */
function checkClusterOff({ values, name }: CheckContext): Findings {
  const set = ([
    "server.cluster.key",
    "server.cluster.peers",
    "server.cluster.bind_addr",
    "server.cluster.websocket_addr",
  ] as const)
    .filter((key) => values[key].length > 0);
  const warnings = set.map((key) =>
    `${name(key)} has no effect: cluster mode is off without server.cluster.advertise_addr`
  );
  return { problems: [], warnings };
}

function checkCluster(checked: CheckContext): Findings {
  const { values, invalid, name } = checked;
  const problems: string[] = [];
  const warnings: string[] = [];
  if (values["server.cluster.key"] === "" && !invalid.has("server.cluster.key")) {
    problems.push(
      `${name("server.cluster.key")} must be set in cluster mode: ${CLUSTER_KEY_LENGTH} letters and digits, ` +
        `the same on every server (run "knot genkey")`,
    );
  }
  warnings.push(...checkLoopback(checked));
  const websocket = addressMode(values["server.cluster.advertise_addr"]) === "websocket";
  if (websocket) warnings.push(...websocketWarnings(checked));
  else problems.push(...portClash(checked), ...withoutPort(checked));
  const urlKey = websocket ? "server.cluster.advertise_addr" : "server.cluster.websocket_addr";
  warnings.push(...plaintextWarnings(checked), ...checkAdvertisedUrl(checked, urlKey));
  return { problems, warnings };
}

/** Lists the defaults in a cluster's configuration that suit only a single server. */
export function unsuitableDefaults(values: Values): string[] {
  if (values["server.cluster.advertise_addr"] === "") return [];
  const consequences = {
    "server.url": "so users, the CLI and other servers are sent to a loopback address: set this server's public URL",
    "server.encrypt": 'so secrets are stored in plaintext: set it to one output of "knot genkey" on every server',
  };
  return (["server.url", "server.encrypt"] as const).filter((key) => values[key] === "")
    .map((key) => `${key} is not set in cluster mode, ${consequences[key]}`);
}

/** Detects an advertised loopback address, which remote peers cannot reach. */
function checkLoopback({ values, name }: CheckContext): string[] {
  const address = values["server.cluster.advertise_addr"];
  const isHere = (one: string) => isLoopback(parseHostPort(one)?.host ?? URL.parse(one)?.hostname ?? "");
  if (!isHere(address) || values["server.cluster.peers"].every(isHere)) return [];
  return [
    `${name("server.cluster.advertise_addr")}: "${address}" is a loopback address: use an address that the other ` +
    "servers can reach",
  ];
}

function websocketWarnings({ values, name }: CheckContext): string[] {
  const warnings: string[] = [];
  if (values["server.cluster.bind_addr"] !== "") {
    warnings.push(`${name("server.cluster.bind_addr")} has no effect: the WebSocket transport uses server.listen`);
  }
  if (values["server.cluster.tcp_only"]) {
    warnings.push(`${name("server.cluster.tcp_only")} has no effect: the WebSocket transport does not use UDP`);
  }
  if (values["server.cluster.websocket_addr"] !== "") {
    warnings.push(`${name("server.cluster.websocket_addr")} has no effect: the advertised address is already a URL`);
  }
  return warnings;
}

function plaintextWarnings({ values, name }: CheckContext): string[] {
  return (["server.cluster.advertise_addr", "server.cluster.websocket_addr", "server.cluster.peers"] as const).flatMap((
    key,
  ) =>
    [values[key]].flat().filter((address) => /^(ws|http):/i.test(address))
      .map((address) => `${name(key)}: "${address}" does not use TLS: use wss://`)
  );
}

/** Warns if the advertised URL's port or TLS differs from `server.listen`, which requires a proxy. */
function checkAdvertisedUrl(
  { values, invalid, name }: CheckContext,
  urlKey: "server.cluster.advertise_addr" | "server.cluster.websocket_addr",
): string[] {
  const address = values[urlKey];
  const url = URL.parse(address);
  const listen = parseHostPort(values["server.listen"]);
  const isBehindProxy = values["server.trusted_proxies"].length > 0;
  if (isBehindProxy || url === null || listen === undefined || invalid.has("server.listen")) return [];
  const wantsTls = /^(wss|https):$/.test(url.protocol);
  const port = url.port === "" ? wantsTls ? 443 : 80 : Number(url.port);
  const key = name(urlKey);
  if (port !== listen.port) {
    return [
      `${key}: "${address}" uses port ${port}, but this server listens on "${values["server.listen"]}": set ` +
      `server.listen = ":${port}", unless a proxy forwards port ${port} to it`,
    ];
  }
  if (values["server.acme.enabled"]) return [];
  if (!wantsTls || values["server.tls.cert_file"] !== "" || invalid.has("server.tls.cert_file")) return [];
  return [`${key}: "${address}" requires TLS: set server.tls.cert_file and key_file, unless a proxy terminates it`];
}

/** Requires a bind address if the advertised address is an SRV name. */
function withoutPort({ values, invalid, name }: CheckContext): string[] {
  const isKnown = !values["server.cluster.advertise_addr"].startsWith("srv+") ||
    values["server.cluster.bind_addr"] !== "" || invalid.has("server.cluster.bind_addr");
  const key = name("server.cluster.advertise_addr");
  return isKnown ? [] : [`${key} has no port to listen on: set server.cluster.bind_addr, such as ":3100"`];
}

/** Detects the HTTP and cluster listeners sharing a port. */
function portClash({ values, invalid, name }: CheckContext): string[] {
  if (invalid.has("server.listen") || invalid.has("server.cluster.bind_addr")) return [];
  const listen = parseHostPort(values["server.listen"]);
  const bind = parseHostPort(values["server.cluster.bind_addr"]);
  const advertised = parseHostPort(values["server.cluster.advertise_addr"]);
  const cluster = bind ?? (advertised === undefined ? undefined : { host: "", port: advertised.port });
  if (listen === undefined || cluster === undefined || listen.port !== cluster.port) return [];
  if (listen.host !== cluster.host && !includes(listen.host, cluster.host) && !includes(cluster.host, listen.host)) {
    return [];
  }
  const key = bind === undefined ? "server.cluster.advertise_addr" : "server.cluster.bind_addr";
  return [`${name(key)} uses the same port (${cluster.port}) as server.listen: choose another, such as 3100`];
}

/** Checks whether binding `all` also binds `host`. "" and "::" cover both families, "0.0.0.0" only IPv4. */
function includes(all: string, host: string): boolean {
  return isUnspecified(all) && (all !== "0.0.0.0" || isUnspecified(host) || !host.includes(":"));
}
