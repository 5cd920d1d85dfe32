import { Command } from "commander";
import { printable } from "../../base/mod.ts";
import { chunksOf, writeAll } from "../../channels/mod.ts";
import { CommandFailure, readable } from "../failure.ts";
import type { Io } from "../io/io.ts";
import { forwardPortsCommand } from "../ports/forward_ports.ts";
import { relay } from "../ports/relay.ts";
import { isNotRunning, startHint } from "../spaces/space.ts";
import { HOST_PREFIX } from "./config_block.ts";
import { PortSession } from "./port_session.ts";
import { SessionDialer } from "./session_dialer.ts";
import { Tunnel } from "./tunnel.ts";

const SPACE_HELP = "name or ID of the space; OWNER--NAME if it is shared with you";
const MAX_PORT = 65_535;

/** `knot forward`: tunnels to a space through the connected server. */
export function forwardCommand(io: Io): Command {
  const ssh = new Command("ssh")
    .description("connect standard input and output to a space's SSH server, as a ProxyCommand")
    .argument("<NAME>", SPACE_HELP)
    .option("--resumable", "serve SSH in this process, so that it survives outages and server restarts")
    .option("--alias", "NAME is the SSH host alias knot.NAME")
    .addHelpText("after", "\nExample:\n  ssh -o ProxyCommand='knot forward ssh shop' knot.shop")
    .action(async (name: string, { resumable, alias }: { resumable?: true; alias?: true }) => {
      const space = alias && name.startsWith(HOST_PREFIX) ? name.slice(HOST_PREFIX.length) : name;
      if (!resumable || !await serveSsh(io, space)) await forwardSsh(io, space);
    });
  const port = new Command("port")
    .description("forward a local TCP port to a port in a space, until interrupted")
    .argument("<LISTEN>", "local PORT or HOST:PORT; the host defaults to 127.0.0.1")
    .argument("<NAME>", SPACE_HELP)
    .argument("<PORT>", "port on localhost in the space")
    .addHelpText("after", "\nExample:\n  knot forward port 15432 shop 5432")
    .action((listen: string, space: string, port: string) => forwardPort(io, { listen, space, port }));
  return new Command("forward").description("forward SSH or TCP ports to a space").addCommand(ssh).addCommand(port)
    .addCommand(forwardPortsCommand(io));
}

/** Serves SSH over a resumable session. Returns false, without having read any input, if the server offers none. */
async function serveSsh(io: Io, space: string): Promise<boolean> {
  const [connected, serve] = await Promise.all([
    SessionDialer.connect(io, { space }),
    import("./local_server.ts").then(({ prepareLocalServer }) => prepareLocalServer(io, space)),
  ]);
  await using dialer = connected;
  if (dialer) await serve(dialer);
  return dialer !== undefined;
}

async function forwardSsh(io: Io, space: string): Promise<void> {
  using tunnel = new Tunnel(io, { space, target: "ssh" });
  const stream = await tunnel.open();
  writeAll(stream, io.inputBytes()).catch(() => {}); // The loop below gets the same error.
  try {
    for await (const chunk of chunksOf(stream)) {
      await io.sendOutput(chunk);
      if (io.hasNoReader()) return;
    }
  } catch (error) {
    throw new CommandFailure(printable(`Lost the connection to space "${space}": ${readable(error)}`));
  }
}

async function forwardPort(
  io: Io,
  { listen, space, port }: Record<"listen" | "space" | "port", string>,
): Promise<void> {
  if (!/^[1-9]\d*$/.test(port) || Number(port) > MAX_PORT) {
    throw new CommandFailure(`PORT must be a number from 1 to ${MAX_PORT}, but is "${port}"`, "usage");
  }
  using listener = listenOn(listen);
  await using tunnel = new PortSession(io, { space, port: Number(port) });
  await tunnel.check();
  if (await isNotRunning(io, space)) {
    io.stderr(`knot: warning: space "${space}" is not running. ${startHint(space)}\n`);
  }
  const { hostname, port: localPort } = listener.addr;
  const address = `${hostname.includes(":") ? `[${hostname}]` : hostname}:${localPort}`;
  io.stdout(`Forwarding ${address} to port ${port} of space "${space}". Press Ctrl-C to stop.\n`);
  const unsubscribe = io.onStopSignal(() => listener[Symbol.dispose]());
  try {
    for await (const conn of listener) void relay(io, conn, tunnel);
  } finally {
    unsubscribe();
  }
}

function listenOn(address: string): Deno.TcpListener {
  const [, ipv6, host, port] = /^(?:\[(.+)\]:|([^:]*):)?(\d+)$/.exec(address) ?? [];
  if (!(Number(port) <= MAX_PORT)) {
    throw new CommandFailure(
      `LISTEN must be PORT or HOST:PORT with a port up to ${MAX_PORT}, but is "${address}"`,
      "usage",
    );
  }
  try {
    return Deno.listen({ hostname: ipv6 || host || "127.0.0.1", port: Number(port) });
  } catch (error) {
    throw new CommandFailure(`Cannot listen on ${address}: ${readable(error)}`);
  }
}
