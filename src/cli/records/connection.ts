import { join, resolve } from "node:path";
import { CommandFailure, readable } from "../failure.ts";
import type { Io } from "../io.ts";

/** The server that the commands for records talk to, and what opens it. */
export interface Connection {
  readonly server: string;
  /** An API token. */
  readonly token: string;
  /** PEM of a private authority. */
  readonly ca?: string;
}

/** The user's folder for what knot keeps. @throws {CommandFailure} where the user has no home */
export function userFolder({ home }: Io): string {
  if (home === undefined) {
    throw new CommandFailure("Cannot find your configuration directory: HOME is not set", "usage");
  }
  return join(home, ".config", "knot");
}

const fileOf = (io: Io) => join(userFolder(io), "connection.json");

/** Keeps a connection for the next commands, in a file that only the user can read. */
export function keepConnection(io: Io, connection: Connection): string {
  const file = fileOf(io);
  try {
    io.writePrivateFile(file, `${JSON.stringify(connection, null, 2)}\n`);
  } catch (error) {
    throw new CommandFailure(`Cannot save the token to "${file}": ${readable(error)}`, "failed", { cause: error });
  }
  return file;
}

/** What `knot connect` kept; undefined where it never ran. @throws {CommandFailure} for a file that it did not write */
export function keptConnection(io: Io): Connection | undefined {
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
    if (typeof server === "string" && typeof token === "string") return { server: serverIn(server), token, ca };
  } catch { // The same as a file that lacks something.
  }
  throw new CommandFailure(`Cannot read "${file}": the file is corrupt. Run knot connect URL to recreate it`);
}

/**
 * The connection of this command: `KNOT_SERVER` and `KNOT_TOKEN`, as scripts set them, else the kept one. A kept token is
 * sent to no other server than its own.
 *
 * @throws {CommandFailure} where there is none
 */
export function currentConnection(io: Io): Connection {
  const { KNOT_SERVER, KNOT_TOKEN: token, KNOT_CA_FILE: caFile } = io.env;
  const server = KNOT_SERVER && serverIn(KNOT_SERVER);
  if (server && token) return { server, token, ca: caFile ? readAuthority(io, caFile) : undefined };
  const kept = keptConnection(io);
  if (kept === undefined) {
    throw new CommandFailure("Not connected: run knot connect URL, or set KNOT_SERVER and KNOT_TOKEN", "usage");
  }
  if (server && server !== kept.server) {
    throw new CommandFailure(
      `No token for ${server} (from KNOT_SERVER): run knot connect ${server}, or set KNOT_TOKEN`,
      "usage",
    );
  }
  return token ? { ...kept, token } : kept;
}

/** Certificates in PEM. @throws {CommandFailure} where the file cannot be read */
export function readAuthority(io: Io, file: string): string {
  try {
    return io.readFile(resolve(io.cwd, file));
  } catch (error) {
    throw new CommandFailure(`Cannot read certificates "${file}": ${readable(error)}`, "usage", { cause: error });
  }
}

/** A server's address as it is kept and compared. What people copy is the address of a page. */
export function serverIn(address: string): string {
  const { protocol, origin } = URL.parse(address) ?? {};
  return protocol === "http:" || protocol === "https:" ? origin! : address;
}
