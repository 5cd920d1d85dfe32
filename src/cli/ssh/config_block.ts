/** The section of an OpenSSH client configuration that knot manages. */

/** Upstream's markers, so that a section written by its client is replaced. */
const START = "#===KNOT-START===";
const END = "#===KNOT-END===";
const BLOCK = new RegExp(`^${START}[ \\t\\r]*\\n(?:(?!${START})[^])*?^${END}[ \\t\\r]*(?:\\n|$)`, "gm");
const MARKER = new RegExp(`^(${START}|${END})`, "m");

/** The name under which the cluster's host key is pinned. */
export const HOST_KEY_ALIAS = "knot";

/** The contents of the section. */
export interface BlockOptions {
  /** `NAME` or `OWNER--NAME`. */
  readonly spaces: readonly string[];
  /** The program and arguments that run knot. */
  readonly command: readonly string[];
  readonly knownHostsFile: string;
}

/** Renders the section. Hosts are listed individually, because `knot.*` would also match `knot.example.com`. */
export function renderBlock({ spaces, command, knownHostsFile }: BlockOptions): string {
  const hosts = spaces.flatMap((name) => [
    `Host knot.${name}`,
    `  ProxyCommand ${[...command, "forward", "ssh", name].map(shellWord).join(" ")}`,
    `  HostKeyAlias ${HOST_KEY_ALIAS}`,
    `  UserKnownHostsFile "${knownHostsFile.replace(/["\\]/g, "\\$&")}"`,
    "  StrictHostKeyChecking yes",
  ]).map((line) => line.replaceAll("%", "%%"));
  // `Host *` keeps the options that follow the section global.
  return [START, "# Written by `knot ssh-config update`, which overwrites this section.", ...hosts, "Host *", END, ""]
    .join("\n");
}

/**
 * Replaces the section, or removes it if `block` is empty. A new one goes first, since OpenSSH uses the first value
 * that it finds for each option.
 *
 * @throws {Error} if a marker is unpaired, because the user's own lines could be lost.
 */
export function replaceBlock(config: string, block: string): string {
  const rest = config.replace(BLOCK, "");
  if (MARKER.test(rest)) throw new Error(`the ${START} and ${END} lines are not paired. Fix or remove them`);
  const position = Math.max(0, config.search(BLOCK));
  return rest.slice(0, position) + block + rest.slice(position);
}

function shellWord(word: string): string {
  if (/^[\w@+=:,./-]+$/.test(word)) return word;
  return Deno.build.os === "windows" ? `"${word}"` : `'${word.replaceAll("'", `'\\''`)}'`;
}
