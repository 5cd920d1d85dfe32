import { Command } from "commander";
import { type Entropy, systemEntropy } from "../../base/mod.ts";
import { CLUSTER_KEY_LENGTH } from "../../config/mod.ts";
import type { Io } from "../io/io.ts";
import { type JsonOption, jsonOption, printResult } from "../io/print_json.ts";

const ALPHABET = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";

/** `knot genkey`: a fresh key for `server.cluster.key` or `server.encrypt`. */
export function genkeyCommand(io: Io): Command {
  return new Command("genkey")
    .description("generate a key for server.cluster.key or server.encrypt")
    .addHelpText("after", "\nExamples:\n  knot genkey\n  KNOT_CLUSTER_KEY=$(knot genkey) knot server")
    .addOption(jsonOption())
    .action((options: JsonOption) => {
      const key = generateKey();
      // Upstream's format on a terminal, and the bare key for `$(knot genkey)`.
      printResult(io, options, { text: io.stdoutIsTerminal ? `Encryption Key: ${key}\n` : key, json: { key } });
    });
}

/** Generates 32 uniformly random alphanumeric characters. */
export function generateKey(entropy: Entropy = systemEntropy): string {
  const evenMax = Math.floor(256 / ALPHABET.length) * ALPHABET.length; // Rejection sampling avoids modulo bias.
  let key = "";
  while (key.length < CLUSTER_KEY_LENGTH) {
    for (const byte of entropy(CLUSTER_KEY_LENGTH)) {
      if (byte < evenMax && key.length < CLUSTER_KEY_LENGTH) key += ALPHABET[byte % ALPHABET.length];
    }
  }
  return key;
}
