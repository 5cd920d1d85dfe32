/**
 * Adds `mlkem768x25519-sha256` (draft-ietf-sshm-mlkem-hybrid-kex) to ssh2's server. Its messages are those of
 * `curve25519-sha256`, so ssh2 is made to negotiate that, and the exchange's three primitives are then replaced. The
 * KEXINIT packets, which both sides hash, stay untouched.
 */
import { Buffer } from "node:buffer";
import { createPublicKey, diffieHellman, generateKeyPairSync } from "node:crypto";
import { ml_kem768 } from "@noble/post-quantum/ml-kem.js";
import constants from "ssh2/lib/protocol/constants.js";
import Protocol from "ssh2/lib/protocol/Protocol.js";
import utils from "ssh2/lib/protocol/utils.js";
import { sha256, SshReader } from "../wire.ts";

const ML_KEM_KEY_BYTES = 1184;
/** The list of methods follows the message number and the cookie. */
const METHODS_OFFSET = 17;

interface Exchange {
  readonly _remoteKexinit: Buffer;
}

interface ProtocolInternals {
  readonly _offer: { readonly lists: { readonly kex: { readonly array: readonly string[] } } };
  currentExchange?: Exchange;
}

/** Registers the exchange under its name. */
export function addHybridKeyExchange(name: string): void {
  constants.SUPPORTED_KEX.push(name);
  const { readList } = utils.bufferParser;
  utils.bufferParser.readList = () => readList()?.map((item: string) => item === name ? "curve25519-sha256" : item);
  Object.defineProperty(Protocol.prototype, "_kex", {
    get(this: ProtocolInternals) {
      return this.currentExchange;
    },
    set(this: ProtocolInternals, exchange: Exchange | undefined) {
      this.currentExchange = exchange;
      if (!exchange) return;
      const methods = new SshReader(exchange._remoteKexinit, METHODS_OFFSET).text().split(",");
      const negotiated = methods.find((method) => this._offer.lists.kex.array.includes(method));
      if (negotiated === name) Object.assign(exchange, hybridPrimitives());
    },
  });
}

function hybridPrimitives(): object {
  let reply: Buffer | undefined;
  return {
    convertPublicKey: (key: Buffer) => key,
    getPublicKey: () => reply,
    computeSecret(clientKeys: Buffer): unknown {
      try {
        // The libraries reject keys of another length, and points of low order.
        const { cipherText, sharedSecret } = ml_kem768.encapsulate(
          new Uint8Array(clientKeys.subarray(0, ML_KEM_KEY_BYTES)),
        );
        const { privateKey, publicKey } = generateKeyPairSync("x25519");
        const x = clientKeys.toString("base64url", ML_KEM_KEY_BYTES);
        const clientKey = createPublicKey({ format: "jwk", key: { kty: "OKP", crv: "X25519", x } });
        reply = Buffer.concat([cipherText, Buffer.from(publicKey.export({ format: "jwk" }).x!, "base64url")]);
        return sha256(sharedSecret, diffieHellman({ privateKey, publicKey: clientKey }));
      } catch (error) {
        return error; // As ssh2 expects.
      }
    },
  };
}
