import { findSpace, qualifiedName } from "../../model/spaces/mod.ts";
import { authenticate, type SshLibrary, type SshTransport } from "../ssh_protocol/mod.ts";
import { findLogins, type Login, type LoginDeps } from "./login.ts";

/** A client that has proved its key, and waits for the response. */
export interface ProvenLogin extends Login {
  readonly fingerprint: string;
  accept(): void;
}

/** Dependencies of {@link authenticateLogin}. */
export interface AuthenticationDeps extends LoginDeps {
  readonly library: SshLibrary;
  /** Set if an HTTP request already chose the user and space. The key must then be that user's. */
  readonly tunneled: Login | undefined;
}

/** Finds out a client's user and space. Returns undefined if the connection closes first, or the name is ambiguous. */
export async function authenticateLogin(
  transport: SshTransport,
  deps: AuthenticationDeps,
): Promise<ProvenLogin | undefined> {
  const proven = await authenticate(transport, {
    library: deps.library,
    loginsFor: (username, fingerprint) => loginsFor(deps, username, fingerprint),
    ownKeys: deps.tunneled && deps.accounts.sshKeys.list(deps.tunneled.principal.userId),
  });
  if (!proven) return undefined;
  const { logins, username, fingerprint, accept } = proven;
  if (logins.length === 1) return { ...logins[0], fingerprint, accept };
  const names = logins.map(({ space }) => qualifiedName(deps.node, space)).sort();
  transport.disconnect(`"${username}" is ambiguous. Use one of these user names: ${names.join(", ")}`);
}

function loginsFor(deps: AuthenticationDeps, username: string, fingerprint: string): Login[] {
  const { tunneled, accounts } = deps;
  if (!tunneled) return preferOwnSpaces(findLogins(deps, username, fingerprint));
  // The tunnel may have been opened long before its access was revoked.
  const principal = accounts.authenticator.resume(tunneled.principal.credential);
  const space = findSpace(deps.node, tunneled.space.space_id);
  return principal && space && accounts.sshKeys.authenticate(principal.userId, fingerprint)
    ? [{ principal, space }]
    : [];
}

/** A user's own space hides those shared with that user. It hides no other user's, because anyone can add a public key. */
function preferOwnSpaces(logins: readonly Login[]): Login[] {
  const isOwn = ({ principal, space }: Login) => principal.userId === space.user_id;
  const owners = new Set(logins.filter(isOwn).map(({ principal }) => principal.userId));
  return logins.filter((login) => isOwn(login) || !owners.has(login.principal.userId));
}
