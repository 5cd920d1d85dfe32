import { existsSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { type Command, Option } from "commander";
import { isLoopback } from "../../../base/mod.ts";
import {
  addSettings,
  definitionOf,
  formatValue,
  type Key,
  KEY_NAMES,
  type KnotConfig,
  loadConfig,
  readConfigFile,
  readEnvironment,
  readFlags,
  type Settings,
  type SettingValue,
  SYSTEM_FILE,
} from "../../../config/mod.ts";
import { CommandFailure, readable } from "../../failure.ts";
import type { Io } from "../../io/io.ts";
import { addConfigOptions, flagsOf } from "../../settings.ts";
import { generateKey } from "../genkey.ts";
import { absolutePath, askForSettings, choose, hasCertificateSource, websocketAddress } from "./questions.ts";
import { type Engine, findSystemService, SERVICE_DIRECTORIES, type SystemService } from "./system_service.ts";

/**
 * What `knot init` or `knot cluster join` is going to do. Making a plan changes nothing on the machine.
 *
 * For example, `knot init --url https://a.example.com --acme-enabled` on a new package plans to add `server.url`,
 * `server.acme.enabled`, `server.listen = ":443"` and two directories to `/etc/knot/knot.toml`, and to restart the
 * service. The command supplies the secret keys when it applies the plan.
 */
export interface InitPlan {
  /** The absolute path of the configuration file, which may not exist yet. */
  readonly file: string;
  /** The server's working directory, against which relative paths in the file resolve. */
  readonly cwd: string;
  /** The settings that the file already has. */
  readonly existing: Settings;
  /** The settings from flags, variables, answers and defaults. */
  readonly settings: Settings;
  /** The resulting configuration, with an absolute data directory. A missing cluster key is a placeholder. */
  readonly config: KnotConfig;
  /** The systemd service that reads the file, if any. */
  readonly service: SystemService | undefined;
  /** Certificate files that the service cannot read and gets a copy of: the original's path by the copy's. */
  readonly copies: ReadonlyMap<string, string>;
  readonly engine: Engine | undefined;
  readonly restart: boolean;
}

/** The keys that the help lists. The flags of all other keys work too. */
const MAIN_KEYS: readonly Key[] = [
  "server.zone",
  "server.url",
  "server.listen",
  "server.acme.enabled",
  "server.acme.email",
  "server.tls.cert_file",
  "server.tls.key_file",
  "server.tls.ca_file",
  "server.trusted_proxies",
  "server.cluster.advertise_addr",
  "server.cluster.websocket_addr",
  "server.wildcard_domain",
  "server.data_dir",
  "server.snapshots.dir",
  "server.backup.dir",
];

/** The directories that a server writes to. */
export const DIRECTORY_KEYS = ["server.data_dir", "server.snapshots.dir", "server.backup.dir"] as const;

const CERTIFICATE_KEYS = ["server.tls.cert_file", "server.tls.key_file", "server.tls.ca_file"] as const;

interface InitFlags {
  readonly engine?: Engine | "none";
  readonly snapshots: boolean;
  readonly backups: boolean;
  readonly restart: boolean;
  readonly yes?: true;
}

/** Adds the flags that {@link planInit} reads. */
export function addInitOptions(command: Command): Command {
  const shown = ["config", ...MAIN_KEYS.map((key) => definitionOf(key).flag)].map((flag) => `--${flag}`);
  const own = command.options.length;
  for (const option of addConfigOptions(command).options.slice(own)) option.hideHelp(!shown.includes(option.long!));
  const engine = new Option("--engine <NAME>", "give the systemd service access to this engine, which equals root");
  return command
    .addOption(new Option("--no-snapshots", "store no snapshots on this server").conflicts("snapshotsDir"))
    .addOption(new Option("--no-backups", "schedule no backups").conflicts("backupDir"))
    .addOption(engine.choices(["docker", "podman", "none"]))
    .option("--no-restart", "do not restart the systemd service")
    .option("-y, --yes", "ask nothing, and use the defaults");
}

/**
 * Collects and validates the settings, asking for missing ones on a terminal.
 *
 * @param options.joining the server joins a cluster, so it needs a cluster address
 * @throws {CommandFailure} if a setting is invalid, or differs from the one in the file
 */
export async function planInit(
  command: Command,
  io: Io,
  { joining = false, findService = findSystemService } = {},
): Promise<InitPlan> {
  const flags = command.opts<InitFlags>();
  const { file, service } = await locate(command, io, findService);
  const cwd = service === undefined ? io.cwd : SERVICE_DIRECTORIES.data;
  const existing = readSettings(file, io);
  const fromEnvironment = readEnvironment(io.env).given.filter(({ key }) => existing[key] === undefined);
  let given = toSettings([...fromEnvironment, ...readFlags(flagsOf(command)).given]);
  if (!flags.snapshots) given = { ...given, "server.snapshots.dir": "" };
  if (!flags.backups) given = { ...given, "server.backup.dir": "" };

  const isSystem = file === SYSTEM_FILE || service !== undefined;
  const defaults = defaultDirectories({ ...existing, ...absolutePaths(given, io) }, { file, cwd, isSystem, existing });
  let engine = flags.engine;
  if (io.stdinIsTerminal && !flags.yes) {
    const suggestions = { ...defaults, "server.zone": io.hostname() };
    given = { ...given, ...await askForSettings(io, { known: { ...existing, ...given }, suggestions, joining }) };
    if (service !== undefined) engine ??= await askForEngine(io);
  }
  const chosen = { ...defaults, ...derive({ existing, given, joining }), ...absolutePaths(given, io) };
  const settings: Partial<Record<Key, SettingValue>> = Object.fromEntries(
    // An empty value turns a feature off. Where that is the default, leave the key for a later run to set.
    Object.entries(chosen).filter(([key, value]) => value !== "" || key in existing || /(\.host|_mirror)$/.test(key)),
  );
  const copies = service === undefined ? new Map() : await adaptToService(settings, { service, file });
  const draft = { file, cwd, existing, settings, copies };
  const isKeyless = (settings["server.cluster.key"] ?? existing["server.cluster.key"]) === undefined;
  const { config } = checkInit(draft, io, isKeyless ? { "server.cluster.key": generateKey() } : {});
  return { ...draft, config, service, engine: engine === "none" ? undefined : engine, restart: flags.restart };
}

/**
 * Computes and validates the text that the file would have with the planned and the `further` settings.
 *
 * @throws {CommandFailure} if the result is invalid, or the file has a different value for one of the settings
 */
export function checkInit(
  { file, cwd, settings, copies }: Pick<InitPlan, "file" | "cwd" | "settings" | "copies">,
  io: Io,
  further: Settings = {},
): { text: string; added: Settings; config: KnotConfig; warnings: readonly string[] } {
  const existing = readSettings(file, io), added: Partial<Record<Key, SettingValue>> = {}, problems: string[] = [];
  for (const key of KEY_NAMES) {
    const value = further[key] ?? settings[key], present = existing[key];
    if (value === undefined) continue;
    const { schema, secret } = definitionOf(key);
    if (present === undefined) added[key] = value;
    else if (!isDeepStrictEqual(schema.safeParse(present).data, schema.safeParse(value).data)) {
      const values = secret ? "another value" : `${formatValue(present)}, not ${formatValue(value)}`;
      problems.push(`${file} already sets ${key} to ${values}. Settings are never overwritten: edit the file`);
    }
  }
  if (problems.length > 0) throw new CommandFailure([...problems, "Nothing was changed"], "usage");

  const before = existsSync(file) ? io.readFile(file) : HEADER;
  const load = (text: string, flags = {}) =>
    loadConfig({
      flags: { ...flags, config: file },
      env: {},
      cwd,
      home: io.home,
      readFile: (path, onOwnership) => path === file ? text : io.readFile(copies.get(path) ?? path, onOwnership),
    });
  // Validate the new settings as flags, so that errors name a flag and not a line that was never written.
  const asFlags = load(before, Object.fromEntries(KEY_NAMES.map((key) => toFlag(key, added[key]))));
  if (asFlags.kind === "invalid") throw new CommandFailure([...asFlags.problems, "Nothing was changed"], "usage");
  let text: string;
  try {
    text = addSettings(before, added);
  } catch (cause) {
    throw new CommandFailure(`Cannot extend ${file}: ${readable(cause)}`, "usage", { cause });
  }
  const loaded = load(text);
  if (loaded.kind === "invalid") throw new CommandFailure([...loaded.problems, "Nothing was changed"], "usage");
  const server = { ...loaded.config.server, dataDir: resolve(cwd, loaded.config.server.dataDir) };
  return { text, added, config: { ...loaded.config, server }, warnings: [...loaded.warnings, ...loaded.advice] };
}

const HEADER = `# The configuration of a knot server. It contains keys: keep it private, and keep a copy elsewhere.
# "knot scaffold --server" describes every setting, and "knot doctor" checks the running server.
`;

function toFlag(key: Key, value: SettingValue | undefined): [string, unknown] {
  return [definitionOf(key).flag, typeof value === "number" ? String(value) : value];
}

/** Chooses the file: the named one, the one that `knot server` would read, the service's, or `./knot.toml`. */
async function locate(command: Command, io: Io, findService: typeof findSystemService) {
  const named = (flagsOf(command).config as string | undefined) ?? (io.env.KNOT_CONFIG || undefined);
  const found = named ?? readConfigFile({ ...io, named }).file;
  const path = found === undefined ? undefined : resolve(io.cwd, found);
  const service = await findService(path ?? SYSTEM_FILE);
  const file = path ?? (service === undefined ? join(io.cwd, "knot.toml") : SYSTEM_FILE);
  if (file === SYSTEM_FILE && service !== undefined && Deno.uid() !== 0) {
    throw new CommandFailure(`Only root can change ${file}: use sudo, or name another file with --config`, "usage");
  }
  if (named === undefined && file !== SYSTEM_FILE && existsSync(SYSTEM_FILE)) {
    io.stderr(`knot: warning: using ${file}. For the system service, pass --config ${SYSTEM_FILE}\n`);
  }
  return { file, service };
}

function readSettings(file: string, io: Io): Settings {
  if (!existsSync(file)) return {};
  const { given, problems } = readConfigFile({ ...io, named: file });
  if (problems.length > 0) throw new CommandFailure(problems, "usage");
  return toSettings(given);
}

/** Collects values whose types {@link checkInit} verifies later. */
function toSettings(values: readonly { key: Key; value: unknown }[]): Settings {
  return Object.fromEntries(values.map(({ key, value }) => [key, value]));
}

/** Makes paths absolute, because the server may run in another directory. */
function absolutePaths(settings: Settings, io: Io): Settings {
  return Object.fromEntries(
    Object.entries(settings).map(([key, value]) => {
      const isPath = (definitionOf(key as Key).form === "path" || key.endsWith("_file")) && value !== "";
      return [key, isPath ? absolutePath(String(value), io) : value];
    }),
  );
}

/** Chooses the directories that `known` lacks. A server that has a URL was configured before, and gains no feature. */
function defaultDirectories(
  known: Settings,
  { file, cwd, isSystem, existing }: { file: string; cwd: string; isSystem: boolean; existing: Settings },
): Settings {
  const isNew = !existsSync(file);
  const fallback = isNew && isSystem ? SERVICE_DIRECTORIES.data : "knot-data";
  const dataDir = resolve(cwd, String(known["server.data_dir"] ?? fallback));
  const defaults = {
    ...(isNew && { "server.data_dir": dataDir }),
    ...(existing["server.url"] === undefined && {
      "server.snapshots.dir": join(dataDir, "snapshots"),
      "server.backup.dir": isSystem && existsSync(SERVICE_DIRECTORIES.backups)
        ? SERVICE_DIRECTORIES.backups
        : join(dataDir, "backups"),
    }),
  };
  return Object.fromEntries(Object.entries(defaults).filter(([key]) => known[key as Key] === undefined));
}

/** Derives the listen address, and a joining server's cluster address, from the URL. */
function derive({ existing, given, joining }: { existing: Settings; given: Settings; joining: boolean }): Settings {
  const all = { ...existing, ...given }, derived: Partial<Record<Key, SettingValue>> = {};
  const url = URL.parse(String(all["server.url"]));
  if (joining && !all["server.cluster.advertise_addr"]) {
    if (url === null) throw new CommandFailure("A cluster member needs --url or --cluster-advertise-addr", "usage");
    derived["server.cluster.advertise_addr"] = websocketAddress(url);
  }
  if (url === null) return derived;
  const isNew = (key: Key) => Boolean(given[key]) && existing[key] === undefined;
  const isHttps = url.protocol === "https:", servesTls = all["server.acme.enabled"] || all["server.tls.cert_file"];
  if (isNew("server.url") && isHttps && !hasCertificateSource(all)) {
    throw new CommandFailure(
      `${url.origin} needs a certificate: pass --acme-enabled, or --cert-file and --key-file, or --trusted-proxy ` +
        "with the address of a proxy that terminates TLS",
      "usage",
    );
  }
  if (!isHttps && servesTls && (isNew("server.url") || isNew("server.tls.cert_file"))) {
    throw new CommandFailure(`A server with a certificate needs an https URL, not ${url.origin}`, "usage");
  }
  // A server that keeps its URL and its certificate also keeps its port, to which something may forward.
  const isChanged = isNew("server.url") || isNew("server.acme.enabled") || isNew("server.tls.cert_file");
  if (all["server.listen"] !== undefined || !isChanged) return derived;
  const proxies = [all["server.trusted_proxies"] ?? []].flat().map(String);
  if (servesTls || proxies.length === 0) derived["server.listen"] = `:${url.port || (isHttps ? 443 : 80)}`;
  else if (proxies.every((proxy) => isLoopback(proxy))) derived["server.listen"] = "127.0.0.1:3000";
  return derived;
}

async function askForEngine(io: Io): Promise<Engine | "none"> {
  const installed = ["docker", "podman"].find((name) => existsSync(`/usr/bin/${name}`)) ?? "";
  const question = "Container engine that the service may use, which equals root access";
  return (await choose(io, question, ["docker", "podman", "none"], installed) || "none") as Engine | "none";
}

/** Rejects directories that the service cannot see, and redirects unreadable certificate files to copies. */
async function adaptToService(
  settings: Partial<Record<Key, SettingValue>>,
  { service, file }: { service: SystemService; file: string },
): Promise<Map<string, string>> {
  for (const key of DIRECTORY_KEYS) {
    if (settings[key] === undefined || service.canSee(String(settings[key]))) continue;
    const problem = `--${definitionOf(key).flag}: the service cannot see "${settings[key]}"`;
    throw new CommandFailure(`${problem}: choose a directory outside /home, /root and /tmp`, "usage");
  }
  const copies = new Map<string, string>();
  for (const key of CERTIFICATE_KEYS) {
    const path = settings[key];
    if (typeof path !== "string" || !existsSync(path) || await service.canRead(path)) continue;
    const copy = join(dirname(file), key.replace(/^server\.tls\.(.*)_file$/, "tls-$1.pem"));
    copies.set(settings[key] = copy, path);
  }
  return copies;
}
