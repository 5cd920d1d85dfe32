/** Renders the Git configuration and secrets of a space's owner. */
import type { Node } from "../../cluster/node/mod.ts";
import { readFields } from "../../cluster/records/mod.ts";
import { SecretError } from "../../model/accounts/mod.ts";
import { type GitCredentials, type GitKeys, splitRepositoryUrl } from "../../model/resources/mod.ts";
import type { Space } from "../../model/spaces/mod.ts";

/** Dependencies of {@link gitFilesOf}. */
export interface GitFilesDeps {
  readonly node: Node;
  readonly gitKeys: GitKeys;
  readonly gitCredentials: GitCredentials;
}

/** The input of the script that installs Git's files. */
export interface GitFiles {
  /** In the syntax of git-config(1). */
  readonly identity: string;
  /** Three lines per credential (quoted URL, username, password), an empty line, and the private key. */
  readonly secrets: string;
}

interface Credential {
  /** Git offers the credential to URLs with this scheme, host, port and path prefix. */
  readonly url: string;
  readonly username: string;
  readonly token: string;
}

/**
 * Collects what Git needs in a space. A stored credential takes precedence over a token in a URL. A secret that this
 * server cannot decrypt must not block terminals and public repositories, so Git prints the error when it needs one.
 */
export function gitFilesOf(
  { node, gitKeys, gitCredentials }: GitFilesDeps,
  { user_id, clone_url }: Pick<Space, "user_id" | "clone_url">,
): GitFiles {
  const user = readFields(node.get("user", user_id) ?? { fields: {} }, {
    username: "",
    email: "",
    git_name: "",
    git_email: "",
    dotfiles_repo: "",
  });
  const stored = gitCredentials.forSpace(user_id, [clone_url, user.dotfiles_repo])
    .map((credential) => ({ ...credential, url: `https://${credential.host}` }));
  const credentials = [
    ...stored.flatMap(({ token, ...rest }) => token instanceof SecretError ? [] : [{ ...rest, token }]),
    ...credentialInUrl(user.dotfiles_repo, "href"),
    ...credentialInUrl(clone_url, "origin"), // Relative submodules inherit it.
  ];
  const lines = credentials.flatMap(({ url, username, token }) => [quoted(url), singleLine(username), token]);
  const key = gitKeys.privateKey(user_id);
  const identity = [
    `[user]\nname = ${quoted(user.git_name || user.username)}\nemail = ${quoted(user.git_email || user.email)}`,
    ...stored.flatMap(({ url, token }) => token instanceof SecretError ? [failingHelper(url)] : []),
    ...key instanceof SecretError ? [`[knot]\nkeyError = ${quoted(key.message)}`] : [],
  ];
  return {
    identity: identity.join("\n"),
    secrets: [...lines, "", ...typeof key === "string" ? [key.trim()] : [], ""].join("\n"),
  };
}

/** Configures a credential helper that prints the error and makes Git give up. The host stays out of the command. */
function failingHelper(url: string): string {
  const { message } = SecretError.unreadable("your Git credential for this host");
  return `[credential ${quoted(url)}]\nhelper = ${quoted(`!echo "${message}" >&2; echo quit=1; :`)}`;
}

/** Takes the token out of `https://TOKEN@host/…`, so that it reaches neither the clone nor the environment. */
function credentialInUrl(text: string, scope: "href" | "origin"): Credential[] {
  const { url, user } = splitRepositoryUrl(text), parsed = URL.parse(url);
  return user && parsed ? [{ url: parsed[scope], username: user, token: "" }] : [];
}

function quoted(text: string): string {
  return JSON.stringify(singleLine(text));
}

function singleLine(text: string): string {
  return text.replace(/\p{Cc}/gu, "");
}
