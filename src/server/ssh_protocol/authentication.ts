/** Public key authentication (RFC 4252, section 7). */
import type { AuthContext } from "ssh2";
import type { SshLibrary } from "./library.ts";
import { hasValidSignature } from "./signature.ts";
import type { SshTransport } from "./transport.ts";
import { sha256 } from "./wire.ts";

/** Clients offer every key of their agent in turn. */
const MAX_ATTEMPTS = 24;
/** Longer than any `OWNER--SPACE`. */
const MAX_USERNAME_LENGTH = 256;

/** Options of {@link authenticate}. */
export interface AuthenticationOptions<Login> {
  readonly library: SshLibrary;
  /** Lists what a key opens under a user name. The key is rejected if there is nothing. */
  readonly loginsFor: (username: string, fingerprint: string) => readonly Login[];
  /** The keys of a user whom a token has already identified, and who may therefore learn why one is rejected. */
  readonly ownKeys?: ReadonlyArray<{ readonly fingerprint: string; readonly problem?: string }>;
}

/** A client that has proved its key, and waits for the response. */
export interface ProvenKey<Login> {
  readonly username: string;
  readonly fingerprint: string;
  readonly logins: readonly Login[];
  accept(): void;
}

/** Handles authentication requests until one succeeds. Returns undefined if the connection closes first. */
export function authenticate<Login>(
  transport: SshTransport,
  { library, loginsFor, ownKeys }: AuthenticationOptions<Login>,
): Promise<ProvenKey<Login> | undefined> {
  const { promise, resolve } = Promise.withResolvers<ProvenKey<Login> | undefined>();
  let attempts = 0;
  transport.closed.addEventListener("abort", () => resolve(undefined));
  transport.client.on("authentication", (request: AuthContext) => {
    if (++attempts > MAX_ATTEMPTS) return transport.disconnect("Too many authentication attempts");
    if (attempts === 1 && ownKeys?.length === 0) {
      transport.banner("Your account has no SSH key. Add one with: knot ssh-config update");
    }
    const { username } = request, reject = () => request.reject(["publickey"]);
    if (request.method !== "publickey" || username.length > MAX_USERNAME_LENGTH) return reject();
    const fingerprint = `SHA256:${sha256(request.key.data).toBase64({ omitPadding: true })}`;
    const problem = ownKeys?.find((key) => key.fingerprint === fingerprint)?.problem;
    if (problem) transport.banner(`Cannot use key ${fingerprint}. ${problem}`);
    const logins = loginsFor(username, fingerprint);
    if (logins.length === 0) return reject();
    // Without a signature, the client only asks whether the key is worth signing with.
    if (!request.signature) return request.accept();
    if (!hasValidSignature(library, request)) return reject();
    const stopKeepalives = transport.keepClientWaiting();
    const accept = () => {
      stopKeepalives();
      request.accept();
    };
    resolve({ username, fingerprint, logins, accept });
  });
  return promise;
}
