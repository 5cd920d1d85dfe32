import assert from "node:assert/strict";
import { CLUSTER_KEY, loadWith } from "../../tests/support/in_process/config_fixture.ts";
import { addSettings, sharedSettings } from "./mod.ts";

function load(toml: string) {
  const loaded = loadWith({ files: { "/work/knot.toml": toml } });
  assert.ok(loaded.kind === "loaded", JSON.stringify(loaded));
  return loaded.config;
}

Deno.test("a server with default settings shares none", () => {
  assert.deepEqual(sharedSettings(load("")), {});
});

Deno.test("the shared settings give a joiner the same keys and sign-in policy, but not the redirect URL", () => {
  const issuer = load(`[server]
    encrypt = "${CLUSTER_KEY}"
    totp = { enabled = true, window = 2, issuer = "Acme" }
    [server.oidc]
    issuer = "https://id.example.com"
    client_id = "knot"
    client_secret = "secret"
    redirect_url = "https://knot1.example.com/auth/oidc/callback"
    name = "Acme"
    scopes = ["openid", "teams"]
    groups_claim = "teams"
    allowed_groups = ["staff"]
    group_map = ["staff=Staff"]
    role_map = ["ops=Admin"]
    default_roles = ["Developer"]
    sso_only = true
    max_sign_in_age = "36h"`);
  const { encrypt, totp, oidc } = load(addSettings("", sharedSettings(issuer))).server;
  assert.deepEqual([encrypt, totp, oidc], [CLUSTER_KEY, issuer.server.totp, {
    ...issuer.server.oidc,
    redirectUrl: "",
  }]);
});
