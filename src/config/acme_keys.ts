import type { z } from "zod";
import { bindProblem, urlProblem } from "./address.ts";
import { checkedText, label, list, toggle } from "./value.ts";

/** Keys of `[server.acme]`. */
export const ACME_KEYS = {
  "server.acme.enabled": {
    schema: toggle(),
    form: "boolean",
    flag: "acme-enabled",
    environment: "KNOT_ACME_ENABLED",
    placeholder: "true|false",
    help: "obtain and renew the TLS certificate by ACME; accepts the CA's terms of service (default false)",
  },
  "server.acme.email": {
    schema: label({ lengthMax: 254 }),
    form: "text",
    flag: "acme-email",
    environment: "KNOT_ACME_EMAIL",
    placeholder: "EMAIL",
    help: "contact address of the ACME account",
  },
  "server.acme.domains": {
    schema: list(label({ lengthMin: 1, lengthMax: 253 }), { lengthMax: 100 }),
    form: "list",
    flag: "acme-domains",
    environment: "KNOT_ACME_DOMAINS",
    placeholder: "NAME",
    help: "names in the certificate (default the hosts of server.url and a wss advertise_addr)",
  },
  "server.acme.directory_url": {
    schema: checkedText((value) => urlProblem(value, ["https:"])),
    form: "text",
    flag: "acme-directory-url",
    environment: "KNOT_ACME_DIRECTORY_URL",
    placeholder: "URL",
    help: "ACME directory of the CA (default Let's Encrypt)",
  },
  "server.acme.http_listen": {
    schema: checkedText((value) => bindProblem(value, 1)),
    form: "text",
    flag: "acme-http-listen",
    environment: "KNOT_ACME_HTTP_LISTEN",
    placeholder: "ADDRESS",
    help: "address that serves HTTP-01 challenges and redirects to HTTPS (default :80)",
  },
} as const;

type AcmeValues = { [Name in keyof typeof ACME_KEYS]: z.output<(typeof ACME_KEYS)[Name]["schema"]> };

/** Defaults of `[server.acme]`. */
export const ACME_DEFAULTS: AcmeValues = {
  "server.acme.enabled": false,
  "server.acme.email": "",
  "server.acme.domains": [],
  "server.acme.directory_url": "https://acme-v02.api.letsencrypt.org/directory",
  "server.acme.http_listen": ":80",
};

/** Settings of `[server.acme]`; {@link ACME_KEYS} describes each. */
export interface AcmeConfig {
  readonly enabled: boolean;
  readonly email: string;
  readonly domains: readonly string[];
  readonly directoryUrl: string;
  readonly httpListen: string;
}

/** Builds the section from validated values. */
export function acmeConfig(values: AcmeValues): AcmeConfig {
  return {
    enabled: values["server.acme.enabled"],
    email: values["server.acme.email"],
    domains: values["server.acme.domains"],
    directoryUrl: values["server.acme.directory_url"],
    httpListen: values["server.acme.http_listen"],
  };
}
