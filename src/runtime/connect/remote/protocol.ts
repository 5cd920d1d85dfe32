/**
 * How a space connection travels over a link.
 *
 * The entry server opens a control channel with a `ConnectRequest`. The host authorizes it and responds with the ID
 * of the connection. The channel carries no data: resetting it closes the connection. Each operation then opens a
 * channel of its own.
 */

import { z } from "zod";
import { StreamError } from "../../../channels/mod.ts";
import { NAMED_CONNECT_ACTIONS } from "../../../model/spaces/mod.ts";
import { ConnectError, type ConnectRequest, type SpaceOperations } from "../connection.ts";

/** The link service for control channels. Its name, like `sessionId` in requests, is fixed by earlier releases. */
export const CONNECT_SERVICE = "space.session";
/** The link service for operation channels. */
export const OPERATION_SERVICE = "space.operation";

/** The name of an operation. */
export type OperationName = keyof SpaceOperations;
/** The JSON argument of an operation. */
export type ArgumentOf<Name extends OperationName> = Parameters<SpaceOperations[Name]>[0];

/** The schema of {@link CONNECT_SERVICE}. */
export const connectRequest: z.ZodType<ConnectRequest> = z.object({
  spaceId: z.string(),
  action: z.union([z.enum(NAMED_CONNECT_ACTIONS), z.object({ webPort: z.int() })]),
  sshKey: z.string().optional(),
  isWrite: z.boolean().optional(),
  caller: z.object({
    userId: z.string(),
    credential: z.union([
      z.object({ kind: z.enum(["session", "operator", "ssh_key"]), id: z.string() }),
      z.object({ kind: z.literal("token"), id: z.string(), scopes: z.array(z.string()) }),
    ]),
  }).optional(),
});

/** The schema of {@link OPERATION_SERVICE}. A newer server may name an operation that this one lacks. */
export const operationRequest = z.object({ sessionId: z.string(), name: z.string(), argument: z.unknown().optional() });
/** The request that opens an operation channel. */
export type OperationRequest = z.infer<typeof operationRequest>;

const none = z.unknown().transform(() => undefined);
const terminalSize = z.object({ columns: z.number(), rows: z.number() });
const socketAddress = z.union([
  z.object({ path: z.string() }),
  z.object({ host: z.string().optional(), port: z.int() }),
]);

/** The schema of each operation's argument. A field that is missing here does not reach the host. */
export const ARGUMENT_SCHEMAS: { readonly [Name in OperationName]: z.ZodType<ArgumentOf<Name>> } = {
  usage: none,
  denials: none,
  pullProgress: none,
  editor: none,
  ports: none,
  sftp: none,
  exportVolumes: none,
  isDirectory: z.string(),
  readFiles: z.string(),
  writeFiles: z.object({ directory: z.string(), owner: z.enum(["archive", "user"]) }),
  dial: socketAddress,
  listen: socketAddress,
  logs: z.object({ tail: z.number(), follow: z.boolean(), source: z.literal("setup"), service: z.string() }).partial(),
  exec: z.object({
    service: z.string().optional(),
    command: z.union([z.string(), z.array(z.string())]),
    workdir: z.string().optional(),
    environment: z.array(z.string()).optional(),
    terminal: terminalSize.optional(),
  }),
  terminals: none,
  session: z.object({
    id: z.string(),
    port: z.int().optional(),
    create: z.object({ detachTimeoutMs: z.int() }).optional(),
    isClientSsh: z.boolean().optional(),
  }),
  terminal: z.object({
    name: z.string().optional(),
    shell: z.string().optional(),
    from: z.number().optional(),
    writer: z.string().optional(),
    size: terminalSize,
  }),
};

const CODES = new Map<string, ConnectError["code"]>([
  ["not_found", "not_found"],
  ["forbidden", "forbidden"],
  ["not_running", "not_running"],
  ["connection_refused", "connection_refused"],
  ["rejected", "rejected"],
  ["closed", "closed"],
  ["outdated", "misdirected"],
]);

/** Restores the host's error from a channel's. A failure of the link itself becomes `unavailable`. */
export function fromLinkError(error: unknown): ConnectError {
  if (error instanceof ConnectError) return error;
  const { code, message } = StreamError.from(error);
  return new ConnectError(CODES.get(code) ?? "unavailable", message, { cause: error });
}

/** Throws the result of {@link fromLinkError}. */
export function throwLinkError(error: unknown): never {
  throw fromLinkError(error);
}
