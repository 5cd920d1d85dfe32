/**
 * SSH and TCP over a WebSocket. By default a socket carries the raw bytes of one connection, as upstream's client
 * expects. With `?multiplex=true` it carries a multiplexer with one channel per connection, which adds flow control,
 * half-close and error messages. The session routes carry connections that resume.
 */
import type { Context } from "hono";
import { z } from "zod";
import { Permission } from "../../../model/accounts/mod.ts";
import { type ByteStream, Multiplexer, pipe } from "../../../channels/mod.ts";
import { authorize, qualifiedName } from "../../../model/spaces/mod.ts";
import type { RelayClient } from "../../ssh/mod.ts";
import { callerOf } from "../../http/mod.ts";
import { ApiError } from "../response/api_error.ts";
import type { AuthMiddleware } from "../auth/auth_middleware.ts";
import type { ApiDeps, SignedIn } from "../deps.ts";
import { rejectionError } from "../response/rejection_error.ts";
import { throwAsApiError, withConnection } from "../spaces/connection.ts";
import { spaceIn } from "../spaces/spaces.ts";
import { type Sockets, webSocket } from "./sockets.ts";
import { route } from "../route.ts";

const MAX_PORT = 65_535;

/** Serves one connection. Errors thrown before `accept` reach a multiplexing client as a rejection. */
type ConnectionHandler = (accept: () => ByteStream) => Promise<void>;

/** Builds the routes behind `knot forward` and `knot ssh-config`. */
export function tunnelRoutes(deps: ApiDeps, auth: AuthMiddleware, sockets: Sockets) {
  const { node, accounts, spaces: { service, ssh } } = deps;
  const useSsh = auth.permit(Permission.UseSSH, { secret: true });
  const usePorts = auth.permit(Permission.UseSpaces, { secret: true });
  const query = ["multiplex"], text = z.string();
  const relay = (c: Context, client: RelayClient) => sockets.upgrade(c, {}, (socket) => ssh.relay(socket, client));
  const tunnelSsh = (c: Context<SignedIn>) => {
    const { ip, ...tunneled } = clientOf(c, deps, "ssh");
    const serve = tunnel(c, async (accept) => {
      const stream = accept();
      ssh.serve(stream, { ip, tunneled });
      await stream.closed;
    });
    return sockets.upgrade(c, {}, serve);
  };

  return [
    route("GET /api/ssh", {
      access: auth.permit(Permission.UseSSH),
      summary: "Get the SSH host key, the caller's public keys, and the spaces they can reach over SSH",
      response: z.object({
        host_key: text,
        spaces: z.array(text),
        keys: z.array(z.object({ type: text, fingerprint: text, comment: text, problem: text.optional() })),
      }),
    }, async (c) => {
      const { principal } = c.var;
      const reachable = service.list(principal).filter((space) =>
        authorize(node, principal, space, "ssh").kind === "allowed"
      );
      return {
        host_key: (await ssh.hostKey().catch(throwAsApiError)).publicKey,
        spaces: reachable.map((space) => space.user_id === principal.userId ? space.name : qualifiedName(node, space)),
        keys: accounts.sshKeys.list(principal.userId).map(({ problem, ...key }) => ({
          ...key,
          ...problem && { problem },
        })),
      };
    }),
    route("GET /proxy/spaces/:id/ssh", { access: useSsh, ...webSocket("Tunnel SSH to a space"), query }, tunnelSsh),
    route("GET /proxy/spaces/:id/ssh/", {
      access: useSsh,
      ...webSocket("Tunnel SSH to a space, at the path that upstream's client uses"),
      query,
    }, tunnelSsh),
    route("GET /proxy/spaces/:id/port/:port", {
      access: usePorts,
      ...webSocket("Tunnel TCP to a port of a space"),
      query,
    }, (c) => {
      const port = portIn(c);
      return withConnection(c, deps, "forward", (connection) => {
        const serve = tunnel(c, async (accept) => void await pipe(await connection.dial({ port }), accept()));
        return sockets.upgrade(c, { connection }, serve);
      });
    }),
    route("GET /proxy/spaces/:id/session", {
      access: useSsh,
      ...webSocket("Carry a resumable SSH session of the CLI"),
    }, (c) => relay(c, clientOf(c, deps, "ssh"))),
    route("GET /proxy/spaces/:id/session/:port", {
      access: usePorts,
      ...webSocket("Carry a resumable port forward of the CLI"),
    }, (c) => relay(c, { ...clientOf(c, deps, "forward"), port: portIn(c) })),
  ];
}

/** Returns the caller and the space of a request. @throws {ApiError} unless the action is allowed */
function clientOf(c: Context<SignedIn>, deps: ApiDeps, action: "ssh" | "forward"): RelayClient {
  const { principal } = c.var, space = spaceIn(c, deps);
  const access = authorize(deps.node, principal, space, action);
  if (access.kind !== "allowed") throw rejectionError(access, "space");
  return { principal, space, ip: callerOf(c).ip };
}

function portIn(c: Context): number {
  const port = Number(/^\d+$/.exec(c.req.param("port") ?? "")?.[0]);
  if (!(port >= 1 && port <= MAX_PORT)) {
    throw new ApiError(400, "invalid_request", `The port must be a number from 1 to ${MAX_PORT}`);
  }
  return port;
}

function tunnel(c: Context, handle: ConnectionHandler): (socket: ByteStream) => Promise<unknown> {
  if (c.req.query("multiplex") !== "true") return (socket) => handle(() => socket);
  return (socket) => new Multiplexer(socket, { role: "server", onChannel: ({ accept }) => handle(accept) }).closed;
}
