import { isIP } from "node:net";
import { join } from "node:path";
import type { Certificates } from "../../../tools/local_cluster/certificates.ts";

/** Longer than any soak. */
const VALID_DAYS = "2";

/**
 * Creates a self-signed certificate for all `addresses`, which servers and tests trust directly.
 *
 * @throws {Error} if openssl is missing or fails
 */
export async function makeCertificate(directory: string, addresses: readonly string[]): Promise<Certificates> {
  const certFile = join(directory, "tls.pem");
  const keyFile = join(directory, "tls.key");
  const names = addresses.map((address) => `${isIP(address) ? "IP" : "DNS"}:${address}`).join(",");
  const args = [
    ..."req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=knot".split(" "),
    ...["-days", VALID_DAYS, "-keyout", keyFile, "-out", certFile],
    ...["-addext", "basicConstraints=critical,CA:FALSE", "-addext", `subjectAltName=${names}`],
  ];
  const { success, stderr } = await new Deno.Command("openssl", { args, stdout: "null", stderr: "piped" }).output();
  if (!success) throw new Error(`Cannot create a certificate: openssl: ${new TextDecoder().decode(stderr)}`);
  return { caFile: certFile, certFile, keyFile };
}
