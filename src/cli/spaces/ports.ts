import { Command, Option } from "commander";
import { printable } from "../../base/mod.ts";
import { CommandFailure } from "../failure.ts";
import type { Io } from "../io/io.ts";
import { printJson } from "../io/print_json.ts";
import { remoteOf } from "../client/remote.ts";
import { tableOf } from "../io/table.ts";
import { addressOf } from "./space.ts";

interface PortsOptions {
  readonly visibility?: string;
  readonly protocol?: string;
  readonly hostHeader?: string;
  readonly json?: true;
}

/** Builds `knot spaces ports`. */
export function portsCommand(io: Io): Command {
  const visibilityOption = new Option("--visibility <LEVEL>", "set who can open PORT")
    .choices(["private", "authenticated", "public"]);
  const protocolOption = new Option("--protocol <NAME>", "set the protocol that the application on PORT speaks")
    .choices(["http", "https", "default"]);
  const hostOption = new Option("--host-header <MODE>", "set the Host header that the application on PORT receives")
    .choices(["localhost", "original", "default"]);
  return new Command("ports")
    .description("list a space's ports with their URLs, or configure one")
    .argument("<NAME>", "name or ID")
    .argument("[PORT]", "only this port")
    .addOption(visibilityOption)
    .addOption(protocolOption)
    .addOption(hostOption)
    .option("--json", "print as a JSON array")
    .addHelpText("after", "\nExample:\n  knot spaces ports web-shop 8080 --visibility public")
    .action(async (name: string, port: string | undefined, options: PortsOptions) => {
      const { visibility, protocol, hostHeader, json } = options;
      const change = { visibility, protocol, host_header: hostHeader };
      const [changed] = Object.entries(change).find(([, value]) => value !== undefined) ?? [];
      const remote = remoteOf(io);
      const path = `${addressOf(name)}/ports`;
      if (changed !== undefined) {
        const errorPrefix = `Cannot configure a port of space "${name}"`;
        if (port === undefined) {
          throw new CommandFailure(`${errorPrefix}: --${changed.replace("_", "-")} requires a PORT`, "usage");
        }
        await remote.call({ method: "PUT", path: `${path}/${encodeURIComponent(port)}`, json: change, errorPrefix });
        if (!json && (protocol ?? hostHeader)) io.stderr(`Configured port ${printable(port)}\n`);
      }
      const body = await remote.request("GET /api/spaces/:id/ports", {
        id: name,
        errorPrefix: `Cannot list the ports of space "${name}"`,
      });
      const ports = body.ports.filter((row) => port === undefined || String(row.port) === port);
      if (body.discovery_error) io.stderr(`${printable(`Cannot detect listening ports: ${body.discovery_error}`)}\n`);
      if (json) return printJson(io, ports);
      if (ports.length === 0) {
        return io.stdout(
          `Nothing is listening ${port === undefined ? "" : `on private port ${port} `}in space "${name}"\n`,
        );
      }
      const rows = ports.map((row) =>
        [row.port, row.name, row.listening ? "yes" : "no", row.visibility, row.url].map(String)
      );
      io.stdout(tableOf([["PORT", "NAME", "LISTENING", "VISIBILITY", "URL"], ...rows]));
    });
}
