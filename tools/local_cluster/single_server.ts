import { ADMIN } from "./cluster.ts";
import { freePorts } from "./free_ports.ts";
import { Server, type ServerSettings } from "./server.ts";

/** Runs `body` with one server that is set up. Prints its log tail on failure. */
export async function withServer(
  body: (server: Server) => Promise<void>,
  settings: Pick<ServerSettings, "args" | "binary" | "env" | "progress"> = {},
): Promise<void> {
  const directory = await Deno.makeTempDir({ prefix: "knot-server-" });
  const server = new Server({ zone: "au", directory, port: freePorts(1)[0], ...settings });
  try {
    await server.start();
    await server.api.create("/api/setup", { token: await server.setupToken(), ...ADMIN });
    await server.ready();
    await body(server);
  } catch (error) {
    console.log(server.process.lines.slice(-40).join("\n"));
    throw error;
  } finally {
    await server.kill();
    await Deno.remove(directory, { recursive: true });
  }
}
