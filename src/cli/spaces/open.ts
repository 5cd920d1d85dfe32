import { Command, Option } from "commander";
import { printable } from "../../base/mod.ts";
import { failoverOf } from "../client/failover.ts";
import { remoteOf } from "../client/remote.ts";
import { CommandFailure } from "../failure.ts";
import type { Io } from "../io/io.ts";
import { openBrowser } from "../io/open_browser.ts";
import { type JsonOption, printResult } from "../io/print_json.ts";
import { startHint } from "./space.ts";

interface OpenOptions extends JsonOption {
  readonly editor?: true;
  readonly terminal?: true;
}

const HELP = `
The URL is always printed. The browser opens only on a terminal; BROWSER selects the program.

Examples:
  knot spaces open web-shop
  knot spaces open web-shop 8080
  knot spaces open web-shop --editor`;

/** Creates `knot spaces open`. */
export function openCommand(io: Io): Command {
  return new Command("open")
    .description("open a space's page, editor, terminal or web port in the browser")
    .argument("<NAME>", "name or ID")
    .argument("[PORT]", "number or name of a web port")
    .option("--editor", "open the browser editor")
    .addOption(new Option("--terminal", "open the web terminal").conflicts("editor"))
    .option("--json", "print the URL as JSON, without opening it")
    .addHelpText("after", HELP)
    .action(async (name: string, port: string | undefined, options: OpenOptions) => {
      const url = await findUrl(io, name, port, options);
      printResult(io, options, { text: printable(url), json: { url } });
      // The system's opener would also run a local file, so it receives only web addresses from a server.
      if (io.stdoutIsTerminal && !options.json && /^https?:\/\//.test(url)) openBrowser(url, io.env.BROWSER);
    });
}

async function findUrl(io: Io, name: string, port: string | undefined, options: OpenOptions): Promise<string> {
  const { editor, terminal } = options, call = { id: name, errorPrefix: `Cannot open space "${name}"` };
  const failure = (cause: string) => new CommandFailure(`${call.errorPrefix}: ${cause}`);
  if (port !== undefined && (editor || terminal)) {
    throw new CommandFailure(`${call.errorPrefix}: specify only one of PORT, --editor and --terminal`, "usage");
  }
  const remote = remoteOf(io), space = await remote.request("GET /api/spaces/:id", call);
  const page = `${await failoverOf(io).server()}/spaces/${encodeURIComponent(space.space_id)}`;
  if (port === undefined && !editor && !terminal) return page;
  if (space.state !== "running") throw failure(`the space is not running. ${startHint(name)}`);
  if (terminal) {
    if (space.has_terminal) return `${page}/terminal`;
    throw failure("its template does not enable the terminal");
  }
  if (editor) {
    if (space.code_server_url) return space.code_server_url;
    throw failure("the editor requires a template that enables it, and a server with server.wildcard_domain");
  }
  const { ports } = await remote.request("GET /api/spaces/:id/ports", call);
  const found = ports.find((one) => String(one.port) === port || one.name === port);
  if (found === undefined) throw failure(`it has no port "${port}". See knot spaces ports ${name}`);
  if (found.url) return found.url;
  throw failure(`port ${found.port} has no URL. Use knot forward port 127.0.0.1:${found.port} ${name} ${found.port}`);
}
