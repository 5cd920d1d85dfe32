import { resolve } from "node:path";
import { Command } from "commander";
import { CommandFailure } from "../failure.ts";
import type { Io } from "../io/io.ts";
import { bearer, proxyHint, RESPONSE_TIMEOUT_MS, sendRequest } from "./request.ts";
import { addConfigOptions, flagsOf, hasServerConfig, readConfig } from "../settings.ts";
import { type JsonOption, jsonOption, printResult } from "../io/print_json.ts";
import { savedConnection } from "./connection.ts";

interface PingOptions extends JsonOption {
  readonly server?: string;
  readonly token?: string;
}

/** `knot ping`: checks a server's health and, with a token, prints its version and zone. */
export function pingCommand(io: Io): Command {
  const command = new Command("ping")
    .description("check whether a server is healthy")
    .option(
      "-s, --server <URL>",
      "server URL (default: server.url, or without a configuration that of knot connect) [KNOT_SERVER]",
    )
    .option("-t, --token <TOKEN>", "API token, to also show version and zone [KNOT_TOKEN]")
    .addOption(jsonOption())
    .addHelpText("after", "\nExamples:\n  knot ping\n  knot ping --server https://knot1.example.com");
  addConfigOptions(command, ["server.tls.ca_file"]);
  return command.action(async (options: PingOptions) => {
    const explicitUrl = options.server ?? (io.env.KNOT_SERVER || undefined);
    const { url, caFile } = readServerSettings(command, io, { isServerNamed: explicitUrl !== undefined });
    const saved = explicitUrl === undefined && !hasServerConfig(command, io) ? savedConnection(io) : undefined;
    const server = (explicitUrl ?? saved?.server ?? url).replace(/\/+$/, "");
    const token = options.token ?? (io.env.KNOT_TOKEN || saved?.token);
    const ca = caFile === "" ? saved?.ca : io.readFile(resolve(io.cwd, caFile));
    const get = createGetter(io, server, ca === undefined ? [] : [ca]);
    await get("/healthz");
    const details = token ? parseDetails(await get("/api/ping", token)) : undefined;
    printResult(io, options, {
      text: `${server} is healthy${details ? `\nVersion: ${details.version}\nZone: ${details.zone}` : ""}`,
      json: { server, healthy: true, ...details },
    });
  });
}

/** Reads the configuration if possible. Monitoring users often lack access to it. */
function readServerSettings(command: Command, io: Io, { isServerNamed }: { isServerNamed: boolean }) {
  try {
    const { url, tls } = readConfig(command, io).config.server;
    return { url, caFile: tls.caFile };
  } catch (error) {
    const flags = flagsOf(command);
    if (!isServerNamed || flags.config !== undefined || flags["ca-file"] !== undefined) throw error;
    return { url: "", caFile: "" };
  }
}

function createGetter(io: Io, server: string, caCerts: readonly string[]) {
  return async (path: string, token?: string): Promise<string> => {
    const headers: Record<string, string> = { Accept: "application/json" };
    if (token) headers.Authorization = bearer(token);
    const response = await sendRequest(
      io,
      server,
      () => io.fetch(`${server}${path}`, { headers, caCerts, timeoutMs: RESPONSE_TIMEOUT_MS }),
    );
    if (response.status === 401) throw new CommandFailure(`${server} rejected the token`);
    if (!response.ok) {
      throw new CommandFailure(`${server} is unhealthy: ${path} returned ${response.status}${proxyHint(io, server)}`);
    }
    return await response.text();
  };
}

function parseDetails(body: string): { version: string; zone: string } {
  try {
    const { version, zone } = JSON.parse(body) as Record<string, unknown>;
    return { version: oneLine(version), zone: oneLine(zone) };
  } catch {
    throw new CommandFailure("The response from /api/ping is not JSON. Is this a knot server?");
  }
}

function oneLine(value: unknown): string {
  // deno-lint-ignore no-control-regex -- the response is untrusted
  return String(value ?? "?").slice(0, 200).replaceAll(/[\u0000-\u001f\u007f-\u009f]/g, "?");
}
