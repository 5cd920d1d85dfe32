/**
 * Snapshots of spaces' volumes, and the restores, forks and recoveries that use them.
 *
 * Up to three servers take part. The **entry server** (`service/`) authorizes a user's request and writes it to the
 * space's record. The space's **host** (`host/`) does the work. A **snapshot server** (`store/`) keeps the data, on its
 * disk or in S3. `restic/` implements the interfaces of `backend.ts`, which the simulator replaces.
 *
 * - A **subject** is a set of files with one history: either all volumes of a space, or one volume of a user, which
 *   several spaces may share.
 * - A **repository** is the restic repository of one subject on one snapshot server. Its record is replicated, and
 *   holds its password. Its **catalog** lists its snapshots, and is stored beside the data.
 * - A **worker** is a temporary container that mounts the volumes and runs restic. It uses the space's image, so it is
 *   not trusted: it can only upload to the repository's **inbox**, a staging directory on the snapshot server.
 * - A snapshot has one **part** in the repository of each subject. All parts have the snapshot's ID.
 *
 * For example, ann's space "web" has a workspace volume of its own, and mounts her home volume:
 *
 * 1. She runs `knot spaces snapshot web`. The entry server raises `snapshot_request` in the space's record.
 * 2. The host sees the request and starts a worker. For each of the two subjects, it opens a channel to a snapshot
 *    server, through which the worker uploads what has changed.
 * 3. The snapshot server **admits** each upload: it verifies the data, copies it from the inbox into the repository,
 *    and adds it to the catalog. Only then does the part exist. The host writes the outcome to the space's record.
 * 4. Later she restores that snapshot. The host fills a new workspace volume while the space keeps running. It then
 *    stops the space, switches it to the new volume and starts it again. The old volume is kept, so that she can undo
 *    the restore. Her home volume is left as it is, because her other spaces use it.
 *
 * A fork is a new space whose volumes are filled in the same way before its first start. A recovery is a fork that
 * takes the place of a space whose host is lost.
 *
 * @module
 */
export * from "./backend.ts";
export { markBackedUp, repositoriesWithoutBackup, trackPasswordBackup } from "./password_backups.ts";
export { isRemoteStorage, listRepositories, needsRepair, REPOSITORY_KIND, repositoryOf } from "./repository.ts";
export { openRestic } from "./restic/open.ts";
export { SnapshotInfo, type SnapshotList, type SnapshotListing } from "./service/browser.ts";
export { DeletionInput, DeletionReport, type FoundSnapshot, SearchReport } from "./service/deletions.ts";
export { Exclusions } from "./service/exclusions.ts";
export { SnapshotError } from "./service/operation.ts";
export { isRecoverable, RecoveryInput, RecoveryPlan } from "./service/recovery.ts";
export { ForkInput, RestoreInput } from "./service/requests.ts";
export { RestoreReport, SnapshotReport, SnapshotSummary } from "./service/status.ts";
export { createSnapshots, type SnapshotBackend, type Snapshots } from "./snapshots.ts";
