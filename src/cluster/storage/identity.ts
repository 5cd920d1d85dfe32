import { v7 as uuidv7, validate, version } from "uuid";
import type { Entropy } from "../../base/mod.ts";
import { RESEED_REMEDY } from "./database_files.ts";
import { type RecordStore, type RowKey, StoreError } from "./store.ts";

/** The server identity stored in a data directory. */
export interface Identity {
  /** UUIDv7, generated at the first start. */
  readonly nodeId: string;
  /** Number of starts, excluding those on a full disk. */
  readonly bootCount: number;
  /** The private key, {@link SECRET_KEY_BYTES} long, generated together with the ID. */
  readonly secretKey: Uint8Array;
}

/** Key of the row that holds the node ID. */
export const NODE_ID_KEY: RowKey = ["meta", "node-id"];
const SECRET_KEY: RowKey = ["meta", "secret-key"];
const SECRET_KEY_BYTES = 32;
const BOOT_COUNT: RowKey = ["meta", "boot-count"];
const UUID_RANDOM_BYTES = 16;
const utf8 = new TextEncoder();

/**
 * Loads or creates the identity and increments the boot count.
 *
 * @throws {StoreError} if the store fails or the identity is corrupt
 */
export async function openIdentity(
  store: RecordStore,
  { entropy, wallMs }: { entropy: Entropy; wallMs: number },
): Promise<Identity> {
  const storedId = await readText(store, NODE_ID_KEY);
  const nodeId = storedId ?? uuidv7({ msecs: wallMs, random: entropy(UUID_RANDOM_BYTES) });
  if (!validate(nodeId) || version(nodeId) !== 7) throw corruptIdentityError("node id", nodeId);
  const storedKey = await store.get(SECRET_KEY);
  const secretKey = storedKey ?? entropy(SECRET_KEY_BYTES);
  if (secretKey.length !== SECRET_KEY_BYTES) throw corruptIdentityError("secret key", `${secretKey.length} bytes`);
  const storedCount = await readText(store, BOOT_COUNT) ?? "0";
  const bootCount = Number(storedCount) + 1;
  if (!Number.isSafeInteger(bootCount) || bootCount < 1) throw corruptIdentityError("boot counter", storedCount);
  try {
    await store.commit([
      { key: NODE_ID_KEY, value: utf8.encode(nodeId) },
      { key: SECRET_KEY, value: secretKey },
      { key: BOOT_COUNT, value: utf8.encode(String(bootCount)) },
    ]);
  } catch (error) {
    // An existing server must start and serve reads even on a full disk.
    const isNew = storedId === undefined || storedKey === undefined;
    if (isNew || !(error instanceof StoreError)) throw error;
  }
  return { nodeId, bootCount, secretKey };
}

/** Replaces the ID and key pair of a server that was removed from its cluster. */
export async function renewIdentity(
  store: RecordStore,
  options: { entropy: Entropy; wallMs: number },
): Promise<Identity> {
  await store.commit([{ key: NODE_ID_KEY }, { key: SECRET_KEY }]);
  return await openIdentity(store, options);
}

async function readText(store: RecordStore, key: RowKey): Promise<string | undefined> {
  const value = await store.get(key);
  return value && new TextDecoder().decode(value);
}

function corruptIdentityError(label: string, value: string): StoreError {
  return new StoreError(
    `Cannot read ${label} "${value.slice(0, 80)}" from the store: it is damaged. ${RESEED_REMEDY}`,
  );
}
