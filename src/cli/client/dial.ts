/** Opens streams to a space: on its host if possible, otherwise through any verified member. */
import { systemClock } from "../../base/mod.ts";
import { CommandFailure } from "../failure.ts";
import type { Io } from "../io/io.ts";
import type { Connection } from "./connection.ts";
import { type Failover, failoverOf, noServerAvailable } from "./failover.ts";
import { type Remote, remoteOf } from "./remote.ts";
import { bearer, RESPONSE_TIMEOUT_MS } from "./request.ts";

/** Options of {@link dialSpace}. */
export interface DialOptions {
  /** Name or ID, which selects the host. */
  readonly space: string;
  /** Path and query of the route. */
  readonly path: string;
  /** A server to try last, such as one that could not reach the space. */
  readonly avoid?: string;
  /** Set if a session is waiting. The host then gets only a short lead over the other members. */
  readonly isUrgent?: boolean;
  /** Set if the handshake itself starts or takes over a session, so that only one server may receive it. */
  readonly hasSideEffects?: boolean;
  /** Receives each socket before it opens. A listener that is attached later can miss the server's first message. */
  readonly onSocket?: (socket: WebSocket) => void;
  /** Abandons the handshakes. It has no effect on a socket that is already open. */
  readonly signal?: AbortSignal;
}

/** A failed WebSocket handshake. The runtime hides the response, so a plain GET of the route must find the reason. */
export class HandshakeFailure extends CommandFailure {}

/**
 * Returns an open socket and its server. Call it again to reconnect.
 *
 * @throws {CommandFailure} if no server is reachable, or a {@link HandshakeFailure}
 */
export async function dialSpace(
  io: Io,
  { space, path, avoid, isUrgent, hasSideEffects, signal, onSocket }: DialOptions,
): Promise<{ socket: WebSocket; server: string }> {
  const failover = failoverOf(io), { members } = failover;
  const open = (server: string, lost?: AbortSignal) =>
    openSocket(io, { ...members.connection, server }, { path, signal, lost, onSocket });
  const { origin: server, value: socket } = await raceToSpace(
    failover,
    { space, avoid, isUrgent },
    async (origin, lost, verify) => {
      if (hasSideEffects || !members.isVerified(origin)) await verify();
      return hasSideEffects ? undefined : await open(origin, lost);
    },
  );
  return { server, socket: socket ?? await open(server) };
}

/** Creates an API client for a space's HTTP streams, such as files and logs. @throws {CommandFailure} */
export async function remoteNear(io: Io, space: string): Promise<Remote> {
  const failover = failoverOf(io), { members } = failover;
  if (!members.hasAlternatives) return remoteOf(io);
  const { origin } = await raceToSpace(failover, { space }, (_origin, _lost, verify) => verify());
  return remoteOf(io, { ...members.connection, server: origin });
}

async function raceToSpace<T>(
  failover: Failover,
  { space, avoid, isUrgent }: Pick<DialOptions, "space" | "avoid" | "isUrgent">,
  connect: (origin: string, lost: AbortSignal, verify: () => Promise<void>) => Promise<T>,
): Promise<{ origin: string; value: T }> {
  const { members } = failover, { origins, justVerified } = await routesTo(failover, space);
  const verify = async (origin: string) => {
    if (members.hasAlternatives && origin !== justVerified) await members.verify(origin);
  };
  const ordered = origins.toSorted((a, b) => Number(a === avoid) - Number(b === avoid));
  const winner = await members.race(ordered, (origin, lost) => connect(origin, lost, () => verify(origin)), {
    isUrgent,
  })
    .catch(({ errors }: AggregateError) => {
      throw errors.find((error) => error instanceof HandshakeFailure) ?? noServerAvailable(errors[0], ordered);
    });
  // Keeps the next connection direct after a move, without delaying this one.
  if (justVerified === undefined && members.version !== undefined) void members.refresh(winner.origin, { space });
  return winner;
}

/** Lists the origins to try, the host's first. The first connection to a space looks its host up. */
async function routesTo(failover: Failover, space: string): Promise<{ origins: string[]; justVerified?: string }> {
  const { members } = failover;
  if (!members.hasAlternatives) return { origins: members.candidates() };
  const hostId = () => members.cache.read().hosts.find((host) => host.space === space)?.id;
  const justVerified = hostId() === undefined ? await failover.server() : undefined;
  if (justVerified !== undefined) await members.refresh(justVerified, { space });
  const id = hostId(), host = members.cache.read().members.find((member) => member.id === id);
  return { origins: [...new Set([...host ? [host.origin] : [], ...members.candidates()])], justVerified };
}

/** `lost` aborts when another server has won the race, and closes even an open socket. */
async function openSocket(
  io: Io,
  { server, token, ca }: Connection,
  { path, signal, lost, onSocket }: Pick<DialOptions, "path" | "signal" | "onSocket"> & { lost?: AbortSignal },
): Promise<WebSocket> {
  const unreachable = () => new CommandFailure(`Cannot reach ${server}: the connection timed out`);
  if (signal?.aborted || lost?.aborted) throw unreachable();
  const socket = await io.openSocket(`${server.replace(/^http/i, "ws")}${path}`, {
    headers: { Authorization: bearer(token) },
    caCerts: ca === undefined ? [] : [ca],
  });
  onSocket?.(socket);
  const { promise, resolve, reject } = Promise.withResolvers<WebSocket>();
  const abandon = () => {
    reject(unreachable());
    socket.close();
  };
  const cancelTimer = systemClock.after(RESPONSE_TIMEOUT_MS, abandon);
  signal?.addEventListener("abort", abandon);
  lost?.addEventListener("abort", abandon);
  socket.addEventListener("open", () => resolve(socket));
  socket.addEventListener("error", (event) => event.preventDefault()); // A close event follows.
  socket.addEventListener("close", () => reject(new HandshakeFailure("The WebSocket handshake failed")));
  if (signal?.aborted || lost?.aborted) abandon();
  return await promise.finally(() => {
    cancelTimer();
    signal?.removeEventListener("abort", abandon);
  });
}
