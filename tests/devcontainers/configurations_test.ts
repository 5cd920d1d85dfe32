import { startLab } from "../support/devcontainers/lab.ts";
import * as configurations from "./configurations.ts";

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

Deno.test("dev container configurations", async (test) => {
  await using stack = new AsyncDisposableStack();
  const lab = await startLab(stack, ["docker", "podman"]);
  for (const { name } of lab.engines) {
    for (const [title, step] of Object.entries(CONFIGURATIONS)) {
      await test.step(`${name}: ${title}`, () => step(lab, name));
    }
  }
  await test.step("a transfer discards the former owner's container, output and credentials", () =>
    configurations.transfer(lab, "docker"));
});
