import { join } from "node:path";
import { connect } from "node:tls";
import * as x509 from "@peculiar/x509";

/** Paths of a private CA's certificate, and of a loopback certificate and key that it issued. */
export interface Certificates {
  readonly caFile: string;
  readonly certFile: string;
  readonly keyFile: string;
}

const ALGORITHM = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
const CA_NAME = "CN=knot test authority";

/** 30 days: longer than any demo, shorter than the limit that browsers set. */
const VALIDITY_MS = 30 * 24 * 3_600_000;

/** Creates a private CA in `directory`, and a certificate for loopback, `knot1.internal` and `*.ports.test`. */
export async function makeCertificates(directory: string): Promise<Certificates> {
  const ca = await x509.X509CertificateGenerator.createSelfSigned({
    ...validity(),
    name: CA_NAME,
    keys: await generateKeys(join(directory, "ca.key")),
    signingAlgorithm: ALGORITHM,
    extensions: [
      new x509.BasicConstraintsExtension(true, undefined, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign, true),
    ],
  });
  await Deno.writeTextFile(join(directory, "ca.pem"), `${ca.toString("pem")}\n`);
  return await renewCertificate(directory);
}

/** Replaces the certificate and key in `directory` with new ones from the same CA. */
export async function renewCertificate(directory: string, period = validity()): Promise<Certificates> {
  const file = (name: string) => join(directory, name);
  const caKey = x509.PemConverter.decodeFirst(await Deno.readTextFile(file("ca.key")));
  const certificate = await x509.X509CertificateGenerator.create({
    ...period,
    subject: "CN=localhost",
    issuer: CA_NAME,
    publicKey: (await generateKeys(file("tls.key"))).publicKey,
    signingKey: await crypto.subtle.importKey("pkcs8", caKey, ALGORITHM, false, ["sign"]),
    signingAlgorithm: ALGORITHM,
    extensions: [
      new x509.BasicConstraintsExtension(false),
      new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.serverAuth]),
      new x509.SubjectAlternativeNameExtension([
        { type: "dns", value: "localhost" },
        { type: "dns", value: "knot1.internal" },
        { type: "dns", value: "*.ports.test" },
        { type: "ip", value: "127.0.0.1" },
        { type: "ip", value: "::1" },
      ]),
    ],
  });
  await Deno.writeTextFile(file("tls.pem"), `${certificate.toString("pem")}\n`);
  return { caFile: file("ca.pem"), certFile: file("tls.pem"), keyFile: file("tls.key") };
}

/** The serial number of the certificate that is served on a port of 127.0.0.1. */
export function serialAt(port: number): Promise<string> {
  return new Promise((resolve, reject) => {
    const socket = connect({ host: "127.0.0.1", port, rejectUnauthorized: false }, () => {
      resolve(socket.getPeerCertificate().serialNumber);
      socket.destroy();
    });
    socket.on("error", reject);
  });
}

async function generateKeys(keyFile: string): Promise<CryptoKeyPair> {
  const keys = await crypto.subtle.generateKey(ALGORITHM, true, ["sign", "verify"]);
  const pem = x509.PemConverter.encode(await crypto.subtle.exportKey("pkcs8", keys.privateKey), "PRIVATE KEY");
  await Deno.writeTextFile(keyFile, `${pem}\n`, { mode: 0o600 });
  return keys;
}

function validity(): { notBefore: Date; notAfter: Date } {
  return { notBefore: new Date(), notAfter: new Date(Date.now() + VALIDITY_MS) };
}
