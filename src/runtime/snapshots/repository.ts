/** The replicated records of repositories, and the servers that store them. */

import { z } from "zod";
import { isGone, type MemberStatus, type Node } from "../../cluster/node/mod.ts";
import type { RecordView } from "../../cluster/records/mod.ts";
import { pendingSeedOf, shortHash, type Space } from "../../model/spaces/mod.ts";
import { REMOTE_STORAGE_PREFIX } from "./backend.ts";

/** The record kind of repositories. */
export const REPOSITORY_KIND = "snapshot_repository";

const SPACE_PREFIX = "space:";
const text = z.string().catch("");

const RepositoryFields = z.object({
  /** What the repository holds; see {@link spaceSubjects} and {@link userVolumeSubject}. */
  subject: text,
  /** The owner of the files. A transferred space starts a new repository. */
  user_id: text,
  /** The name of the space or volume at the last snapshot. */
  name: text,
  /** Encrypted with `server.encrypt`. */
  password: text,
  /** The only server that writes the repository. Any server with the same storage can read it. */
  server_id: text,
  storage_id: text,
  /** The value of restic's `--repo` option on that server. */
  location: text,
  /** The time of the newest snapshot, or 0. */
  saved_at_ms: z.number().catch(0),
  is_complete: z.boolean().catch(true),
  bytes: z.number().catch(0),
  /** Why the last check failed. A damaged repository takes no more snapshots. */
  damage: text,
  /** An operator has removed the files of a damaged repository. The password stays, in case they return. */
  is_discarded: z.boolean().catch(false),
  /** A backup holds the password. Written by the server that took the backup. */
  is_backed_up: z.boolean().catch(false),
});

/**
 * The replicated record of a restic repository, which holds the snapshots of one subject on one snapshot server. It
 * lets every server find and decrypt those snapshots, also after the space or its host is gone. The list of snapshots
 * is not part of it, because each deleted entry would leave a permanent tombstone.
 *
 * @example
 *  { subject: "space:0192…", name: "web", server_id: "0190…", location: "/srv/snapshots/0193…", bytes: 52_428_800 }
 */
export interface Repository extends Readonly<z.output<typeof RepositoryFields>> {
  readonly id: string;
}

/** Parses a record as a repository. */
export function repositoryOf({ id, fields }: Pick<RecordView, "id" | "fields">): Repository {
  return { id, ...RepositoryFields.parse(fields) };
}

/** Lists the repositories of the whole cluster. */
export function listRepositories(node: Node): Repository[] {
  return node.list(REPOSITORY_KIND).map(repositoryOf);
}

/** Checks whether a repository is damaged, and no operator has dealt with it yet. */
export function needsRepair({ damage, is_discarded }: Repository): boolean {
  return damage !== "" && !is_discarded;
}

/** Returns the subjects of a space's own volumes: the current one, then those from before each undelete. */
export function spaceSubjects({ space_id, former_ids }: Pick<Space, "space_id" | "former_ids">): string[] {
  return [space_id, ...former_ids].map((id) => SPACE_PREFIX + id);
}

/**
 * Lists the subjects whose snapshots a space shows: its own, and the user volumes that it mounts. A fork that is still
 * being filled also has the subjects of its source, from which it reads.
 */
export function historySubjects(space: Space): string[] {
  const others = [...space.snapshot_state?.subjects ?? [], ...pendingSeedOf(space)?.subjects ?? []];
  return [...new Set([...spaceSubjects(space), ...others])];
}

/**
 * Returns the subject of a user's volume in one runtime. The runtime is part of it, because the user's volume of the
 * same name on another host holds different files.
 */
export function userVolumeSubject(binding: string, runtime: string): string {
  return `volume:${shortHash([binding, runtime])}`;
}

/** Returns the space that a subject names, or undefined for a user's volume. */
export function spaceIdOf(subject: string): string | undefined {
  return subject.startsWith(SPACE_PREFIX) ? subject.slice(SPACE_PREFIX.length) : undefined;
}

/** A member that stores snapshots. */
export interface StorageServer {
  readonly id: string;
  readonly hostname: string;
  readonly zone: string;
  readonly storageId: string;
  readonly isReachable: boolean;
  /** False while the server reports that it cannot use its storage. */
  readonly isUsable: boolean;
}

/** Lists the snapshot servers, nearest first. */
export function storageServers(node: Node): StorageServer[] {
  const distanceMs = ({ self, roundTripMs = Number.MAX_VALUE }: MemberStatus) => self ? 0 : roundTripMs;
  return node.status().members.toSorted((a, b) => distanceMs(a) - distanceMs(b)).flatMap((member) => {
    const { id, metadata } = member, storageId = metadata?.services?.snapshotStorage;
    if (!storageId) return [];
    const { hostname, zone, services } = metadata;
    return [{ id, hostname, zone, storageId, isReachable: !isGone(member), isUsable: !services?.snapshotStorageError }];
  });
}

/** Checks whether a storage ID is that of a bucket, which survives the servers that use it. */
export function isRemoteStorage(storageId: string): boolean {
  return storageId.startsWith(REMOTE_STORAGE_PREFIX);
}
