import { Buffer } from "node:buffer";
import { existsSync, mkdirSync, readFileSync, realpathSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { Command, Option } from "commander";
import { z } from "zod";
import { buildInfo, isLoopback, printable } from "../../base/mod.ts";
import { CommandFailure, readable } from "../failure.ts";
import type { Io } from "../io/io.ts";
import { remoteOf } from "../client/remote.ts";
import { HOST_KEY_ALIAS, renderBlock, replaceBlock } from "./config_block.ts";
import { failoverOf } from "../client/failover.ts";
import { localHostKey } from "./local_host_key.ts";
import { type KeyOptions, offerPublicKey } from "./public_key.ts";
import { type JsonOption, jsonOption, printResult } from "../io/print_json.ts";

/** The response of `GET /api/ssh`. It is validated strictly, because an SSH configuration can run commands. */
const SshInfo = z.object({
  host_key: z.string().regex(/^[\w-]+ [\w+/=]+$/),
  spaces: z.array(z.string().regex(/^\w[\w.-]*$/)),
  keys: z.array(z.object({ fingerprint: z.string(), problem: z.string().optional() })),
});

interface FileOption extends JsonOption {
  readonly file?: string;
}

interface UpdateOptions extends FileOption, KeyOptions {
  readonly resumable?: boolean;
}

/** `knot ssh-config`: manages the `knot.NAME` hosts in the user's OpenSSH configuration. */
export function sshConfigCommand(io: Io): Command {
  const file = () => new Option("--file <FILE>", "configuration file to edit (default ~/.ssh/config)");
  const update = new Command("update")
    .description("make your present and future spaces reachable as knot.NAME, and pin the host keys")
    .addOption(file()).addOption(jsonOption())
    .option("--key <FILE>", "add this public key to your account")
    .option("-y, --yes", "add your default public key to your account without asking")
    .option("--resumable", "let connections resume even over plain HTTP, which a VPN must then encrypt")
    .option("--no-resumable", "end SSH on the server, so that connections do not resume")
    .addHelpText("after", "\nExample:\n  knot ssh-config update && ssh knot.shop")
    .action((options: UpdateOptions) => updateConfig(io, options));
  const remove = new Command("remove")
    .description("remove knot's hosts and the pinned host key")
    .addOption(file()).addOption(jsonOption())
    .action((options: FileOption) => removeConfig(io, options));
  return new Command("ssh-config").description("set up OpenSSH for your spaces").addCommand(update).addCommand(remove);
}

async function updateConfig(io: Io, options: UpdateOptions): Promise<void> {
  const { configFile, knownHostsFile } = pathsOf(io, options);
  const remote = remoteOf(io);
  await offerPublicKey(io, remote, options);
  const errorPrefix = "Cannot read the SSH settings";
  const { data } = SshInfo.safeParse(
    await remote.request("GET /api/ssh", { errorPrefix, notFoundHint: "SSH requires knot 0.3 on the server" }),
  );
  if (!data) throw new CommandFailure(`${errorPrefix}: the server's response is invalid`);
  const { host_key, spaces, keys } = data;
  const urls = failoverOf(io).members.candidates().map((origin) => new URL(origin));
  const isProtected = urls.every(({ protocol, hostname }) => protocol === "https:" || isLoopback(hostname));
  const isResumable = options.resumable ?? (isProtected && io.home !== undefined);
  // A resumable connection falls back to the server's SSH, so it can present either key.
  const hostKeys = [host_key, ...isResumable ? [localHostKey(io).publicKey] : []];
  const servers = urls.map(({ hostname }) => hostname);
  await writeBlock(
    io,
    configFile,
    renderBlock({ spaces, command: ownCommand(), knownHostsFile, servers, isResumable }),
  );
  io.writePrivateFile(knownHostsFile, hostKeys.map((key) => `${HOST_KEY_ALIAS} ${key}\n`).join(""));
  const hosts = spaces.map((name) => `knot.${name}`);
  printResult(io, options, {
    text: hosts.length === 0
      ? `Updated ${configFile}, but none of your spaces allows SSH. It requires a template with SSH enabled.`
      : `Updated ${configFile}. Connect with:${hosts.map((host) => `\n  ssh ${host}`).join("")}`,
    json: { file: configFile, hosts },
  });
  const warnings = keys.flatMap(({ fingerprint, problem }) =>
    problem ? `Cannot use key ${fingerprint}. ${problem}` : []
  );
  if (keys.length === 0) {
    warnings.push("Your account has no SSH key. Add one with --yes or --key; ssh-keygen creates one");
  }
  if (!isProtected && options.resumable === undefined) {
    warnings.push("Connections over plain HTTP do not resume. If a VPN encrypts the path, add --resumable");
  }
  for (const warning of warnings) io.stderr(`knot: warning: ${printable(warning)}\n`);
}

async function removeConfig(io: Io, options: FileOption): Promise<void> {
  const { configFile, knownHostsFile } = pathsOf(io, options);
  const hasChanged = await writeBlock(io, configFile, "");
  if (existsSync(knownHostsFile)) io.removeFile(knownHostsFile);
  printResult(io, options, {
    text: hasChanged ? `Removed knot's hosts from ${configFile}` : `${configFile} has no knot hosts`,
    json: { file: configFile, changed: hasChanged },
  });
}

function pathsOf({ home, cwd }: Io, { file }: FileOption): { configFile: string; knownHostsFile: string } {
  const configFile = file === undefined ? home && join(home, ".ssh", "config") : resolve(cwd, file);
  if (!configFile) throw new CommandFailure("Cannot find ~/.ssh/config: HOME is not set. Use --file", "usage");
  // Hidden, so that an `Include directory/*` does not read it as configuration.
  return { configFile, knownHostsFile: join(dirname(configFile), ".knot_known_hosts") };
}

/** Atomically replaces knot's section, keeping symbolic links and all other bytes. Returns whether the file changed. */
async function writeBlock(io: Io, file: string, block: string): Promise<boolean> {
  try {
    const exists = existsSync(file);
    const before = exists ? readFileSync(file, "latin1") : "";
    const after = replaceBlock(before, Buffer.from(block).toString("latin1"));
    if (after === before) return false;
    mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
    await io.saveFile(exists ? realpathSync(file) : file, ReadableStream.from([Buffer.from(after, "latin1")]));
    return true;
  } catch (error) {
    throw new CommandFailure(`Cannot update "${file}": ${readable(error)}`);
  }
}

/** Returns the command that runs this program, by absolute path: editors start ssh with a different PATH. */
function ownCommand(): string[] {
  const { executable } = buildInfo();
  return executable === undefined
    ? [Deno.execPath(), "run", "--quiet", "--allow-all", fileURLToPath(Deno.mainModule)]
    : [executable];
}
