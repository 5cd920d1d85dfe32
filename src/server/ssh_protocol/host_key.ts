import { Buffer } from "node:buffer";
import { createPublicKey } from "node:crypto";
import { ed25519Key } from "./ed25519_key.ts";
import { sshEncode } from "./wire.ts";

const KEY_TYPE = "ssh-ed25519";
const BLOCK_BYTES = 8;

/** An SSH host key in OpenSSH's text formats. */
export interface HostKey {
  /** `TYPE BASE64`, as in known_hosts. */
  readonly publicKey: string;
  readonly privateKey: string;
}

/** Derives an Ed25519 key from a 32-byte seed. OpenSSH's PROTOCOL.key defines the private key's format. */
export function deriveHostKey(seed: Uint8Array): HostKey {
  const key = ed25519Key(seed);
  const point = Buffer.from(createPublicKey(key).export({ format: "jwk" }).x!, "base64url");
  const publicBlob = sshEncode(KEY_TYPE, point);
  const check = 0, comment = "";
  const secret = sshEncode(check, check, KEY_TYPE, point, Buffer.concat([seed, point]), comment);
  const padding = Uint8Array.from({ length: BLOCK_BYTES - secret.length % BLOCK_BYTES }, (_, index) => index + 1);
  const file = Buffer.concat([
    Buffer.from("openssh-key-v1\0"),
    sshEncode("none", "none", "", 1, publicBlob, Buffer.concat([secret, padding])),
  ]);
  const boundary = (word: string) => `-----${word} OPENSSH PRIVATE KEY-----`;
  return {
    publicKey: `${KEY_TYPE} ${publicBlob.toString("base64")}`,
    privateKey: [boundary("BEGIN"), file.toString("base64"), boundary("END")].join("\n"),
  };
}
