/** Translates jobs and commands for a runner. Pure. */
import type { RunnerSettings } from "../../../../model/templates/mod.ts";
import type { ContainerSpec } from "../../container_spec.ts";
import { DriverError } from "../../driver.ts";
import type { Command } from "../../process.ts";
import { LABELS, type Labels } from "../labels.ts";

/** Root in the nested engine's user namespace, and an unprivileged user outside it. */
export const ENGINE_ID = 100_000;
const TUN_DEVICE = "/dev/net/tun";

/** The exit code of a runner whose last log line says why the host cannot run it. */
export const UNSUPPORTED_HOST_EXIT_CODE = 78;

/** Checks whether a container is a runner. */
export function isRunner(container: { readonly labels: Labels } | undefined): boolean {
  return container?.labels[LABELS.runner] !== undefined;
}

/** Returns the container of a runner. The job's security options replace the host's options of the same name. */
export function runnerSpec(spec: ContainerSpec, runner: RunnerSettings, hostOptions: readonly string[]): ContainerSpec {
  const { securityOpt = [], labels } = spec;
  const isOverridden = (option: string) => securityOpt.some((own) => own.split("=")[0] === option.split("=")[0]);
  const auths = Object.fromEntries(
    Object.entries(runner.registries).map((
      [host, { username, password }],
    ) => [host, { auth: new TextEncoder().encode(`${username}:${password}`).toBase64() }]),
  );
  return {
    ...spec,
    labels: { ...labels, [LABELS.runner]: "true" },
    command: ["/bin/sh", "-c", "exec /opt/knot/engine.sh"],
    user: `${ENGINE_ID}:${ENGINE_ID}`,
    privileged: false,
    capDrop: ["ALL"],
    capAdd: ["CAP_SETUID", "CAP_SETGID"],
    devices: [...spec.devices.filter(({ container }) => container !== TUN_DEVICE), {
      host: TUN_DEVICE,
      container: TUN_DEVICE,
    }],
    securityOpt: [...hostOptions.filter((option) => !isOverridden(option)), ...securityOpt],
    environment: [
      ...wrapEnvironment("JOB", spec.environment),
      `KNOT_RUNNER_OWNER=${labels[LABELS.user]}`,
      `KNOT_RUNNER_CONFIG=${runner.config ?? ""}`,
      `KNOT_RUNNER_DEFAULT_IMAGE=${runner.defaultImage}`,
      `KNOT_RUNNER_MIRROR=${runner.registryMirror ?? ""}`,
      `KNOT_RUNNER_CA=${runner.caCertificates ?? ""}`,
      `KNOT_RUNNER_DOCKER_CONFIG=${JSON.stringify({ auths })}`,
    ],
  };
}

/**
 * Redirects a command into the dev container, or beside the nested engine.
 *
 * @throws {DriverError} if the command names a user, because root could write to the host's unmasked `/proc`
 */
export function runnerCommand({ command, terminal, environment = [], user, workdir, inRunner }: Command): Command {
  if (user) throw new DriverError("rejected", `A dev container space cannot run commands as user "${user}"`);
  const changeDirectory = workdir ? ["sh", "-c", 'cd "$0" && exec "$@"', workdir] : [];
  return {
    command: ["/opt/knot/exec.sh", inRunner ? "runner" : "devcontainer", ...changeDirectory, ...command],
    environment: wrapEnvironment("EXEC", environment),
    terminal,
  };
}

/** Hides entries such as `LD_PRELOAD` from the programs outside the user namespace. The names sort in the given order. */
function wrapEnvironment(source: "JOB" | "EXEC", entries: readonly string[]): string[] {
  return entries.filter((entry) => entry.indexOf("=") > 0)
    .map((entry, index) => `KNOT_${source}_ENV_${String(index).padStart(5, "0")}=${entry}`);
}
