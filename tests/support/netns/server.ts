import { join, resolve } from "node:path";
import settings from "../../../deno.json" with { type: "json" };
import { Server, type ServerSettings } from "../../../tools/local_cluster/server.ts";
import type { LabHost } from "./lab.ts";

const ROOT = join(import.meta.dirname!, "..", "..", "..");

/** A {@link Server} that listens on its namespace's address instead of loopback. */
export class NamespaceServer extends Server {
  readonly labHost: LabHost;

  /** `settings.binary` must be a {@link launcher} for the same namespace. */
  constructor(settings: ServerSettings, labHost: LabHost) {
    super(settings, labHost.address);
    this.labHost = labHost;
  }

  override toml(): string {
    return super.toml().replaceAll("127.0.0.1", this.labHost.address);
  }
}

/** Wraps a command to run in a namespace. It keeps the PID, so that signals reach it. */
export function inNamespace(namespace: string, command: readonly string[]): string[] {
  return ["ip", "netns", "exec", namespace, ...command];
}

/**
 * Writes a script that runs `binary` in a namespace, and returns its path. Defaults to KNOT_BINARY, or else the source.
 */
export async function launcher(file: string, namespace: string, binary = Deno.env.get("KNOT_BINARY")): Promise<string> {
  return await launcherThrough(file, inNamespace(namespace, []), binary);
}

/** Like {@link launcher}, but with any wrapper command that execs its arguments. */
export async function launcherThrough(
  file: string,
  through: readonly string[],
  binary = Deno.env.get("KNOT_BINARY"),
): Promise<string> {
  const program = binary ? [resolve(ROOT, binary)] : [Deno.execPath(), ...sourceArguments()];
  // Executables are started with an empty environment, but running from source needs Deno's directories.
  const names = binary ? ["PATH"] : ["PATH", "HOME", "DENO_DIR", "SSL_CERT_FILE", "DENO_TLS_CA_STORE"];
  const environment = names.flatMap((name) => {
    const value = Deno.env.get(name);
    return value === undefined ? [] : [`export ${name}=${quoted(value)}`];
  });
  if (!binary) environment.push("unset XDG_CACHE_HOME"); // Set for executables, it would hide Deno's package cache.
  const command = [...through, ...program].map(quoted).join(" ");
  await Deno.writeTextFile(file, ["#!/bin/sh", ...environment, `exec ${command} "$@"`, ""].join("\n"), { mode: 0o700 });
  return file;
}

/** Returns the arguments of the `start` task, with absolute paths. */
function sourceArguments(): string[] {
  const flags = settings.tasks.start.command.split(" ").filter((word) => word.startsWith("--"));
  return ["run", "--quiet", `--config=${join(ROOT, "deno.json")}`, ...flags, join(ROOT, "main.ts")];
}

function quoted(word: string): string {
  return `'${word.replaceAll("'", `'\\''`)}'`;
}
