import { writeDurableFile } from "../base/mod.ts";
import type { AcmeConfig } from "../config/mod.ts";

const REQUEST_TIMEOUT_MS = 30_000;
/** Polling of a pending challenge or order: about two minutes in total. */
const BACKOFF = { backoffAttempts: 16, backoffMin: 500, backoffMax: 10_000 };

/** Options of {@link orderCertificate}. */
export interface OrderOptions {
  readonly acme: AcmeConfig;
  /** Created at the first order. */
  readonly accountKeyFile: string;
  /** Receives the key authorizations to serve, by token. */
  readonly challenges: Map<string, string>;
  /** Private CAs to trust for the ACME directory, in PEM. */
  readonly caCerts: string[];
}

/** Orders a certificate with a new key. Returns the chain followed by the key, in PEM. */
export async function orderCertificate({ acme, accountKeyFile, challenges, caCerts }: OrderOptions): Promise<string> {
  const { axios, Client, crypto } = (await import("acme-client")).default;
  using client = Deno.createHttpClient({ caCerts });
  // The library reports an unreachable CA as an unrelated TypeError, and only after minutes of retries.
  const directory = await fetch(acme.directoryUrl, { client, signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS) });
  await directory.body?.cancel();
  if (!directory.ok) throw new Error(`The ACME directory responded with HTTP ${directory.status}`);
  const env = { fetch: (request: Request) => fetch(request, { client }) };
  Object.assign(axios.defaults, { adapter: "fetch", timeout: REQUEST_TIMEOUT_MS, env });

  const accountKey = await Deno.readTextFile(accountKeyFile).catch(async (error) => {
    if (!(error instanceof Deno.errors.NotFound)) throw error;
    const created = String(await crypto.createPrivateEcdsaKey());
    await writeDurableFile(accountKeyFile, created);
    return created;
  });
  const [key, csr] = await crypto.createCsr({ altNames: [...acme.domains] }, await crypto.createPrivateEcdsaKey());
  const account = new Client({ directoryUrl: acme.directoryUrl, accountKey, ...BACKOFF });
  // For an existing account this becomes an update, which some CAs reject unless it has `contact`.
  await account.createAccount({ termsOfServiceAgreed: true, contact: acme.email ? [`mailto:${acme.email}`] : [] });
  const chain = await account.auto({
    csr,
    challengePriority: ["http-01"],
    skipChallengeVerification: true, // A server behind NAT often cannot reach its own public name.
    challengeCreateFn: (_, { token }, authorization) => Promise.resolve(challenges.set(token, authorization)),
    challengeRemoveFn: (_, { token }) => Promise.resolve(challenges.delete(token)),
  });
  return `${chain.trim()}\n${key}`;
}
