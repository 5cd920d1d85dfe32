import { dirname, isAbsolute, resolve } from "node:path";
import { type Command, Option } from "commander";
import { definitionOf, type Flags, type Key, KEY_NAMES, type KnotConfig, loadConfig } from "../config/mod.ts";
import { collect } from "./collect.ts";
import { CommandFailure } from "./failure.ts";
import type { Io } from "./io/io.ts";

/** Adds `--config` and the flags of `keys`; default: of all keys. */
export function addConfigOptions(command: Command, keys: readonly Key[] = KEY_NAMES): Command {
  command.option("-c, --config <FILE>", "configuration file [KNOT_CONFIG]");
  for (const key of keys) for (const option of optionsOf(key)) command.addOption(option);
  return command;
}

/** Loads the configuration from flags, environment and file. */
export function readConfig(
  command: Command,
  io: Io,
): { config: KnotConfig; file?: string; warnings: readonly string[] } {
  const { env, cwd, home, readFile } = io;
  const loaded = loadConfig({ flags: flagsOf(command), env, cwd, home, readFile });
  if (loaded.kind === "loaded") return loaded;
  throw new CommandFailure(loaded.problems, "usage");
}

/** Keys that clients use too, so that setting them does not indicate a server. */
const CLIENT_KEYS: readonly Key[] = ["log.level", "server.tls.ca_file"];

/** Checks for any sign of a local server: a configuration file, a server's flag or variable, or a data directory. */
export function hasServerConfig(command: Command, io: Io): boolean {
  const { config, file } = readConfig(command, io), flags = flagsOf(command);
  const isSet = KEY_NAMES.filter((key) => !CLIENT_KEYS.includes(key)).map(definitionOf)
    .some(({ flag, environment }) => flag in flags || io.env[environment]);
  return file !== undefined || isSet || io.ownershipOf(resolve(io.cwd, config.server.dataDir)) !== undefined;
}

const OTHERS_WRITE = 0o002;

/**
 * Loads the configuration for a command that opens the data directory or sends secrets to its server.
 *
 * An implicit relative data directory must not belong to another user. The returned path is absolute.
 */
export function readServerConfig(command: Command, io: Io): { config: KnotConfig } {
  const { config } = readConfig(command, io);
  const { dataDir } = config.server;
  const path = resolve(io.cwd, dataDir);
  const found = { config: { ...config, server: { ...config.server, dataDir: path } } };
  const isNamed = flagsOf(command)["data-dir"] !== undefined || Boolean(io.env.KNOT_DATA_DIR);
  if (isNamed || isAbsolute(dataDir)) return found;
  const directory = io.ownershipOf(path);
  const around = io.ownershipOf(dirname(path));
  const isPlacedByUs = around !== undefined && around.isOurs && (around.mode & OTHERS_WRITE) === 0;
  if (directory === undefined || directory.isOurs || isPlacedByUs) return found;
  throw new CommandFailure(
    `Cannot use data directory "${dataDir}": it is owned by another user (uid ${directory.uid}). To use it anyway, ` +
      `pass --data-dir "${dataDir}"`,
    "usage",
  );
}

/** Warnings go to standard error, so that they never end up in a pipe. */
export function printWarnings(warnings: readonly string[], io: Io): void {
  for (const warning of warnings) io.stderr(`knot: warning: ${warning}\n`);
}

/** Collects flags by long name, including those before the subcommand (`knot --config F server`). */
export function flagsOf(command: Command): Flags {
  const given: Record<string, Flags[string]> = command.parent === null ? {} : { ...flagsOf(command.parent) };
  for (const option of command.options) {
    const flag = option.long?.replace(/^--(no-)?/, "");
    const value: unknown = command.getOptionValue(option.attributeName());
    if (flag === undefined || value === undefined) continue;
    given[flag] = Array.isArray(value) || typeof value === "boolean" ? value : String(value);
  }
  return given;
}

function optionsOf(key: Key): Option[] {
  const { flag, short, placeholder, help, environment, form } = definitionOf(key);
  const names = short === undefined ? `--${flag}` : `-${short}, --${flag}`;
  const description = `${help}${form === "list" ? " (repeatable)" : ""} [${environment}]`;
  switch (form) {
    case "boolean": // Supports `--flag`, `--flag=false` and a hidden `--no-flag`.
      return [new Option(`${names} [${placeholder}]`, description), new Option(`--no-${flag}`).hideHelp()];
    case "list":
      return [new Option(`${names} <${placeholder}>`, description).argParser(collect)];
    default:
      return [new Option(`${names} <${placeholder}>`, description)];
  }
}
