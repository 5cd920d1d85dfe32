import assert from "node:assert/strict";
import { faultyStore } from "../../../../tests/fakes/faulty_store.ts";
import { memoryStore } from "../../../../tests/fakes/memory_store.ts";
import { silentLog } from "../../../../tests/fakes/silent_log.ts";
import { VirtualClock } from "../../../../tests/fakes/virtual_clock.ts";
import { systemEntropy as entropy } from "../../../base/mod.ts";
import { ExactReader, sendJson, streamPair } from "../../../channels/mod.ts";
import { deriveKeys, greetIssuer, INVITATION_RESPONSE_BYTES, ServerKeys } from "../../wire/mod.ts";
import { EncryptedStream } from "../encrypted_stream.ts";
import { Invitations, INVITATIONS_MAX } from "./invitations.ts";
import { Issuer } from "./issuer.ts";
import { JoinResponse, readMessage } from "./messages.ts";
import { decodeToken, encodeToken, tokenKey } from "./token.ts";

const HOUR = { lifetimeMs: 3_600_000, clusterId: "cluster", addresses: ["knot1.example.com:3100"] };
const newKeys = () => new ServerKeys({ secretKey: entropy(32), cluster: deriveKeys("key") });
const machine = () => ({ publicKey: entropy(32), hostname: "knot2", address: "knot2.example.com:3100" });

async function fixture() {
  const faults = { commitsToFail: 0 }, store = faultyStore(memoryStore(), faults);
  const deps = { store, keys: newKeys(), clock: new VirtualClock(), entropy, log: silentLog() };
  const invitations = await Invitations.open(deps), { id, token } = (await invitations.create(HOUR))!;
  const issuer = new Issuer({
    ...deps,
    invitations,
    settingsFor: () => ({ "server.cluster.key": "key" }),
    isAddressTaken: () => false,
    dialBack: () => Promise.resolve(undefined),
    audit() {},
  });
  /** Presents a token in memory, and returns the kind of the response, or "nothing". */
  async function present(text: string, key = tokenKey(text)): Promise<string> {
    const [ours, raw] = streamPair(), reader = new ExactReader(ours);
    const served = issuer.serve({ raw, remote: "joiner", authenticated() {} });
    const greeting = greetIssuer({ id, key, issuerKey: deps.keys.own.publicKey }, { keys: newKeys(), entropy });
    await ours.write(greeting.hello);
    const noise = greeting.read(await reader.read(INVITATION_RESPONSE_BYTES));
    let kind = "nothing";
    if (noise !== undefined) {
      const stream = new EncryptedStream(ours, reader, noise, deps.clock);
      await sendJson(stream, { token: text, hostname: "knot2", address: "" });
      kind = await readMessage(stream, JoinResponse).then(({ kind }) => kind, () => "nothing");
    }
    ours.reset();
    await served;
    return kind;
  }
  return { ...deps, deps, faults, invitations, id, token, present };
}

Deno.test("of concurrent redemptions one wins, and only that machine can repeat it, also after a restart", async () => {
  const { deps, invitations, id, clock } = await fixture(), [first, second] = [machine(), machine()];
  assert.deepEqual(await Promise.all([first, second].map((one) => invitations.redeem(id, one))), ["redeemed", "used"]);
  const restarted = await Invitations.open(deps);
  assert.equal(await restarted.redeem(id, second), "used");
  assert.equal(await restarted.redeem(id, first), "redeemed");
  clock.advance(HOUR.lifetimeMs);
  assert.equal(await restarted.redeem(id, first), "expired");
});

Deno.test("a revocation or a rotated cluster key also stops the machine that used the invitation", async () => {
  const { invitations, id, keys } = await fixture(), joiner = machine(), open = (await invitations.create(HOUR))!;
  await invitations.redeem(id, joiner);
  keys.cluster = deriveKeys("rotated");
  assert.deepEqual([await invitations.redeem(id, joiner), await invitations.redeem(open.id, joiner)], [
    "voided",
    "voided",
  ]);
  assert.equal((await invitations.revoke(id))?.state, "used");
  assert.equal(await invitations.redeem(id, joiner), "revoked");
});

Deno.test("an issuer that cannot store the redemption sends no settings, and the token stays valid", async () => {
  const { faults, present, token } = await fixture();
  faults.commitsToFail = 1;
  assert.equal(await present(token), "rejected");
  assert.equal(await present(token), "admitted");
});

Deno.test("neither an altered token nor the stored hash redeems an invitation", async () => {
  const { invitations, id, present, token } = await fixture(), { text: _, ...contents } = decodeToken(token)!;
  for (const change of [{ secret: "guess" }, { clusterId: "another" }, { addresses: ["elsewhere:1"] }]) {
    assert.equal(await present(encodeToken({ ...contents, ...change }).text), "nothing");
  }
  assert.equal(await present("unknown", invitations.keyOf(id)), "nothing");
  assert.equal(invitations.list()[0].state, "open");
});

Deno.test("a token survives line breaks, and any changed character is detected", async () => {
  const { token } = await fixture();
  assert.equal(decodeToken(` ${token.replace(/.{80}/g, "$&\r\n")}\n`)?.text, token);
  for (let at = 0; at < token.length; at++) {
    assert.equal(decodeToken(token.slice(0, at) + (token[at] === "a" ? "b" : "a") + token.slice(at + 1)), undefined);
  }
});

Deno.test("at the limit, a new invitation displaces a closed one but never an open one", async () => {
  const { invitations, id } = await fixture();
  while (invitations.list().length < INVITATIONS_MAX) await invitations.create(HOUR);
  assert.equal(await invitations.create(HOUR), undefined);
  await invitations.revoke(id);
  assert.equal((await invitations.create(HOUR))?.state, "open");
  assert.equal(invitations.keyOf(id), undefined);
});
