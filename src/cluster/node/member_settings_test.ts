import assert from "node:assert/strict";
import { memberWithSettings as member } from "../../../tests/support/in_process/member_settings.ts";
import { memberStatus } from "../../../tests/support/in_process/ui_fixture.ts";
import type { MemberStatus } from "../core/mod.ts";
import { diagnose } from "./cluster_problems.ts";
import { SETTINGS_PROBLEMS, settingsSummary } from "./member_settings.ts";

function problemsOf(...members: MemberStatus[]) {
  return diagnose({ members, store: { kind: "writable" }, damagedRows: 0 }, 0).problems
    .filter(({ code }) => SETTINGS_PROBLEMS.includes(code));
}

function detailsOf(...members: MemberStatus[]): string[] {
  return problemsOf(...members).map(({ server, detail }) => `${server}: ${detail}`);
}

Deno.test("a setting that differs names the deviating member, even one that is down, and both in a tie", () => {
  assert.deepEqual(detailsOf(member("a"), member("b"), member("c", { totp: true }, { state: "dead" })), [
    "knot-c: its server.totp.enabled is true, but false on knot-a, knot-b",
  ]);
  assert.deepEqual(detailsOf(member("a", { ssoOnly: true }), member("b")), [
    "knot-a: its server.oidc.sso_only is true, but false on knot-b",
    "knot-b: its server.oidc.sso_only is false, but true on knot-a",
  ]);
});

Deno.test("each key is compared, but the order of the previous keys is not", () => {
  const [a, b] = [member("a", { keys: ["k", "x", "y"] }), member("b", { keys: ["k", "y", "x"] })];
  assert.deepEqual(detailsOf(a, b), []);
  assert.deepEqual(detailsOf(a, b, member("c")), [
    "knot-c: its server.encrypt_previous differs from that of knot-a, knot-b",
  ]);
});

Deno.test("the members that cannot decrypt are named, even if they are the majority", () => {
  const wrong = { keys: ["w"], unreadable: 9, hasWrongKey: true };
  assert.deepEqual(detailsOf(member("a"), member("b", wrong), member("c", wrong)), [
    "knot-b: its server.encrypt cannot decrypt 9 stored secrets",
    "knot-c: its server.encrypt cannot decrypt 9 stored secrets",
  ]);
});

Deno.test("OIDC policies are compared only under the same cluster secret", () => {
  const policy = (secretId: string, digest: string) => ({ oidc: { secretId, digest } });
  const same = [member("a", policy("s", "1"), { self: true }), member("b", policy("s", "1"))];
  assert.deepEqual(detailsOf(...same, member("c", policy("retired", "2"))), []);
  assert.deepEqual(detailsOf(...same, member("c", policy("s", "2"))), [
    "knot-c: its server.oidc policy differs from that of knot-a, knot-b",
  ]);
});

Deno.test("a member of an earlier release is unknown, and no problem", () => {
  const members = [member("a", { totp: true }), member("b", { totp: true }), member("c"), memberStatus("d")];
  const problems = problemsOf(...members);
  assert.deepEqual(members.map((one) => settingsSummary(one, problems)), ["same", "same", "different", "unknown"]);
});

Deno.test("a URL is a problem if live members share it, or if it is loopback and a member is remote", () => {
  const at = (name: string, address: string, apiEndpoint: string, more = {}) => {
    const status = memberStatus(name, more);
    return { ...status, metadata: { ...status.metadata!, address, apiEndpoint } };
  };
  const codes = (...members: MemberStatus[]) => problemsOf(...members).map(({ server, code }) => `${server} ${code}`);
  const a = at("a", "a:3100", "https://knot.example");
  assert.deepEqual(codes(a, at("b", "b:3100", "https://knot.example")), [
    "knot-a duplicate_url",
    "knot-b duplicate_url",
  ]);
  assert.deepEqual(codes(a, at("b", "b:3100", "https://knot.example", { state: "dead" })), []);
  assert.deepEqual(codes(a, at("b", "wss://b/", "http://[::1]:3000")), ["knot-b loopback_url"]);
  assert.deepEqual(codes(at("a", "127.0.0.1:1", "http://localhost:1"), at("b", "[::1]:2", "http://localhost:2")), []);
  assert.deepEqual(codes(at("a", "a:3100", "http://127.0.0.1:3000")), []);
});
