/**
 * The messages between a space's host and a snapshot server. A host stores one part of a snapshot in two steps:
 *
 * 1. `upload` locks the subject's repository, and responds with an {@link AccessGrant}. The same channel then carries
 *    the worker's requests, so the worker cannot choose another repository or gain further permissions.
 * 2. `admit` verifies the upload and adds it to the catalog. Only then does the part exist.
 *
 * `read` is like `upload`, but read-only. Either side aborts by resetting the channel with the reason.
 */

import { z } from "zod";
import type { Links } from "../../cluster/links/mod.ts";

/** The service of a snapshot server. */
export const STORE_SERVICE = "snapshots.store";
/** The service through which other servers query a host's progress by space ID. */
export const PROGRESS_SERVICE = "snapshots.progress";

/** The code with which a host resets an upload that a user has cancelled. After other resets, the next upload resumes. */
export const UPLOAD_DISCARDED = "discarded";

/** The part of the links that snapshots use. */
export type SnapshotLinks = Pick<Links, "open" | "serve" | "call" | "serveCall">;

const resticId = z.string().regex(/^[\da-f]{64}$/);

const SavedVolume = z.object({
  binding: z.string(),
  /** Its location in the stored snapshot. */
  path: z.string(),
  /** Its mount point in the space. */
  directory: z.string(),
});

/** A volume in a snapshot. */
export type SavedVolume = Readonly<z.output<typeof SavedVolume>>;

const NewEntry = z.object({
  /** The ID that users see. All parts of one snapshot have the same ID. */
  id: z.string(),
  trigger: z.string(),
  /** The name that the space which took the snapshot had at that time. knot 0.4 does not record it. */
  taken_by: z.string().optional(),
  /** No program could write to the volumes while they were read. */
  is_stopped: z.boolean(),
  is_complete: z.boolean(),
  files: z.number(),
  bytes: z.number(),
  volumes: z.array(SavedVolume),
  /** The paths of the stored snapshot that were left out at the owner's request. */
  excluded: z.array(z.string()).optional(),
});

/** An admitted snapshot. Its time comes from the snapshot server's clock, never from the worker. */
export const CatalogEntry = NewEntry.extend({ restic_id: resticId, at_ms: z.number() });

/** An admitted snapshot. */
export type CatalogEntry = Readonly<z.output<typeof CatalogEntry>>;

/** The response to `inventory`: the listed snapshots of a repository, and those that users have deleted. */
export const Inventory = z.object({
  entries: z.array(CatalogEntry),
  /** Deleted, but the repository may still hold their data. */
  deleting: z.array(CatalogEntry).default([]),
  /** The IDs of the latest snapshots whose data has been erased. */
  deleted_ids: z.array(z.string()).default([]),
});

/** The response to `inventory`. */
export type Inventory = Readonly<z.output<typeof Inventory>>;

const ofRepository = z.object({ repositoryId: z.string() });
const ofPath = ofRepository.extend({ resticId, path: z.string().startsWith("/") });

/** The requests of {@link STORE_SERVICE}. */
export const StoreRequest = z.discriminatedUnion("op", [
  /**
   * Uploads to the existing repository of any of `subjects`, or to a new one for the first. A space has several
   * subjects if it was undeleted, because that gave it a new ID.
   */
  z.object({ op: z.literal("upload"), subjects: z.array(z.string()).min(1), userId: z.string(), name: z.string() }),
  /** `ageMs` is the time since the worker began to read the files. */
  ofRepository.extend({
    op: z.literal("admit"),
    uploadId: resticId,
    entry: NewEntry,
    name: z.string(),
    ageMs: z.number().nonnegative(),
  }),
  /** Stops an admission that has not stored the upload yet. The response to `admit` says whether that was in time. */
  ofRepository.extend({ op: z.literal("cancel"), uploadId: resticId }),
  ofRepository.extend({ op: z.literal("read") }),
  ofRepository.extend({ op: z.literal("catalog") }),
  /** Reports that a worker found the repository damaged, which the server then checks itself. */
  ofRepository.extend({ op: z.literal("suspect") }),
  ofPath.extend({ op: z.literal("list") }),
  ofPath.extend({ op: z.literal("dump") }),
  // The following requests need the capability `snapshot_deletion`.
  ofRepository.extend({ op: z.literal("inventory") }),
  /** Responds with the IDs of the snapshots that contain any of the paths. */
  ofRepository.extend({ op: z.literal("find"), paths: z.array(ofPath.shape.path).min(1) }),
  /** Deletes snapshots, erases their data and responds with the number of freed bytes. */
  ofRepository.extend({ op: z.literal("purge"), ids: z.array(z.string()) }),
]);

/** A request of {@link STORE_SERVICE}. */
export type StoreRequest<Op = string> = Extract<z.output<typeof StoreRequest>, { op: Op }>;

/** The response to `upload` and `read`. */
export const AccessGrant = z.object({
  repositoryId: z.string(),
  password: z.string(),
  parentId: resticId.optional(),
});

/** The response to `upload` and `read`. */
export type AccessGrant = Readonly<z.output<typeof AccessGrant>>;

/** The response of {@link PROGRESS_SERVICE}. */
export const SnapshotProgress = z.object({
  step: z.enum(["preparing", "saving", "verifying", "restoring"]),
  done_bytes: z.number(),
  total_bytes: z.number(),
  is_waiting: z.boolean().optional().describe("True while the snapshot waits for a repository that is in use"),
});

/** What a host is doing for a space. It is queried live, and never replicated. */
export type SnapshotProgress = Readonly<z.output<typeof SnapshotProgress>>;
