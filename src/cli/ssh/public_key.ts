import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { printable } from "../../base/mod.ts";
import { CommandFailure, readable } from "../failure.ts";
import type { Io } from "../io/io.ts";
import type { Remote } from "../client/remote.ts";

/** The supported keys that OpenSSH tries by default, best first. */
const DEFAULT_KEYS = ["id_ed25519.pub", "id_ecdsa.pub", "id_rsa.pub"];
const PUBLIC_KEY = /^[\w@.-]+[ \t]+(AAAA[\w+/=]+)([ \t].*)?$/;

/** The flags that control the upload. */
export interface KeyOptions {
  readonly key?: string;
  readonly yes?: boolean;
}

/** Adds the given key to the account. Without one, offers a default key unless the account already has one of them. */
export async function offerPublicKey(io: Io, remote: Remote, { key, yes }: KeyOptions): Promise<void> {
  const { home } = io;
  const defaults = home === undefined ? [] : DEFAULT_KEYS.map((name) => join(home, ".ssh", name)).filter(existsSync);
  const candidates = (key === undefined ? defaults : [resolve(io.cwd, key)]).map((file) => readPublicKey(io, file));
  const { ssh_public_key: stored } = await remote.request("GET /api/users/whoami", {
    errorPrefix: "Cannot read your SSH keys",
  });
  const active = stored.replace(/^\s*#.*/gm, "");
  if (candidates.length === 0 || candidates.some(({ base64 }) => active.includes(base64))) return;
  const [{ file, line }] = candidates;
  if (key === undefined && !yes && !await confirm(io, `Add ${file} to your knot account? [Y/n] `)) {
    return io.stderr(`knot: ${printable(file)} is not in your account. To add it, run: knot ssh-config update --yes\n`);
  }
  const json = { ssh_public_key: `${stored.trimEnd()}\n${line}`.trimStart() };
  await remote.call({
    method: "PUT",
    path: "/api/users/whoami/ssh-public-key",
    json,
    errorPrefix: `Cannot add ${file}`,
  });
  io.stdout(`Added ${file} to your account\n`);
}

/** Validates the file locally, so that a private key given by mistake never leaves the machine. */
function readPublicKey(io: Io, file: string): { file: string; line: string; base64: string } {
  try {
    const [line, base64] = PUBLIC_KEY.exec(io.readFile(file).trim()) ?? [];
    if (line === undefined || base64 === undefined) {
      throw new Error("it is not an OpenSSH public key. Use the file that ends in .pub");
    }
    return { file, line, base64 };
  } catch (error) {
    throw new CommandFailure(`Cannot read "${file}": ${readable(error)}`, "usage");
  }
}

async function confirm(io: Io, question: string): Promise<boolean> {
  if (!io.stdinIsTerminal) return false;
  io.stderr(question);
  return /^(y|yes|)$/i.test((await io.readLine())?.trim() ?? "no");
}
