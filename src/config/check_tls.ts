import { X509Certificate } from "node:crypto";
import { resolve } from "node:path";
import { checkServerIdentity, type PeerCertificate } from "node:tls";
import type { CheckContext, Findings } from "./findings.ts";
import { type FileOwnership, permissionWarnings } from "./file_ownership.ts";
import { reasonOf } from "./file_source.ts";

type FileKey = `server.${"tls" | "nomad"}.${"cert" | "key" | "ca"}_file`;

const DAY_MS = 86_400_000;
/** Automated renewal runs a month before expiry, so less than this means that it is failing. */
const EXPIRES_SOON_DAYS = 14;

/** Validates the `server.tls` files. Only problems that would prevent startup are errors. */
export function checkTls(checked: CheckContext): Findings {
  const { values, name } = checked;
  const problems = incompleteKeyPair(checked, "server.tls");
  const warnings = values["tls.skip_verify"]
    ? [`${name("tls.skip_verify")}: peer certificates are not verified, which allows man-in-the-middle attacks on TLS`]
    : [];

  const read = (key: FileKey, content: "CERTIFICATE" | "PRIVATE KEY") => {
    const file = readPem(checked, key, content);
    if (typeof file === "string") problems.push(file);
    else if (file !== undefined) {
      warnings.push(...permissionWarnings(file.ownership, { path: values[key], isSecret: content === "PRIVATE KEY" }));
      return file.pem;
    }
  };
  const cert = read("server.tls.cert_file", "CERTIFICATE");
  const key = read("server.tls.key_file", "PRIVATE KEY");
  const ca = read("server.tls.ca_file", "CERTIFICATE");
  const unusable = (key: FileKey, reason: string | undefined) => {
    if (reason !== undefined) problems.push(`${name(key)}: cannot use "${values[key]}": ${reason}`);
  };
  if (cert !== undefined && key !== undefined) unusable("server.tls.cert_file", loadError({ cert, key }));
  if (ca !== undefined) unusable("server.tls.ca_file", loadError({ ca }));
  warnings.push(
    ...otherNames(checked, cert),
    ...validity(checked, "server.tls.cert_file", cert),
    ...validity(checked, "server.tls.ca_file", ca),
  );
  return { problems, warnings };
}

/** Reports a certificate without a key, or a key without a certificate. */
export function incompleteKeyPair({ values, name }: CheckContext, section: "server.tls" | "server.nomad"): string[] {
  const [cert, key] = [`${section}.cert_file`, `${section}.key_file`] as const;
  if (values[cert] !== "" && values[key] === "") return [`${name(cert)} requires ${key}`];
  return values[key] !== "" && values[cert] === "" ? [`${name(key)} requires ${cert}`] : [];
}

/** Reads a PEM file, returning its contents or an error. Returns undefined if none is configured. */
export function readPem(
  { values, invalid, name, cwd, readFile }: CheckContext,
  key: FileKey,
  content: "CERTIFICATE" | "PRIVATE KEY",
): string | { readonly pem: string; readonly ownership: FileOwnership | undefined } | undefined {
  const path = values[key];
  if (path === "" || invalid.has(key)) return undefined;
  let ownership: FileOwnership | undefined;
  try {
    const pem = readFile(resolve(cwd, path), (file) => ownership = file);
    if (/^(?:-----BEGIN ENCRYPTED PRIVATE KEY|Proc-Type: 4,ENCRYPTED)/m.test(pem)) {
      return `${
        name(key)
      }: "${path}" is encrypted with a passphrase: store it unencrypted and readable only by this user`;
    }
    // Accept prefixed labels such as "EC PRIVATE KEY" and "TRUSTED CERTIFICATE".
    const found = pem.includes("-----BEGIN ") && pem.includes(`${content}-----`);
    return found ? { pem, ownership } : `${name(key)}: "${path}" contains no PEM ${content}`;
  } catch (error) {
    return `${name(key)}: cannot read "${path}": ${reasonOf(error)}`;
  }
}

/** Tries the key pair or CA with the runtime and returns its error, if any. */
function loadError(pem: { readonly cert: string; readonly key: string } | { readonly ca: string }): string | undefined {
  try {
    if ("ca" in pem) Deno.createHttpClient({ caCerts: [pem.ca] }).close();
    else Deno.listenTls({ hostname: "127.0.0.1", port: 0, ...pem }).close();
  } catch (error) {
    if (error instanceof Error && "code" in error) return undefined; // Network errors are reported at startup.
    const reason = reasonOf(error);
    return reason.includes("KeyMismatch")
      ? "server.tls.key_file does not match the first certificate in the file"
      : `the file is malformed: ${reason}`;
  }
}

/** Warns about configured hostnames that the certificate does not cover. */
function otherNames({ values, name }: CheckContext, pem: string | undefined): string[] {
  const names = pem === undefined ? undefined : certificateIn(pem)?.subjectAltName;
  if (names === undefined || values["server.trusted_proxies"].length > 0) return [];
  const isOther = (address: string) => {
    const url = URL.parse(address);
    const host = url?.hostname.replace(/^\[|\]$/g, "") ?? "";
    return /^(https|wss):$/.test(url?.protocol ?? "") &&
      checkServerIdentity(host, { subjectaltname: names } as PeerCertificate) !== undefined;
  };
  return (["server.url", "server.cluster.advertise_addr"] as const).filter((key) => isOther(values[key])).map((key) =>
    `${name(key)}: the certificate in "${values["server.tls.cert_file"]}" does not match this hostname: clients ` +
    "will reject it unless a proxy terminates TLS"
  );
}

/** Warns if the first certificate is not yet valid, expired or about to expire. */
function validity({ values, name, nowMs }: CheckContext, key: FileKey, pem: string | undefined): string[] {
  const dates = pem === undefined ? undefined : datesOf(pem);
  if (dates === undefined) return [];
  const file = `${name(key)}: the certificate in "${values[key]}"`;
  const day = (ms: number) => new Date(ms).toISOString().slice(0, 10);
  if (nowMs < dates.fromMs) return [`${file} is not valid before ${day(dates.fromMs)}: check the system clock`];
  if (nowMs > dates.toMs) return [`${file} expired on ${day(dates.toMs)}: clients will reject it until it is renewed`];
  const days = Math.floor((dates.toMs - nowMs) / DAY_MS);
  if (days >= EXPIRES_SOON_DAYS) return [];
  return [`${file} expires on ${day(dates.toMs)}, in ${days === 1 ? "1 day" : `${days} days`}: renew it`];
}

function datesOf(pem: string): { readonly fromMs: number; readonly toMs: number } | undefined {
  const certificate = certificateIn(pem);
  return certificate && { fromMs: Date.parse(certificate.validFrom), toMs: Date.parse(certificate.validTo) };
}

function certificateIn(pem: string): X509Certificate | undefined {
  try {
    // The file may start with a private key.
    return new X509Certificate(pem.slice(pem.indexOf("-----BEGIN CERTIFICATE")));
  } catch {
    return undefined; // Malformed certificates are reported separately.
  }
}
