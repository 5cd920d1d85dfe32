import { Command } from "commander";
import { isLoopback, printable } from "../../base/mod.ts";
import { CommandFailure } from "../failure.ts";
import type { Io } from "../io/io.ts";
import { printJson } from "../io/print_json.ts";
import { type Connection, normalizeServerUrl, readCaFile, saveConnection, savedConnection } from "./connection.ts";
import { readText } from "../records/given_fields.ts";
import { Members } from "./members.ts";
import { remoteOf } from "./remote.ts";
import { signInWithBrowser } from "./browser_sign_in.ts";

interface ConnectOptions {
  readonly email?: string;
  readonly browser?: true;
  readonly caFile?: string;
  readonly json?: true;
}

interface Credentials {
  readonly email: string;
  readonly password: string;
  readonly totp_code: string;
}

/** `knot connect URL`: signs in and saves an API token. */
export function connectCommand(io: Io): Command {
  return new Command("connect")
    .description("sign in to a server and save an API token for other commands")
    .argument("<URL>", "URL of any server in the cluster")
    .option("--email <EMAIL>", "email address (prompted for if omitted)")
    .option("--browser", "sign in through a browser; the default in a terminal if the server uses single sign-on")
    .option("--ca-file <FILE>", "PEM file with additional CA certificates to trust [KNOT_CA_FILE]")
    .option("--json", "print the server, email and token file as JSON")
    .addHelpText("after", HELP)
    .action(async (url: string, { email, browser, caFile = io.env.KNOT_CA_FILE, json }: ConnectOptions) => {
      const server = normalizeServerUrl(url);
      const ca = caFile ? readCaFile(io, caFile) : previousConnection(io, server)?.ca;
      const errorPrefix = `Cannot connect to ${server}`;
      const anonymous = remoteOf(io, { server, ca });
      const { using_totp: usesCodes, using_sso: usesSso } = await anonymous.request("GET /api/auth/using-totp", {
        errorPrefix,
      });
      if (isUnencrypted(server)) {
        io.stderr(`knot: warning: ${server} does not use TLS, so your password is sent unencrypted\n`);
      }
      const useBrowser = browser || (usesSso === true && email === undefined && io.stdinIsTerminal);
      const connected = useBrowser
        ? await connectWithBrowser(io, { server, ca }, errorPrefix)
        : await connectWithPassword(io, { server, ca }, { email, usesCodes, errorPrefix });
      if (json) printJson(io, { server, ...connected });
      else io.stdout(`Connected to ${server} as ${printable(connected.email)}. Token saved to "${connected.file}"\n`);
    });
}

const HELP = "\n" +
  "Piped input supplies the email, password and one-time code, one per line. With --email, omit the first line.\n" +
  "If this server becomes unreachable, commands use another member of its cluster. KNOT_SERVER prevents that.\n" +
  "Scripts can set KNOT_SERVER and KNOT_TOKEN instead of running this command.\n\n" +
  "Examples:\n" +
  "  knot connect https://knot1.example.com\n" +
  "  pass show knot/ann | knot connect https://knot1.example.com --email ann@example.com";

type Endpoint = Omit<Connection, "token">;

/** The signed-in user, and the file that holds their token. */
interface Connected {
  readonly email: string;
  readonly file: string;
}

async function connectWithBrowser(io: Io, endpoint: Endpoint, errorPrefix: string): Promise<Connected> {
  const { token, email } = await signInWithBrowser(io, endpoint);
  return { email, file: await saveToken(io, { ...endpoint, token }, errorPrefix) };
}

/** Signs in, exchanges the session for an API token, and signs out. */
async function connectWithPassword(
  io: Io,
  endpoint: Endpoint,
  options: { email?: string; usesCodes: boolean; errorPrefix: string },
): Promise<Connected> {
  const { errorPrefix } = options;
  const credentials = await readCredentials(io, options);
  const session = await remoteOf(io, endpoint).request("POST /api/auth", {
    json: credentials,
    errorPrefix,
  });
  if (session.totp_secret) {
    io.stderr(
      `Add this secret to your authenticator app. It will not be shown again: ${printable(session.totp_secret)}\n`,
    );
  }
  const signedIn = remoteOf(io, { ...endpoint, token: session.token });
  try {
    const json = { name: `knot connect on ${io.hostname()}` };
    const { token_id: token } = await signedIn.read<{ token_id: string }>({
      method: "POST",
      path: "/api/tokens",
      json,
      errorPrefix,
    });
    return { email: credentials.email, file: await saveToken(io, { ...endpoint, token }, errorPrefix) };
  } finally {
    await signedIn.call({ method: "POST", path: "/api/auth/logout", errorPrefix }).catch(() => {}); // It also expires.
  }
}

/** Saves a new token and the cluster's members, and revokes the previous token. Returns the file's path. */
async function saveToken(io: Io, connection: Connection, errorPrefix: string): Promise<string> {
  // A token that cannot be revoked expires 14 days after its last use.
  const revoke = (token: string) =>
    remoteOf(io, connection).call({ method: "DELETE", path: `/api/tokens/${encodeURIComponent(token)}`, errorPrefix })
      .catch(
        () => {},
      );
  try {
    const previous = previousConnection(io, connection.server)?.token;
    const file = saveConnection(io, connection);
    const members = new Members(io, connection, { isPinned: false });
    members.cache.clear();
    await members.refresh(connection.server);
    if (previous !== undefined) await revoke(previous);
    return file;
  } catch (error) {
    await revoke(connection.token);
    throw error;
  }
}

/** Returns the saved connection if it is to this server. */
function previousConnection(io: Io, server: string): Connection | undefined {
  try {
    const saved = savedConnection(io);
    return saved?.server === server ? saved : undefined;
  } catch {
    return undefined; // A corrupt file will be overwritten.
  }
}

async function readCredentials(
  io: Io,
  { email, usesCodes, errorPrefix }: { email?: string; usesCodes: boolean; errorPrefix: string },
): Promise<Credentials> {
  if (!io.stdinIsTerminal) {
    const lines = (await readText(io, "-", errorPrefix)).split(/\r?\n/);
    const [address, password = "", code = ""] = email === undefined ? lines : [email, ...lines];
    if (address && password) return { email: address, password, totp_code: code.trim() };
    throw new CommandFailure(
      `${errorPrefix}: standard input must contain the email and password, one per line`,
      "usage",
    );
  }
  const address = email ?? await prompt(io, "Email: ");
  const password = await io.readSecret("Password: ");
  if (!address || !password) throw new CommandFailure("Not connected: email and password are required");
  const code = usesCodes ? await prompt(io, "One-time code (empty if you have no authenticator yet): ") : "";
  return { email: address, password, totp_code: code };
}

async function prompt(io: Io, label: string): Promise<string> {
  io.stderr(label);
  return (await io.readLine() ?? "").trim();
}

/** Checks for plain HTTP to a non-loopback host. */
function isUnencrypted(server: string): boolean {
  const { protocol, hostname } = new URL(server);
  return protocol === "http:" && !isLoopback(hostname);
}
