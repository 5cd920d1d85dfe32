import type { Command } from "commander";
import type { Admin, Inspection, StoreCheck } from "../../ops/admin/mod.ts";
import type { KnotConfig } from "../../config/mod.ts";
import { CommandFailure } from "../failure.ts";
import type { CommandResult } from "../io/print_json.ts";

/** An open admin connection to a running server or its store. */
export interface AdminConnection extends AsyncDisposable {
  readonly admin: Admin;
}

/** The result of checking a stopped server's database. */
export interface OfflineCheck {
  readonly faults: readonly string[];
  readonly check?: StoreCheck;
}

/** Opens admin connections, online or offline. */
export interface AdminConnector {
  /** Connects to the server running in this data directory, if any. */
  readonly connect: (dataDir: string) => Promise<AdminConnection | undefined>;
  /** Checks whether the directory contains a database. */
  readonly hasData: (dataDir: string) => Promise<boolean>;
  /** Opens the store directly, which requires exclusive access. */
  readonly openOffline: (config: KnotConfig) => Promise<AdminConnection>;
  /** Checks a stopped server's database, read-only. `check` is absent if file-level `faults` prevent reading rows. */
  readonly checkOffline: (config: KnotConfig) => Promise<OfflineCheck>;
  /** Tests a stopped server's engines and directories, read-only. */
  readonly inspectOffline: (config: KnotConfig) => Promise<Inspection>;
}

/** The body of an admin command. Returns the message to print. */
export type AdminTask = (admin: Admin) => Promise<string>;

/** Runs a task against the local server, or against its store if it is stopped. */
export type WithAdmin = (
  command: Command,
  task: (admin: Admin, config: KnotConfig) => Promise<CommandResult>,
  /** The option allows creating a new data directory. */
  options?: { readonly mayCreate?: boolean },
) => Promise<void>;

/** Runs a task against the local server. Throws a `CommandFailure` if it is not running. */
export type WithServer = (command: Command, task: AdminTask) => Promise<void>;

/** Formats one error per field: `Cannot create user "ann": email is taken`. */
export function invalidFields(errorPrefix: string, fields: Readonly<Record<string, string>>): string[] {
  return Object.entries(fields).map(([field, reason]) => `${errorPrefix}: ${field} ${reason}`);
}

/** Creates the error for a directory without a database. */
export function noData(dataDir: string): CommandFailure {
  return new CommandFailure(
    `No data found in "${dataDir}": specify the server's data directory with --data-dir or its configuration with ` +
      '--config, or create one with "knot admin create-user --new"',
  );
}
