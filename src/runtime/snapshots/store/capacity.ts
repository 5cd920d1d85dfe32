import { formatBytes } from "../../../base/mod.ts";
import { StreamError } from "../../../channels/mod.ts";
import type { SnapshotConfig } from "../../../config/mod.ts";
import type { ReserveBytes } from "../backend.ts";

/** Left free for pruning, and for a database on the same disk. */
const DISK_RESERVE_BYTES = 256 * 1024 * 1024;

/** What an owner can do about a full repository. Deleting files from the space frees nothing that is already saved. */
const REMEDIES = "Delete snapshots (knot spaces snapshots NAME --delete ID), exclude large paths (--exclude PATH)";

/** The size limits of a snapshot server. */
export type SizeLimits = Pick<SnapshotConfig, "maxBytes" | "maxRepositoryBytes">;

/**
 * Enforces the size limits across concurrent uploads. An upload that exceeds them fails; no snapshot is deleted for it.
 */
export class Capacity {
  readonly #limits: SizeLimits;
  readonly #storedBytes: () => number;
  /** The size of each upload that has not been admitted, by repository ID. */
  readonly #pending = new Map<string, number>();
  /** All bytes ever reserved, which shows what has arrived since the free space was measured. */
  #receivedBytes = 0;

  constructor(limits: SizeLimits, storedBytes: () => number) {
    this.#limits = limits;
    this.#storedBytes = storedBytes;
  }

  /** Starts accounting for an upload, which counts until {@link release} or the repository's next upload. */
  begin({ id, bytes: repositoryBytes }: { id: string; bytes: number }, freeBytes: number): ReserveBytes {
    const { maxBytes, maxRepositoryBytes } = this.#limits, receivedBefore = this.#receivedBytes;
    let uploaded = 0;
    return (bytes) => {
      this.#receivedBytes += bytes;
      this.#pending.set(id, uploaded += bytes);
      const pending = this.#pending.values().reduce((sum, size) => sum + size);
      if (repositoryBytes + uploaded > maxRepositoryBytes) {
        throw limitError("The space's snapshots", maxRepositoryBytes, "max_repository_size");
      }
      if (this.#storedBytes() + pending > maxBytes) throw limitError("The server's snapshots", maxBytes, "max_size");
      // Admission copies an upload, so each needs its size twice.
      if (2 * (this.#receivedBytes - receivedBefore) > freeBytes - DISK_RESERVE_BYTES) {
        throw new StreamError(
          "limit",
          `The snapshot server's disk is too full (${
            formatBytes(freeBytes)
          } free). ${REMEDIES}, or ask an admin to free disk space`,
        );
      }
    };
  }

  release(repositoryId: string): void {
    this.#pending.delete(repositoryId);
  }
}

function limitError(subject: string, limit: number, key: string): StreamError {
  return new StreamError(
    "limit",
    `${subject} would exceed their limit of ${
      formatBytes(limit)
    }. ${REMEDIES}, or ask an admin to raise server.snapshots.${key}`,
  );
}
