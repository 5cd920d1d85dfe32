/** The section of an OpenSSH client configuration that knot manages. */

/** Upstream's markers, so that a section written by its client is replaced. */
const START = "#===KNOT-START===";
const END = "#===KNOT-END===";
const BLOCK = new RegExp(`^${START}[ \\t\\r]*\\n(?:(?!${START})[^])*?^${END}[ \\t\\r]*(?:\\n|$)`, "gm");
const MARKER = new RegExp(`^(${START}|${END})`, "m");

/** The name under which the cluster's host key is pinned. */
export const HOST_KEY_ALIAS = "knot";

/**
 * Covers the start of a space and the wait for its setup. OpenSSH applies `ConnectTimeout` only to the server's first
 * line, but VS Code takes it as the time until its first command responds.
 */
const CONNECT_TIMEOUT_S = 1_000;

/** The start of a space's host alias. */
export const HOST_PREFIX = "knot.";
/** Domains of private networks, in which `knot.DOMAIN` is likely to be a real machine. */
const PRIVATE_DOMAINS = ["home", "internal", "lan", "local", "localdomain", "localhost"];

/** The contents of the section. */
export interface BlockOptions {
  /** `NAME` or `OWNER--NAME`. */
  readonly spaces: readonly string[];
  /** The program and arguments that run knot. */
  readonly command: readonly string[];
  readonly knownHostsFile: string;
  /** The host names of the servers. */
  readonly servers: readonly string[];
  readonly isResumable: boolean;
}

/** Renders the section. Its patterns match future spaces, but not machines such as `knot.example.com`. */
export function renderBlock({ spaces, command, knownHostsFile, servers, isResumable }: BlockOptions): string {
  const aliases = spaces.map((name) => HOST_PREFIX + name);
  const excluded = [...new Set([...PRIVATE_DOMAINS.map((domain) => HOST_PREFIX + domain), ...servers])]
    .filter((host) => /^knot\.[\w-]+$/.test(host) && !aliases.includes(host));
  const patterns = [
    // Editors and shell completion offer only the hosts that are listed by name.
    ...aliases.length > 0 ? [aliases.join(" ")] : [],
    ["knot.*", "knot.*.*", ...excluded].join(" !"),
    "knot.*.*--* !knot.*--*.* !*.xn--*", // The owner's name has a dot.
  ];
  const proxy = [...command, "forward", "ssh", ...isResumable ? ["--resumable"] : [], "--alias"].map(shellWord);
  const literal = (text: string) => text.replaceAll("%", "%%");
  const hosts = patterns.flatMap((pattern) => [
    `Host ${pattern}`,
    `  ProxyCommand ${literal(proxy.join(" "))} ${shellWord("%n")}`,
    `  HostKeyAlias ${HOST_KEY_ALIAS}`,
    `  UserKnownHostsFile "${literal(knownHostsFile).replace(/["\\]/g, "\\$&")}"`,
    "  StrictHostKeyChecking yes",
    `  ConnectTimeout ${CONNECT_TIMEOUT_S}`,
  ]);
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
