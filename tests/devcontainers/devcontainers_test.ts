import { startLab } from "../support/devcontainers/lab.ts";
import { installationOf } from "../support/engines/web_cluster.ts";
import * as configurations from "./configurations.ts";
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

const CONFIGURATIONS = {
  "a syntax error names its line and leaves a shell in the clone": configurations.syntaxError,
  "several configurations are listed, and none selects the default image": configurations.severalOrNone,
  "the health check runs in the dev container": configurations.healthCheck,
  "a directory of the host cannot be mounted, and the error names it": configurations.missingMount,
  "a retry repeats only the lifecycle command that failed": configurations.failedLifecycleCommand,
  "commands warn while the dev container has exited, and a retry starts it": configurations.exitedContainer,
  "a retry after a failed rebuild keeps the container": configurations.retryAfterFailedRebuild,
  "a restart with a broken configuration starts the existing container": configurations.restartWithBrokenConfiguration,
  "privileges, mounts, the Docker socket and initializeCommand stay inside the space": configurations.confinement,
  "a privileged container runs a further Docker": configurations.dockerInDocker,
  "nothing executes or writes as the runner's root": configurations.noRoot,
  "a host that cannot start the runner reports the cause": configurations.unsupportedHost,
};

Deno.test("dev containers", async (test) => {
  await using stack = new AsyncDisposableStack();
  const lab = await startLab(
    stack,
    ["docker", "podman"],
    (directory) => ["--snapshots-dir", directory, "--code-server-dir", installationOf("code-server")],
  );
  for (const { name } of lab.engines) {
    for (const [title, step] of Object.entries(CONFIGURATIONS)) {
      await test.step(`${name}: ${title}`, () => step(lab, name));
    }
  }
  await test.step("a transfer discards the former owner's container, output and credentials", () =>
    configurations.transfer(lab, "docker"));
  for (const [title, step] of Object.entries(JOURNEY)) await test.step(title, () => step(lab));
});
