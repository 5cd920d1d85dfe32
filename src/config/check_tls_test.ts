import assert from "node:assert/strict";
import { makeCertificates } from "../../tools/local_cluster/certificates.ts";
import type { FileOwnership } from "./file_ownership.ts";
import { CLUSTER_KEY, loadWith } from "../../tests/support/in_process/config_fixture.ts";

const DAY_MS = 86_400_000;
const KEYS = "[server.tls]\ncert_file = 'cert.pem'\nkey_file = 'key.pem'\nca_file = 'ca.pem'\n";
const DAMAGED = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n";

/** Creates a certificate that is valid for 30 days, with its key and CA, in PEM. */
async function newCertificate() {
  const directory = await Deno.makeTempDir();
  try {
    const { certFile, keyFile, caFile } = await makeCertificates(directory);
    const [cert, key, ca] = [certFile, keyFile, caFile].map((file) => Deno.readTextFileSync(file));
    return { cert, key, ca };
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
}

type Certificate = Awaited<ReturnType<typeof newCertificate>>;

function load({ cert, key, ca }: Certificate, { inDays = 0, keyFacts = [] as FileOwnership[] } = {}) {
  const files = { "/work/knot.toml": KEYS, "/work/cert.pem": cert, "/work/key.pem": key, "/work/ca.pem": ca };
  const loaded = loadWith({ files, ownership: { "/work/key.pem": keyFacts }, nowMs: Date.now() + inDays * DAY_MS });
  return { problems: loaded.kind === "invalid" ? loaded.problems : [], warnings: loaded.warnings };
}

Deno.test("loadConfig() rejects certificates that the server could not start with", async () => {
  const [one, other] = [await newCertificate(), await newCertificate()];
  const only = (certificate: Certificate) => {
    const { problems } = load(certificate);
    assert.equal(problems.length, 1, problems.join("\n"));
    return problems[0];
  };
  assert.deepEqual(load(one), { problems: [], warnings: [] });
  assert.deepEqual(load({ ...one, cert: one.cert + one.ca, ca: one.ca + other.ca }).problems, []);
  const mismatch =
    /^knot\.toml:2: server\.tls\.cert_file: cannot use "cert\.pem": server\.tls\.key_file does not match/;
  assert.match(only({ ...one, key: other.key }), mismatch);
  assert.match(only({ ...one, cert: one.ca + one.cert }), mismatch);
  assert.match(only({ ...one, cert: DAMAGED }), /^knot\.toml:2: server\.tls\.cert_file: .* the file is malformed: /);
  assert.match(only({ ...one, ca: DAMAGED }), /^knot\.toml:4: server\.tls\.ca_file: .* the file is malformed: /);
});

Deno.test("loadConfig() warns of certificates that are invalid or expire soon", async () => {
  const certificate = await newCertificate();
  const inOneFile = { ...certificate, cert: certificate.key + certificate.cert };
  assert.match(load(inOneFile, { inDays: 31 }).warnings[0], /cert_file: .* expired on/);
  for (
    const [inDays, expected] of [
      [10, undefined],
      [20, /expires on \d{4}-\d\d-\d\d, in 9 days: renew it$/],
      [28.5, /, in 1 day: renew it$/],
      [31, /expired on \d{4}-\d\d-\d\d: clients will reject it/],
      [-1, /is not valid before .*check the system clock$/],
    ] as const
  ) {
    const { problems, warnings } = load(certificate, { inDays });
    assert.deepEqual(problems, []);
    assert.equal(warnings.length, expected === undefined ? 0 : 2, warnings.join("\n"));
    if (expected === undefined) continue;
    assert.match(warnings[0], /^knot\.toml:2: server\.tls\.cert_file: the certificate in "cert\.pem" /);
    assert.match(warnings[1], /^knot\.toml:4: server\.tls\.ca_file: the certificate in "ca\.pem" /);
    for (const warning of warnings) assert.match(warning, expected);
  }
});

Deno.test("loadConfig() warns of a private key that every user can read", async () => {
  const certificate = await newCertificate();
  const warnings = (mode: number) =>
    load(certificate, { keyFacts: [{ uid: 0, isOurs: true, mode }] }).warnings.join("\n");
  assert.equal(warnings(0o640), "");
  assert.match(warnings(0o644), /^key\.pem: .* world-readable: run chmod o-r "key\.pem"$/);
});

Deno.test("loadConfig() warns of a certificate that does not cover the configured names", async () => {
  const { cert, key } = await newCertificate(); // For localhost, knot1.internal and loopback.
  const files = { "/work/cert.pem": cert, "/work/key.pem": key };
  const warnings = (server: string, cluster = "") => {
    const tls = "[server.tls]\ncert_file = 'cert.pem'\nkey_file = 'key.pem'\n";
    return loadWith({ files: { ...files, "/work/knot.toml": `[server]\n${server}\n${tls}${cluster}` } }).warnings;
  };
  const wrong = 'the certificate in "cert.pem" does not match this hostname: clients will reject it unless a ' +
    "proxy terminates TLS";
  assert.deepEqual(warnings("url = 'https://knot2.internal'"), [`knot.toml:2: server.url: ${wrong}`]);
  for (const host of ["localhost", "127.0.0.1:3000", "[::1]:3000"]) {
    assert.deepEqual(warnings(`url = 'https://${host}'`), [], host);
  }
  assert.deepEqual(warnings("url = 'https://knot2.internal'\ntrusted_proxies = ['10.0.0.1']"), []);
  const cluster = `[server.cluster]\nkey = '${CLUSTER_KEY}'\nadvertise_addr = 'wss://knot2.internal:3000/'\n`;
  assert.deepEqual(warnings("", cluster), [`knot.toml:8: server.cluster.advertise_addr: ${wrong}`]);
});

Deno.test("loadConfig() detects both formats of encrypted private keys", () => {
  const cert = DAMAGED, ca = "";
  const problems = (key: string) => load({ cert, key, ca }).problems.find((line) => line.includes("key_file:"));
  const old = "-----BEGIN RSA PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\nDEK-Info: AES-256-CBC,00\n\nAAAA\n";
  for (const key of [old, "-----BEGIN ENCRYPTED PRIVATE KEY-----\nAAAA\n"]) {
    assert.match(problems(key) ?? "", /encrypted with a passphrase/);
  }
});
