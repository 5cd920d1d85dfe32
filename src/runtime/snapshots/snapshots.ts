/** Assembles the parts of the module. */

import { z } from "zod";
import type { SnapshotConfig } from "../../config/mod.ts";
import { OwnerIndex, type Principal, type Sealer } from "../../model/accounts/mod.ts";
import type { Space } from "../../model/spaces/mod.ts";
import type { RepositoryStore, SnapshotWorkers } from "./backend.ts";
import { Histories } from "./history.ts";
import { SnapshotController, type SnapshotControllerDeps } from "./host/controller.ts";
import { PROGRESS_SERVICE, type SnapshotLinks, STORE_SERVICE, StoreRequest } from "./protocol.ts";
import { REPOSITORY_KIND } from "./repository.ts";
import { SnapshotBrowser } from "./service/browser.ts";
import { SnapshotDeletions } from "./service/deletions.ts";
import { setExclusions } from "./service/exclusions.ts";
import type { OperationDeps } from "./service/operation.ts";
import { Recoveries } from "./service/recovery.ts";
import { SnapshotRequests } from "./service/requests.ts";
import { SnapshotStatus } from "./service/status.ts";
import { SnapshotServer } from "./store/server.ts";
import { StoreClient } from "./store_client.ts";
import { type ReplacementDeps, VolumeReplacements } from "./host/replacements.ts";

/** A server's settings, and the implementation that it moves and stores files with. */
export interface SnapshotBackend {
  readonly config: Pick<SnapshotConfig, "intervalMs" | "keep" | "maxBytes" | "maxRepositoryBytes">;
  readonly workers: SnapshotWorkers;
  /** Makes this a snapshot server. */
  readonly store?: RepositoryStore;
  /** Announces the `snapshotStorage` and `snapshotStorageError` of the member's services. */
  readonly announceStorage: (storageId: string, error: string) => void;
}

/** The dependencies of {@link createSnapshots}. */
export interface SnapshotsDeps
  extends Omit<SnapshotControllerDeps & OperationDeps, "client" | "histories" | "workers" | "config" | "replacements"> {
  readonly snapshotBackend: SnapshotBackend;
  readonly links: SnapshotLinks;
  readonly sealer: Sealer;
  readonly collector: ReplacementDeps["collector"];
}

/** One server's part in snapshots: as entry server, host and snapshot server. */
export interface Snapshots {
  readonly browser: SnapshotBrowser;
  readonly requests: SnapshotRequests;
  readonly deletions: SnapshotDeletions;
  readonly recoveries: Recoveries;
  readonly status: SnapshotStatus;
  /** Replaces the paths that a space's snapshots leave out, and returns them normalized. */
  setExclusions(principal: Principal, space: Space, input: unknown): Promise<string[]>;
  start(): void;
  close(): Promise<void>;
}

/** Creates the subsystem without starting it. */
export function createSnapshots(deps: SnapshotsDeps): Snapshots {
  const { snapshotBackend: backend, links } = deps;
  const server = backend.store && new SnapshotServer({ ...deps, ...backend, store: backend.store });
  const client = new StoreClient({ ...deps, local: server });
  const repositoryIndex = new OwnerIndex(deps.node, REPOSITORY_KIND);
  const shared = { ...deps, client, histories: new Histories({ ...deps, client, repositoryIndex }) };
  const controller = new SnapshotController({ ...shared, ...backend, replacements: new VolumeReplacements(deps) });
  const localProgress = (spaceId: string) => controller.progress(spaceId);
  links.serveCall(PROGRESS_SERVICE, z.string(), localProgress);
  if (server) links.serve(STORE_SERVICE, StoreRequest, (incoming) => server.handle(incoming));
  return {
    browser: new SnapshotBrowser(shared),
    requests: new SnapshotRequests(shared),
    deletions: new SnapshotDeletions(shared),
    recoveries: new Recoveries(shared),
    status: new SnapshotStatus({ ...shared, localProgress }),
    setExclusions: (principal, space, input) => setExclusions(shared, principal, space, input),
    start() {
      server?.start();
      controller.start();
    },
    async close() {
      await Promise.all([controller.close(), server?.close()]);
      repositoryIndex.close();
    },
  };
}
