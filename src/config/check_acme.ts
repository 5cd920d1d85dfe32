import { isIP } from "node:net";
import { parseHostPort } from "./address.ts";
import type { CheckContext, Findings } from "./findings.ts";
import type { Values } from "./keys.ts";

/** Returns the names to request a certificate for: the configured ones, or else the server's own TLS host names. */
export function acmeDomains(values: Values): string[] {
  const configured = values["server.acme.domains"].map((name) => name.toLowerCase());
  if (!values["server.acme.enabled"] || configured.length > 0) return configured;
  const urls = [values["server.url"], values["server.cluster.advertise_addr"]].map((address) => URL.parse(address));
  return [...new Set(urls.flatMap((url) => url && /^(https|wss):$/.test(url.protocol) ? [url.hostname] : []))];
}

/** Rejects ACME settings that cannot produce a usable certificate. */
export function checkAcme({ values, invalid, name }: CheckContext): Findings {
  if (!values["server.acme.enabled"]) return { problems: [], warnings: [] };
  const key = name("server.acme.enabled");
  const problems: string[] = [];
  if (values["server.tls.cert_file"] !== "") {
    problems.push(`${key} cannot be combined with server.tls.cert_file: remove one of them`);
  }
  if (!invalid.has("server.url") && !/^https:/i.test(values["server.url"])) {
    problems.push(`${key} requires an https address in server.url, such as "https://knot1.example.com"`);
  }
  for (const domain of acmeDomains(values).filter((domain) => isIP(domain) || !/^[a-z0-9.-]+$/.test(domain))) {
    problems.push(`${key}: cannot request a certificate for "${domain}": use a DNS name without wildcards`);
  }
  if (values["server.wildcard_domain"] !== "") {
    problems.push(
      `${key} cannot be combined with server.wildcard_domain, because HTTP-01 issues no wildcard certificates: ` +
        "set server.tls.cert_file and key_file to a certificate that covers both names instead",
    );
  }
  if (parseHostPort(values["server.acme.http_listen"])?.port === parseHostPort(values["server.listen"])?.port) {
    problems.push(`${name("server.acme.http_listen")} has the port of server.listen: set server.listen = ":443"`);
  }
  return { problems, warnings: [] };
}
