import * as oidc from "openid-client";
import type { OidcConfig } from "../config/mod.ts";
import { type Identity, readIdentity } from "./claims.ts";
import { SsoError } from "./sso_error.ts";

const REQUEST_TIMEOUT_SECONDS = 10;

/** The per-attempt values that bind the provider's response to the browser that began the attempt. */
export interface Attempt {
  readonly state: string;
  readonly nonce: string;
  /** PKCE code verifier (RFC 7636). */
  readonly verifier: string;
  readonly redirectUrl: string;
}

/** Client of one OpenID Connect provider. */
export class Provider {
  private constructor(private readonly config: OidcConfig, private readonly client: oidc.Configuration) {}

  /**
   * Fetches the provider's metadata.
   *
   * @param options `clockSkewSeconds` is added to the local clock when token times are checked
   */
  static async discover(
    config: OidcConfig,
    options: { http: Deno.HttpClient; clockSkewSeconds: number },
  ): Promise<Provider> {
    const issuer = new URL(config.issuer);
    const metadata = { [oidc.clockSkew]: options.clockSkewSeconds };
    const client = await oidc.discovery(issuer, config.clientId, metadata, clientAuthentication(config.clientSecret), {
      timeout: REQUEST_TIMEOUT_SECONDS,
      execute: issuer.protocol === "http:" ? [oidc.allowInsecureRequests] : [], // Validation allows it on loopback only.
      [oidc.customFetch]: (url, init) => fetch(url, { ...init as RequestInit, client: options.http }),
    });
    return new Provider(config, client);
  }

  /** Builds the URL of the provider's sign-in page. */
  async authorizationUrl({ state, nonce, verifier, redirectUrl }: Attempt): Promise<string> {
    const offersGroups = this.client.serverMetadata().scopes_supported?.includes("groups");
    const scopes = this.config.scopes.length > 0
      ? this.config.scopes
      : ["profile", "email", ...offersGroups ? ["groups"] : []];
    return oidc.buildAuthorizationUrl(this.client, {
      redirect_uri: redirectUrl,
      scope: [...new Set(["openid", ...scopes])].join(" "),
      state,
      nonce,
      code_challenge: await oidc.calculatePKCECodeChallenge(verifier),
      code_challenge_method: "S256",
    }).href;
  }

  /** Exchanges the callback's code for the user's identity. @throws {SsoError} if the provider rejects it */
  async exchange(query: URLSearchParams, { state, nonce, verifier, redirectUrl }: Attempt): Promise<Identity> {
    const checks = { expectedState: state, expectedNonce: nonce, pkceCodeVerifier: verifier };
    const tokens = await oidc.authorizationCodeGrant(this.client, new URL(`?${query}`, redirectUrl), checks).catch(
      (cause) => {
        if (!(cause instanceof oidc.AuthorizationResponseError || cause instanceof oidc.ResponseBodyError)) throw cause;
        throw new SsoError(
          "rejected",
          `The identity provider rejected the sign-in: ${cause.error_description ?? cause.error}`,
        );
      },
    );
    const claims = tokens.claims()!; // `expectedNonce` makes the ID token mandatory.
    // Many providers put profile and groups in the UserInfo response only.
    const userInfo = this.client.serverMetadata().userinfo_endpoint === undefined
      ? {}
      : await oidc.fetchUserInfo(this.client, tokens.access_token, claims.sub);
    return readIdentity({ ...userInfo, ...claims }, this.config.groupsClaim);
  }
}

/** Prefers HTTP Basic, which is the default of OpenID Connect Core §9. */
function clientAuthentication(secret: string): oidc.ClientAuth {
  if (secret === "") return oidc.None();
  return (server, ...request) => {
    const supportsBasic = server.token_endpoint_auth_methods_supported?.includes("client_secret_basic") ?? true;
    return (supportsBasic ? oidc.ClientSecretBasic : oidc.ClientSecretPost)(secret)(server, ...request);
  };
}
