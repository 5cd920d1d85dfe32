import { formatRfc3339 } from "../../../src/base/mod.ts";
import type { SnapshotFile, SnapshotInfo } from "../../../src/runtime/snapshots/mod.ts";
import { REPOSITORY_KIND } from "../../../src/runtime/snapshots/repository.ts";
import type { UiFixture } from "./ui_fixture.ts";

const MINUTE_MS = 60_000;

/**
 * Makes the pages of a space show snapshots without a repository: three of its own, one of a shared home that the space
 * "notebook" took, and a finished restore of a path. Every directory has the same entries.
 */
export async function addSnapshots({ node, clock, spaces }: UiFixture, spaceId: string): Promise<SnapshotInfo[]> {
  const { browser, deletions, status } = spaces.snapshots, name = String(node.get("space", spaceId)!.fields.name);
  const ago = (minutes: number) => formatRfc3339(clock.wallMs() - minutes * MINUTE_MS);
  const snapshot = (snapshot_id: string, minutes: number, more: Partial<SnapshotInfo>): SnapshotInfo => ({
    snapshot_id,
    created_at: ago(minutes),
    trigger: "schedule",
    taken_by: name,
    consistency: "live",
    is_complete: true,
    has_space_volumes: true,
    directories: ["/home/dev", "/workspace"],
    excluded_paths: [],
    files: 18_204,
    bytes: 412_000_000,
    ...more,
  });
  const shared = { taken_by: "notebook", has_space_volumes: false, directories: ["/home/dev"], bytes: 9_000_000 };
  const snapshots = [
    snapshot("9c1d22e0", 3, { trigger: "restore" }),
    snapshot("3fa85f64", 3.4, { trigger: "request" }),
    snapshot("b7e4a911", 50, shared),
    snapshot("04d6c3f8", 1_500, { trigger: "stop", consistency: "stopped", is_complete: false }),
  ];
  const file = (name: string, type: SnapshotFile["type"], size = 0) => ({ name, type, size, modified_at: ago(90) });
  const files = [
    file(".env", "file", 212),
    file("a-long-file-name-that-does-not-fit-on-a-phone.tar.gz", "file", 48_000_000),
    file("src", "directory"),
  ];
  browser.list = () => Promise.resolve({ snapshots, warnings: [] });
  browser.files = (_user, _space, input) => {
    const { path = "/" } = input as { path?: string }, entry = file(path, "directory");
    return Promise.resolve({ snapshot: snapshots[1], path, entry, files, is_truncated: false, is_in_volume: true });
  };
  const found = snapshots.map((one) => ({
    ...one,
    space_name: one.has_space_volumes ? name : "",
    is_space_deleted: false,
  }));
  deletions.search = () => Promise.resolve({ is_complete: true, snapshots: found, not_searched: [], warnings: [] });
  const summarize = status.summary.bind(status), saved = { last_snapshot_at: ago(3), snapshot_warning: "" };
  status.summary = (space) => ({ ...summarize(space), ...space.space_id === spaceId && saved });
  const action = { kind: "path", snapshot_id: "3fa85f64", path: "/home/dev/.env", mode: "merge" };
  const fields = { restore: { id: "1", action }, restore_state: { id: "1", phase: "done", reason: "" } };
  await node.write([{ op: "update", kind: "space", id: spaceId, fields }]);
  return snapshots;
}

/** Records a damaged repository on this server, whose password is in no backup. */
export async function addDamagedRepository({ node }: UiFixture): Promise<void> {
  const id = crypto.randomUUID(), damage = "the pack 5c1f09ab does not match its checksum";
  const fields = { name: "web-shop", server_id: node.status().nodeId, location: `/srv/snapshots/${id}`, damage };
  await node.write([{ op: "create", kind: REPOSITORY_KIND, id, fields }]);
}
