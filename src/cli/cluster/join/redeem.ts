/** The steps that `knot cluster join` and a server with `KNOT_JOIN_TOKEN` have in common. */

import { existsSync } from "node:fs";
import { dirname } from "node:path";
import { printable, silentLogger, systemClock, systemEntropy, writeDurableFile } from "../../../base/mod.ts";
import { decodeToken, type JoinToken, redeemToken } from "../../../cluster/links/mod.ts";
import { readStoredIdentity } from "../../../cluster/node/mod.ts";
import { DATABASE_FILE, openKvStore } from "../../../cluster/storage/mod.ts";
import { type Key, KEY_NAMES, type KnotConfig, OVERRIDABLE_SETTINGS, type Settings } from "../../../config/mod.ts";
import { connectAdmin } from "../../../ops/admin/mod.ts";
import { CommandFailure, readable } from "../../failure.ts";
import { watchReturnPath } from "./return_path.ts";

const SECRET_KEY_BYTES = 32;

/** A machine that is about to join. */
export interface Joiner {
  /** The configuration file that will receive the cluster's settings. */
  readonly file: string;
  /** The configuration so far, with an absolute data directory. */
  readonly config: KnotConfig;
  /** The settings that the operator has chosen for this server. */
  readonly own: Settings;
  /** Private CAs in PEM format, for an issuer at a `wss://` address. */
  readonly caCerts: readonly string[];
}

/** The result of redeeming an invitation. */
export interface Admission {
  /** The settings to add to the file. */
  readonly settings: Settings;
  /** The results of testing the path in each direction. */
  readonly paths: readonly string[];
}

/** Decodes a token. The error does not quote it, because a damaged token is still nearly a secret. */
export function parseToken(text: string): JoinToken {
  const token = decodeToken(text);
  if (token !== undefined) return token;
  const cause = text.trim() === "" ? "no token was given" : "the token is incomplete or was altered";
  throw new CommandFailure(`Cannot join: ${cause}. Copy the whole output of "knot cluster invite"`, "usage");
}

/**
 * Redeems a token. The caller writes the settings and then calls {@link finishJoin}. Until then, this machine can
 * redeem the same token again.
 *
 * @throws {CommandFailure} if the machine has another cluster's data, or the issuer is unreachable or rejects the token
 */
export async function redeem(token: JoinToken, { file, config, own, caCerts }: Joiner): Promise<Admission> {
  const { hostname, dataDir, cluster, tls } = config.server;
  if (![undefined, token.clusterId].includes(await storedClusterId(dataDir))) {
    throw new CommandFailure(
      `Cannot join: "${dataDir}" holds the users and records of another cluster, and clusters never merge. To give ` +
        "them up, stop the server, move that directory aside, and repeat this. The invitation was not used",
    );
  }
  const isFirstAttempt = !existsSync(joinKeyFile(file));
  const secretKey = await openJoinKey(joinKeyFile(file));
  await using returnPath = await watchReturnPath(config);
  const redemption = await redeemToken(token, {
    secretKey,
    joiner: { hostname, address: cluster.advertiseAddr },
    caCerts,
    skipVerify: tls.skipVerify,
    useProxy: cluster.useProxy,
    clock: systemClock,
    entropy: systemEntropy,
    log: silentLogger,
  });
  if (redemption.kind === "unreachable") {
    throw new CommandFailure([
      ...redemption.failures,
      "Cannot join: this machine must reach the server that created the invitation. Check that it runs and that its " +
      "port is open, pass --ca-file for a private CA, or invite from another server. Then repeat this",
    ]);
  }
  if (redemption.kind === "rejected") {
    if (isFirstAttempt) await finishJoin(file);
    throw new CommandFailure(`Cannot join: ${printable(redemption.reason)}`);
  }
  const { address, dialFailure, settings: received } = redemption;
  const peers = [address, received["server.cluster.peers"] ?? []].flat().map(String);
  const all: Settings = { ...received, "server.cluster.peers": peers, "server.cluster.id": token.clusterId };
  const unknown = Object.keys(all).find((key) => !KEY_NAMES.includes(key as Key));
  if (unknown !== undefined) {
    throw new CommandFailure(`Cannot join: the cluster uses ${printable(unknown)}. Upgrade knot here, and repeat this`);
  }
  const isOverridden = (key: Key) => OVERRIDABLE_SETTINGS.includes(key) && own[key] !== undefined;
  return {
    settings: Object.fromEntries(Object.entries(all).filter(([key]) => !isOverridden(key as Key))),
    paths: [
      `This server reaches the cluster at ${address}.`,
      returnPath.describe({ dialFailure, issuerAddress: token.addresses[0] }),
    ],
  };
}

/** Deletes the key with which this machine could redeem its invitation again. */
export async function finishJoin(file: string): Promise<void> {
  if (existsSync(joinKeyFile(file))) await Deno.remove(joinKeyFile(file));
}

function joinKeyFile(file: string): string {
  return `${file}.join-key`;
}

/** Loads or creates the private key to which the issuer binds the invitation. It is durable before it is used. */
async function openJoinKey(path: string): Promise<Uint8Array> {
  try {
    await Deno.mkdir(dirname(path), { recursive: true, mode: 0o755 });
    if (!existsSync(path)) await writeDurableFile(path, systemEntropy(SECRET_KEY_BYTES).toHex());
    const key = Uint8Array.fromHex(await Deno.readTextFile(path));
    if (key.length !== SECRET_KEY_BYTES) throw new Error("it is damaged, so delete it");
    return key;
  } catch (cause) {
    const remedy = /os error (28|122)\b/.test(readable(cause)) // ENOSPC or EDQUOT
      ? "Free some space, and repeat this"
      : "Joining needs a writable configuration directory: use sudo, or in a container a volume";
    throw new CommandFailure(`Cannot use "${path}": ${readable(cause)}. ${remedy}`, "failed", { cause });
  }
}

/** Returns the ID of the cluster whose data is in a directory, whether or not its server is running. */
async function storedClusterId(dataDir: string): Promise<string | undefined> {
  await using running = await connectAdmin(dataDir);
  if (running !== undefined) return (await running.admin.members()).clusterId;
  if (!existsSync(`${dataDir}/${DATABASE_FILE}`)) return undefined;
  await using store = await openKvStore({ dataDir, readOnly: true });
  return (await readStoredIdentity(store)).clusterId;
}
