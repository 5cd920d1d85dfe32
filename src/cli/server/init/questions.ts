import { resolve } from "node:path";
import { definitionOf, type Key, type Settings, type SettingValue } from "../../../config/mod.ts";
import { CommandFailure, readable } from "../../failure.ts";
import type { Io } from "../../io/io.ts";

/** What the file of each setting must contain. */
const PEM_LABELS: Partial<Record<Key, string>> = {
  "server.tls.cert_file": "CERTIFICATE",
  "server.tls.key_file": "PRIVATE KEY",
};

/**
 * Asks one question until the answer is acceptable. Enter accepts the suggestion, and "none" gives "".
 *
 * @param problemOf returns the unmet requirement of an answer, if any
 */
export async function ask(
  io: Io,
  question: string,
  { suggestion, problemOf }: { suggestion: string; problemOf: (answer: string) => string | undefined },
): Promise<string> {
  for (;;) {
    io.stderr(`${question} [${suggestion || "none"}]: `);
    const line = (await io.readLine())?.trim();
    if (line === undefined) throw new CommandFailure("Cancelled: nothing was changed");
    const answer = line === "none" ? "" : line || suggestion;
    const problem = problemOf(answer);
    if (problem === undefined) return answer;
    io.stderr(`  The answer must ${problem}.\n`);
  }
}

/** Asks for one of several words. */
export function choose(io: Io, question: string, choices: readonly string[], suggestion: string): Promise<string> {
  const problemOf = (answer: string) => choices.includes(answer || "none") ? undefined : `be ${choices.join(" or ")}`;
  return ask(io, `${question} (${choices.join(", ")})`, { suggestion, problemOf });
}

/**
 * Asks for the main settings that `known` lacks, and returns the answers. An answer of "" means "leave it off".
 *
 * @param suggestions the answers that Enter gives
 */
export async function askForSettings(
  io: Io,
  { known, suggestions, joining }: { known: Settings; suggestions: Settings; joining: boolean },
): Promise<Settings> {
  const answers: Partial<Record<Key, SettingValue>> = {};
  const valueOf = (key: Key) => answers[key] ?? known[key];
  const askFor = async (key: Key, question: string, suggestion = suggestions[key] ?? "", isRequired = false) => {
    if (known[key] !== undefined) return;
    const { schema, form } = definitionOf(key);
    const parsed = (answer: string) => form === "list" ? answer.split(/[\s,]+/) : answer;
    const problemOf = (answer: string) =>
      isRequired && answer === ""
        ? "not be empty"
        : schema.safeParse(parsed(answer)).error?.issues[0].message ?? problemOfPemFile(key, answer, io);
    answers[key] = parsed(await ask(io, question, { suggestion: String(suggestion), problemOf }));
  };

  await askFor("server.zone", "Zone, such as eu-west");
  await askFor("server.url", "URL at which users reach this server, such as https://knot1.example.com");
  const url = URL.parse(String(valueOf("server.url")));
  if (answers["server.url"] && url?.protocol === "https:" && !hasCertificateSource(known)) {
    io.stderr("acme uses Let's Encrypt, accepts its terms, needs port 80, and cannot cover a wildcard domain.\n");
    const source = await choose(io, "Certificate", ["acme", "files", "proxy"], "acme");
    if (source === "acme") answers["server.acme.enabled"] = true;
    else if (source === "proxy") await askFor("server.trusted_proxies", "Address of the proxy", "127.0.0.1", true);
    else await askFor("server.tls.cert_file", "Certificate chain (PEM file)", "", true);
  }
  if (valueOf("server.tls.cert_file")) await askFor("server.tls.key_file", "Private key (PEM file)", "", true);
  await askFor(
    "server.cluster.advertise_addr",
    `Cluster address, as host:port or wss://host/${joining ? "" : ', or "none" for a standalone server'}`,
    url === null ? "" : joining ? websocketAddress(url) : `${url.hostname}:3100`,
    joining,
  );
  if (!valueOf("server.acme.enabled")) {
    await askFor("server.wildcard_domain", "Wildcard domain for web ports, such as *.eu.example-spaces.net");
  }
  await askFor("server.snapshots.dir", 'Directory for snapshots of spaces, or "none"');
  await askFor("server.backup.dir", 'Directory for daily backups of the database, or "none"');
  return answers;
}

/** Checks the answer to a question for a PEM file immediately, so that a typo does not cost all other answers. */
function problemOfPemFile(key: Key, path: string, io: Io): string | undefined {
  const label = PEM_LABELS[key];
  if (label === undefined) return undefined;
  try {
    return io.readFile(absolutePath(path, io)).includes(`${label}-----`) ? undefined : `be a file with a PEM ${label}`;
  } catch (error) {
    return `be a readable file: ${readable(error)}`;
  }
}

/** Resolves a path that no shell has expanded, such as `~/chain.pem`. */
export function absolutePath(path: string, { cwd, home }: Io): string {
  return resolve(cwd, path.replace(/^~(?=\/|$)/, home ?? "~"));
}

/** Checks whether the settings say who terminates TLS: this server, with ACME or files, or a proxy. */
export function hasCertificateSource(settings: Settings): boolean {
  return Boolean(settings["server.acme.enabled"] || settings["server.tls.cert_file"]) ||
    settings["server.trusted_proxies"] !== undefined;
}

/** Returns the cluster address of a server that peers reach through its URL. */
export function websocketAddress(url: URL): string {
  return `${url.protocol.replace("http", "ws")}//${url.host}/`;
}
