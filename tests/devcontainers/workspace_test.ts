import { startLab } from "../support/devcontainers/lab.ts";
import * as workspace from "./workspace.ts";

const STEPS = {
  "builds get the template's proxy": workspace.proxy,
  "the template's Docker Hub login applies": workspace.hubLogin,
  "the space's own subnets hide no private network": workspace.subnets,
  "a published port is open on localhost, on the gateway and as a web port": workspace.publishedPorts,
  "forwardPorts reaches services, also with equal ports and after an address change": workspace.servicePorts,
  "Testcontainers for Node.js starts PostgreSQL": workspace.testcontainers,
  "the socket families that Docker denies are denied": workspace.deniedSockets,
  "a worktree and the runner's home are in snapshots and forks, and survive an update": workspace.files,
  "docker-in-docker gets the space's Docker, and a rebuild keeps /workspaces": workspace.dockerInDocker,
  "docker-outside-of-docker works for any user": workspace.dockerOutsideOfDocker,
};

Deno.test("working in a dev container", async (test) => {
  await using stack = new AsyncDisposableStack();
  const lab = await startLab(stack, ["docker"], (directory) => ["--snapshots-dir", directory], workspace.TEMPLATE);
  await workspace.create(lab);
  for (const [title, step] of Object.entries(STEPS)) await test.step(title, () => step(lab));
});
