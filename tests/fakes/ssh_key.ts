import { Buffer } from "node:buffer";

/** Returns a well-formed public key without a comment. Equal seeds give equal keys. */
export function sshKey(seed: number): string {
  const key = Buffer.alloc(32, 7);
  key.writeUInt32BE(seed);
  const bytes = Buffer.concat([Buffer.from("\0\0\0\x0bssh-ed25519\0\0\0\x20", "latin1"), key]);
  return `ssh-ed25519 ${bytes.toString("base64")}`;
}
