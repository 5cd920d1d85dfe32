import devcontainer from "./scripts/devcontainer.sh" with { type: "text" };
import checkout from "./scripts/devcontainer/checkout.sh" with { type: "text" };
import cli from "./scripts/devcontainer/cli.sh" with { type: "text" };
import cliHook from "./scripts/devcontainer/cli_hook.cjs" with { type: "text" };
import config from "./scripts/devcontainer/config.sh" with { type: "text" };
import connect from "./scripts/devcontainer/connect.sh" with { type: "text" };
import container from "./scripts/devcontainer/container.sh" with { type: "text" };
import lifecycle from "./scripts/devcontainer/lifecycle.sh" with { type: "text" };
import prebuild from "./scripts/devcontainer/prebuild.sh" with { type: "text" };
import docker from "./scripts/docker.sh" with { type: "text" };
import dockerConfig from "./scripts/docker_config.jq" with { type: "text" };
import dockerProxy from "./scripts/docker_proxy.sh" with { type: "text" };
import dockerd from "./scripts/dockerd.sh" with { type: "text" };
import engine from "./scripts/engine.sh" with { type: "text" };
import enter from "./scripts/enter.sh" with { type: "text" };
import exec from "./scripts/exec.sh" with { type: "text" };
import files from "./scripts/files.sh" with { type: "text" };
import forwardedPorts from "./scripts/forwarded_ports.jq" with { type: "text" };
import library from "./scripts/library.sh" with { type: "text" };
import ports from "./scripts/ports.sh" with { type: "text" };
import profile from "./scripts/profile.sh" with { type: "text" };
import runc from "./scripts/runc.sh" with { type: "text" };
import summary from "./scripts/summary.jq" with { type: "text" };

/** The files that a runner receives at every start, so that they match the server even in a prebuilt image. */
export const RUNNER_FILES: Readonly<Record<string, string>> = {
  "etc/profile.d/knot.sh": profile,
  "opt/knot/bin/docker-proxy": dockerProxy,
  "opt/knot/daemon.json": JSON.stringify({ rootless: true }),
  "opt/knot/docker.sh": docker,
  "opt/knot/docker_config.jq": dockerConfig,
  "opt/knot/dockerd.sh": dockerd,
  "opt/knot/engine.sh": engine,
  "opt/knot/enter.sh": enter,
  "opt/knot/exec.sh": exec,
  "opt/knot/files.sh": files,
  "opt/knot/forwarded_ports.jq": forwardedPorts,
  "opt/knot/library.sh": library,
  "opt/knot/ports.sh": ports,
  "opt/knot/runc.sh": runc,
  "opt/knot/summary.jq": summary,
};

/** The files that `devcontainer.sh` sources, by name. */
const DEVCONTAINER_PARTS: Readonly<Record<string, string>> = {
  library,
  checkout,
  cli: `read -rd '' CLI_HOOK <<'END' || true\n${cliHook}END\n${cli}`,
  config,
  connect,
  container,
  lifecycle,
  prebuild,
};

/**
 * Returns the bash script that manages a runner's dev container, with its arguments. The server sends it for each use,
 * because a runner that was started before an upgrade still has the earlier release's files.
 */
export function devContainerScript(args: string): string {
  const script = devcontainer.replace(/^\. \.\/(?:\w+\/)?(\w+)\.sh$/gm, (_, name) => DEVCONTAINER_PARTS[name]);
  return script.replace("\n", () => `\nset -- ${args}\n`);
}
