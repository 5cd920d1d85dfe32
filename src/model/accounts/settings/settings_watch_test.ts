import assert from "node:assert/strict";
import {
  type AccountsFixture,
  accountsFixture,
  CALLER,
  PASSWORD,
} from "../../../../tests/support/in_process/accounts_fixture.ts";
import { memberWithSettings as member } from "../../../../tests/support/in_process/member_settings.ts";
import { memberStatus } from "../../../../tests/support/in_process/ui_fixture.ts";
import { systemEntropy as entropy } from "../../../base/mod.ts";
import type { MemberSettings } from "../../../cluster/node/mod.ts";
import { ClusterSecret } from "../secrets/cluster_secret.ts";
import { Keyring } from "../secrets/sealer.ts";
import { joinObstacle } from "./members.ts";
import { SettingsWatch } from "./settings_watch.ts";

const [KEY, OTHER] = ["k".repeat(32), "x".repeat(32)];
const POLICY = {
  issuer: "https://id.example",
  groupsClaim: "groups",
  allowedGroups: ["a", "b"],
  groupMap: [],
  roleMap: [],
  defaultRoles: [],
  maxSignInAgeMs: 0,
  ssoOnly: false,
};

function watch({ node, accounts: { sealer, resealer }, clock, log }: AccountsFixture, policy = {}) {
  const announced: MemberSettings[] = [], announce = (settings: MemberSettings) => void announced.push(settings);
  const config = { totp: { enabled: false }, oidc: { ...POLICY, ...policy } };
  return Object.assign(new SettingsWatch({ node, announce, config, sealer, resealer, clock, entropy, log }), {
    announced,
  });
}

Deno.test("the digest of the OIDC policy depends on the policy and the cluster's secret, but not on order", async () => {
  await using server = await accountsFixture();
  const secret = new ClusterSecret({ node: server.node, entropy });
  await secret.ensure();
  const digestOf = (policy = {}) => {
    using watching = watch(server, policy);
    return watching.announced[0].oidc!.digest;
  };
  const digest = digestOf();
  assert.equal(digestOf({ allowedGroups: ["b", "a"] }), digest);
  for (const other of [{ allowedGroups: ["a"] }, { roleMap: ["a=Admin"] }, { maxSignInAgeMs: 1 }, { issuer: "" }]) {
    assert.notEqual(digestOf(other), digest);
  }
  await server.node.write([secret.renewal()]);
  assert.notEqual(digestOf(), digest);
});

Deno.test("the number of unreadable secrets follows the records, and a burst is announced once", async () => {
  await using server = await accountsFixture({ config: { encrypt: KEY } });
  await using stray = await accountsFixture({ config: { encrypt: OTHER } });
  await server.user("ann");
  using watching = watch(server);
  for (const name of ["bob", "cyd"]) await stray.user(name);
  server.node.accept(stray.node.states.values());
  await server.clock.advance(1_000);
  await server.accounts.resealer.resealLocalSecrets(); // The announcement follows the watch's own call.
  assert.deepEqual(watching.announced.map(({ unreadable, hasWrongKey }) => [unreadable, hasWrongKey]), [
    [0, false],
    [2, true],
  ]);
});

Deno.test("a difference is logged once when it starts, and once when it ends", async () => {
  await using server = await accountsFixture();
  using _watching = watch(server);
  for (const totp of [true, true, false]) {
    server.node.setStatus({ members: [member("a"), member("b"), member("c", { totp })] });
  }
  const lines = server.log.lines.filter(({ fields }) => JSON.stringify(fields).includes("knot-c"));
  assert.deepEqual(lines.map(({ level }) => level), ["warn", "info"]);
});

Deno.test("while any member enables two-factor, enrolled users need a code, and nobody else is enrolled", async () => {
  await using enrolling = await accountsFixture({ config: { totp: { enabled: true, window: 1, issuer: "Knot" } } });
  await using server = await accountsFixture();
  for (const name of ["ann", "script"]) await enrolling.user(name);
  await enrolling.signIn("ann");
  server.node.accept(enrolling.node.states.values());
  const signIn = (name: string) =>
    server.accounts.signIn.signIn({ email: `${name}@example.com`, password: PASSWORD }, CALLER);
  server.node.setStatus({ members: [member("a", { totp: true }, { state: "dead" })] });
  assert.deepEqual([(await signIn("ann")).kind, server.accounts.signIn.usesTotp], ["rejected", true]);
  const outcome = await signIn("script");
  assert.ok(outcome.kind === "signed_in" && outcome.totpSecret === undefined);
  server.node.setStatus({ members: [member("a")] });
  assert.equal((await signIn("ann")).kind, "signed_in");
});

Deno.test("an empty server joins if it shares any key with a member, or if no member can be compared", () => {
  const keyring = (encrypt: string, ...encryptPrevious: string[]) => new Keyring({ encrypt, encryptPrevious }, entropy);
  const peer = (keys: Keyring) => member("a", { keys: keys.digests("lineage") }).metadata!;
  const older = memberStatus("b").metadata!;
  assert.equal(joinObstacle(keyring(OTHER, KEY), [peer(keyring(KEY))]), undefined);
  assert.equal(joinObstacle(keyring(""), [peer(keyring(""))]), undefined);
  assert.equal(joinObstacle(keyring(OTHER), [older]), undefined);
  for (const [own, theirs] of [[OTHER, KEY], ["", KEY], [KEY, ""]]) {
    assert.match(joinObstacle(keyring(own), [older, peer(keyring(theirs))])!, /different server.encrypt/);
  }
});
