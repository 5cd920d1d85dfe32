import { startLab } from "../support/devcontainers/lab.ts";
import { installationOf } from "../support/engines/web_cluster.ts";
import * as journey from "./journey.ts";

const JOURNEY = {
  "a create link builds a private repository with features and PostgreSQL": journey.createFromLink,
  "SSH, terminals, file copies, Git and docker work in the dev container": journey.access,
  "a restart stops PostgreSQL cleanly and repeats only the start commands": journey.restart,
  "a failed build shows its cause and keeps the container": journey.failedRebuild,
  "a rebuild keeps the rows and adds no lockfile": journey.rebuild,
  "an export has the clone and the database, but no images": journey.exportVolumes,
  "a move from Docker to Podman keeps the rows": journey.move,
  "a recovery from a stopped snapshot keeps the rows": journey.recover,
};

Deno.test("a dev container space lives from its create link to its recovery", async (test) => {
  await using stack = new AsyncDisposableStack();
  const lab = await startLab(
    stack,
    ["docker", "podman"],
    (directory) => ["--snapshots-dir", directory, "--code-server-dir", installationOf("code-server")],
  );
  for (const [title, step] of Object.entries(JOURNEY)) await test.step(title, () => step(lab));
});
