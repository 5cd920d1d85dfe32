/**
 * A durable, ordered key-value store on Deno KV. Commits are atomic, concurrent commits are batched, and large values
 * are chunked transparently.
 */
export { COMMIT_MUTATIONS_MAX, COMMIT_VALUE_BYTES_MAX } from "./commit_queue.ts";
export { archiveDatabase, DATABASE_FILE, LOCK_FILE } from "./database_files.ts";
export { checkDatabaseFile } from "./file_check.ts";
export { type Identity, NODE_ID_KEY, openIdentity, renewIdentity } from "./identity.ts";
export { type KvStoreOptions, openKvStore } from "./kv_store.ts";
export { RESTRICTION_KEY } from "./schema.ts";
export {
  type ListOptions,
  type Mutation,
  type RecordStore,
  type Row,
  type RowKey,
  type SnapshotStore,
  StoreError,
} from "./store.ts";
export { assertNoDatabase, createDatabase } from "./create_database.ts";
export { padLog } from "./log_padding.ts";
