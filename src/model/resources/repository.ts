import { unescape } from "node:querystring";
import type { Rejection } from "../accounts/mod.ts";
import { line } from "../../base/mod.ts";
import { mixedVersionError, type Node } from "../../cluster/node/mod.ts";
import { URL_USER } from "../../cluster/records/mod.ts";

/** Schema of anything that `git clone` accepts, or "". Other users can read it, so it must not hold a password. */
export const repositoryUrl = line.max(2_048)
  .refine(
    (text) => !/^[\w+.-]+:\/\/[^/@:]*:[^/]*@/.test(text),
    "must not contain a password: store it as a Git credential under My account",
  );

const MASK = "***@";

/** Redacts the token in a repository URL, or in all URLs within a string. */
export function maskRepositoryUrl(text: string): string {
  return text.replace(URL_USER, MASK);
}

/** Separates a repository URL from its decoded token or username. */
export function splitRepositoryUrl(text: string): { url: string; user?: string } {
  const [user = MASK] = text.match(URL_USER) ?? [];
  return { url: text.replace(URL_USER, ""), user: user === MASK ? undefined : unescape(user.slice(0, -1)) };
}

/** Returns `HOST[:PORT]` of an HTTPS URL. Rejects what Git would read as a wildcard or as another host. */
export function httpsHostOf(text: string): string | undefined {
  const host = /^https:\/\/[^\\]+$/i.test(text) ? URL.parse(text)?.host : undefined;
  return host?.match(/^[\w.:[\]-]+$/)?.[0];
}

/** Returns the name of the directory that `git clone` would create, reduced to safe characters. */
export function repositoryName(url: string): string {
  const last = url.split(/[/:]/).findLast((segment) => segment !== "" && segment !== ".git") ?? "";
  return last.replace(/\.git$/, "").replace(/[^\w.-]+/g, "-").replace(/^[.-]+/, "").slice(0, 100) || "repository";
}

/** Rejects a repository or setup script while a server of the cluster would ignore it. */
export function checkSetupSupport(node: Pick<Node, "status">, ...given: readonly unknown[]): Rejection | undefined {
  const reason = given.some(Boolean) ? mixedVersionError(node.status(), "repositories", "Repository setup") : undefined;
  return reason === undefined ? undefined : { kind: "wrong_state", code: "upgrade_required", reason };
}
