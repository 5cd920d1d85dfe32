/**
 * An interactive command over a WebSocket, which unlike an HTTP request is full duplex through any reverse proxy. The
 * socket carries a multiplexer, whose one channel speaks the protocol of `channels/process.ts`.
 */
import { z } from "zod";
import { DIMENSION_MAX } from "../../../../static/terminal_protocol.js";
import { Permission } from "../../../model/accounts/mod.ts";
import { type IncomingChannel, Multiplexer, serveProcess, wrapProcess } from "../../../channels/mod.ts";
import { ConnectError, type SpaceConnection } from "../../../runtime/connect/mod.ts";
import type { AuthMiddleware } from "../auth/auth_middleware.ts";
import type { ApiDeps } from "../deps.ts";
import { withConnection } from "../spaces/connection.ts";
import { ExecRequest } from "../spaces/commands.ts";
import { type Sockets, webSocket } from "./sockets.ts";
import { route } from "../route.ts";

const dimension = z.int().min(1).transform((count) => Math.min(count, DIMENSION_MAX));
const Size = z.object({ columns: dimension, rows: dimension });
const ChannelRequest = ExecRequest.omit({ input: true }).extend({ terminal: Size.optional() });

/** Builds the route behind `knot spaces exec --interactive` and `--tty`. */
export function execRoutes(deps: ApiDeps, auth: AuthMiddleware, sockets: Sockets) {
  return [route("GET /proxy/spaces/:id/exec", {
    access: auth.permit(Permission.RunCommands, { secret: true }),
    ...webSocket("Run an interactive command in a space, over a multiplexer"),
  }, (c) =>
    withConnection(c, deps, "exec", (connection) => {
      const onChannel = (channel: IncomingChannel) => serveCommand(connection, channel);
      const options = { role: "server", maxChannels: 1, onChannel } as const;
      return sockets.upgrade(c, { connection }, (socket) => new Multiplexer(socket, options).closed);
    }))];
}

async function serveCommand(connection: SpaceConnection, channel: IncomingChannel): Promise<void> {
  const { data: request, error } = ChannelRequest.safeParse(channel.request);
  if (error) {
    throw new ConnectError("rejected", `The request has an invalid ${String(error.issues[0].path[0] ?? "format")}`);
  }
  const process = await connection.exec(request);
  await serveProcess(channel.accept(), wrapProcess(process, { resize: (size) => process.resize(Size.parse(size)) }));
}
