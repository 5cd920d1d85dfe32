import { join, resolve } from "node:path";
import { CommandFailure, readable } from "../failure.ts";
import type { Io } from "../io/io.ts";

/** A server URL and its credentials. */
export interface Connection {
  readonly server: string;
  /** An API token. */
  readonly token: string;
  /** PEM certificates of a private CA. */
  readonly ca?: string;
}

/** Returns the user's knot configuration directory. Throws if there is no home directory. */
export function configDirectory({ home }: Io): string {
  if (home === undefined) {
    throw new CommandFailure("Cannot find your configuration directory: HOME is not set", "usage");
  }
  return join(home, ".config", "knot");
}

const fileOf = (io: Io) => join(configDirectory(io), "connection.json");

/** Saves the connection to a private file and returns its path. */
export function saveConnection(io: Io, connection: Connection): string {
  const file = fileOf(io);
  try {
    io.writePrivateFile(file, `${JSON.stringify(connection, null, 2)}\n`);
  } catch (error) {
    throw new CommandFailure(`Cannot save the token to "${file}": ${readable(error)}`, "failed", { cause: error });
  }
  return file;
}

/** Deletes the saved connection. */
export function removeConnection(io: Io): void {
  io.removeFile(fileOf(io));
}

/** Checks whether {@link currentConnection} has anything to go by. */
export function hasConnection(io: Io): boolean {
  return Boolean(io.env.KNOT_SERVER) || savedConnection(io) !== undefined;
}

/** Loads the connection saved by `knot connect`, if any. Throws if the file is corrupt. */
export function savedConnection(io: Io): Connection | undefined {
  if (io.home === undefined) return undefined;
  const file = fileOf(io);
  let text: string;
  try {
    text = io.readFile(file);
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return undefined;
    throw new CommandFailure(`Cannot read "${file}": ${readable(error)}`, "failed", { cause: error });
  }
  try {
    const { server, token, ca } = JSON.parse(text) as Partial<Connection>;
    if (typeof server === "string" && typeof token === "string") {
      return { server: normalizeServerUrl(server), token, ca };
    }
  } catch { // Reported below as a corrupt file.
  }
  throw new CommandFailure(`Cannot read "${file}": the file is corrupt. Run knot connect URL to recreate it`);
}

/**
 * Returns the connection from `KNOT_SERVER` and `KNOT_TOKEN`, or else the saved one. A saved token is only used for its
 * own server.
 *
 * @throws {CommandFailure} if there is none
 */
export function currentConnection(io: Io): Connection {
  const { KNOT_SERVER, KNOT_TOKEN: token, KNOT_CA_FILE: caFile } = io.env;
  const server = KNOT_SERVER && normalizeServerUrl(KNOT_SERVER);
  if (server && token) return { server, token, ca: caFile ? readCaFile(io, caFile) : undefined };
  const saved = savedConnection(io);
  if (saved === undefined) {
    throw new CommandFailure("Not connected: run knot connect URL, or set KNOT_SERVER and KNOT_TOKEN", "usage");
  }
  if (server && server !== saved.server) {
    throw new CommandFailure(
      `No token for ${server} (from KNOT_SERVER): run knot connect ${server}, or set KNOT_TOKEN`,
      "usage",
    );
  }
  return token ? { ...saved, token } : saved;
}

/** Reads a PEM CA file. Throws a `CommandFailure` if it is unreadable. */
export function readCaFile(io: Io, file: string): string {
  try {
    return io.readFile(resolve(io.cwd, file));
  } catch (error) {
    throw new CommandFailure(`Cannot read certificates "${file}": ${readable(error)}`, "usage", { cause: error });
  }
}

/** Normalizes a server URL, which users often copy from a page of the web UI. */
export function normalizeServerUrl(address: string): string {
  const { protocol, origin } = URL.parse(address) ?? {};
  return protocol === "http:" || protocol === "https:" ? origin! : address;
}
