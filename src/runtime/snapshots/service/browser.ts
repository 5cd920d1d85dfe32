/** Lists snapshots and reads their files. Only the snapshot server takes part, so this works while the host is down. */

import { posix } from "node:path";
import { z } from "zod";
import { formatRfc3339 } from "../../../base/mod.ts";
import { StreamError, toReadableStream, wrapStream } from "../../../channels/mod.ts";
import type { Principal } from "../../../model/accounts/mod.ts";
import type { Space } from "../../../model/spaces/mod.ts";
import type { FileListing, SnapshotFile } from "../backend.ts";
import {
  directoriesOf,
  exclusionsOf,
  findSnapshot,
  isWithin,
  locate,
  type SavedPath,
  type Snapshot,
} from "../history.ts";
import { auditSpace, authorized, type OperationDeps, rejectIf, snapshotId, spacePath, validated } from "./operation.ts";

/** A snapshot, in the names of the REST API. */
export const SnapshotInfo = z.object({
  snapshot_id: z.string(),
  created_at: z.string(),
  trigger: z.string(),
  taken_by: z.string().optional().describe("The name, at that time, of the space that took it, if that was recorded"),
  /** A `live` snapshot was taken while programs could write, so it may hold a database in mid-transaction. */
  consistency: z.enum(["live", "stopped"]),
  is_complete: z.boolean(),
  /** False if it only holds volumes of the user, from which single paths can be restored. */
  has_space_volumes: z.boolean(),
  directories: z.array(z.string()),
  excluded_paths: z.array(z.string()).describe("The files and directories that the owner had excluded"),
  files: z.number(),
  bytes: z.number(),
});

/** A snapshot, in the names of the REST API. */
export type SnapshotInfo = z.output<typeof SnapshotInfo>;

/** A space's snapshots, newest first, and why others may be missing. */
export interface SnapshotList {
  readonly snapshots: readonly SnapshotInfo[];
  readonly warnings: readonly string[];
}

/** A path of a snapshot, with its children if it is a directory. */
export interface SnapshotListing extends FileListing {
  readonly snapshot: SnapshotInfo;
  readonly path: string;
  /** False for the directories above the mount points, which cannot be downloaded or restored. */
  readonly is_in_volume: boolean;
}

/** A file's contents, or a directory as tar. */
export interface SnapshotDownload {
  readonly fileName: string;
  /** Undefined for an archive. */
  readonly size: number | undefined;
  readonly body: ReadableStream<Uint8Array>;
}

const PathInput = z.object({ snapshot_id: snapshotId, path: spacePath.default("/") });

/** Read access to snapshots. Methods throw what `SnapshotError.rejectionOf` understands. */
export class SnapshotBrowser {
  readonly #deps: OperationDeps;

  constructor(deps: OperationDeps) {
    this.#deps = deps;
  }

  async list(principal: Principal, space: Space): Promise<SnapshotList> {
    const { snapshots, warnings } = await this.#deps.histories.of(authorized(this.#deps, principal, space, "history"));
    return { snapshots: snapshots.map(describeSnapshot), warnings };
  }

  /** Lists a directory. Above the volumes, its entries are their mount points. */
  async files(principal: Principal, space: Space, input: unknown): Promise<SnapshotListing> {
    const { snapshot, path } = await this.#open(principal, space, input);
    const info = describeSnapshot(snapshot), { directories } = info;
    const directory = (name: string): SnapshotFile => ({
      name,
      type: "directory",
      size: 0,
      modified_at: info.created_at,
    });
    const mounts = directories.filter((mount) => isWithin(mount, path)).map((mount) =>
      directory(posix.relative(path, mount))
    );
    const is_in_volume = directories.some((mount) => isWithin(path, mount));
    const listing = is_in_volume || mounts.length === 0
      ? await listPath(this.#deps, snapshot, path)
      : { entry: directory(posix.basename(path)), files: mounts, is_truncated: false };
    const details = `Listed ${path} in snapshot ${info.snapshot_id} of space ${space.name}`;
    auditSpace(this.#deps, principal, space.space_id, { event: "Snapshot Browse", details });
    return { ...listing, snapshot: info, path, is_in_volume };
  }

  /** Streams a file or directory. The stream fails once the caller has lost access to the space. */
  async download(principal: Principal, space: Space, input: unknown): Promise<SnapshotDownload> {
    const { snapshot, path } = await this.#open(principal, space, input);
    const { entry: { name, type, size } } = await listPath(this.#deps, snapshot, path);
    const isFile = type === "file", saved = locate(snapshot, path);
    rejectIf(
      !isFile && type !== "directory" &&
        { kind: "invalid", fields: { path: "is a link or special file: download its directory" } },
    );
    const { stream } = await this.#deps.client.open(saved.part.serverId, { op: "dump", ...storedPathOf(saved) });
    const first = [await stream.read()]; // An early failure can still be reported with its reason.
    const details = `Downloaded ${path} from snapshot ${saved.part.id} of space ${space.name}`;
    auditSpace(this.#deps, principal, space.space_id, { event: "Snapshot Download", details });
    const read = async () => {
      try {
        authorized(this.#deps, principal, space, "history_files");
      } catch (error) {
        stream.reset(error);
      }
      return first.length > 0 ? first.pop() : await stream.read();
    };
    const body = toReadableStream(wrapStream(stream, { read }));
    return isFile ? { fileName: name, size, body } : { fileName: `${name}.tar`, size: undefined, body };
  }

  async #open(principal: Principal, space: Space, input: unknown): Promise<{ snapshot: Snapshot; path: string }> {
    const current = authorized(this.#deps, principal, space, "history_files");
    const { snapshot_id, path } = validated(PathInput, input);
    return { snapshot: findSnapshot(await this.#deps.histories.of(current), snapshot_id), path };
  }
}

/** Describes a snapshot for users. */
export function describeSnapshot(snapshot: Snapshot): SnapshotInfo {
  const [{ id, at_ms, trigger, taken_by, is_stopped, isOwn }] = snapshot;
  return {
    snapshot_id: id,
    created_at: formatRfc3339(at_ms),
    trigger,
    ...taken_by !== undefined && { taken_by },
    consistency: is_stopped ? "stopped" : "live",
    is_complete: snapshot.every(({ is_complete }) => is_complete),
    has_space_volumes: isOwn,
    directories: directoriesOf(snapshot),
    excluded_paths: exclusionsOf(snapshot),
    files: snapshot.reduce((sum, { files }) => sum + files, 0),
    bytes: snapshot.reduce((sum, { bytes }) => sum + bytes, 0),
  };
}

/** Lists a path of the space as a snapshot has it. @throws {StreamError} `not_found` */
export async function listPath({ client }: OperationDeps, snapshot: Snapshot, path: string): Promise<FileListing> {
  const saved = locate(snapshot, path);
  try {
    const listing = await client.call(saved.part.serverId, { op: "list", ...storedPathOf(saved) }) as FileListing;
    return { ...listing, entry: { ...listing.entry, name: posix.basename(path) } };
  } catch (error) {
    if (StreamError.from(error).code !== "not_found") throw error;
    const excluded = exclusionsOf([saved.part]).find((other) => isWithin(path, other));
    const cause = excluded === undefined ? "" : `, because ${excluded} was excluded when it was taken`;
    throw new StreamError("file_not_found", `Snapshot ${saved.part.id} does not contain "${path}"${cause}`);
  }
}

function storedPathOf({ part, path }: SavedPath) {
  return { repositoryId: part.repository.id, resticId: part.restic_id, path };
}
