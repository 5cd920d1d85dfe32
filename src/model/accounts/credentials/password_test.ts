import assert from "node:assert/strict";
import { systemEntropy } from "../../../base/mod.ts";
import { PasswordHasher } from "./password.ts";
import { recordTiming } from "../../../../tests/support/timings.ts";

Deno.test("a password is stored as a PHC string with OWASP's parameters, and verified from it", async () => {
  const hasher = new PasswordHasher(systemEntropy);
  const stored = await hasher.hash("correct horse");
  assert.match(stored, /^\$scrypt\$ln=15,r=8,p=3\$[A-Za-z0-9+/]{22}\$[A-Za-z0-9+/]{43}$/);
  assert.equal(await hasher.verify("correct horse", stored), true);
  assert.equal(await hasher.verify("correct horsf", stored), false);
  assert.notEqual(await hasher.hash("correct horse"), stored, "each has a salt of its own");
});

Deno.test("Unicode-equivalent passwords match", async () => {
  const hasher = new PasswordHasher(systemEntropy);
  const stored = await hasher.hash("cafe\u0301 au lait");
  assert.equal(await hasher.verify("caf\u00e9 au lait", stored), true);
});

const UNUSABLE_HASHES = [
  undefined,
  "",
  "plain",
  "$scrypt$ln=31,r=8,p=3$AAAA$" + "A".repeat(43),
  "$scrypt$ln=0,r=0,p=0$AA$" + "A".repeat(43),
];

Deno.test("verify() derives one key at the same cost for known users, unknown users and unusable hashes", async () => {
  const derivations: unknown[] = [];
  // An all-zero key also equals the placeholder that stands in for a missing hash.
  const hasher = new PasswordHasher(systemEntropy, (_password, salt, cost) => {
    derivations.push({ saltBytes: salt.length, ...cost });
    return Promise.resolve(new Uint8Array(32));
  });
  const known = await hasher.hash("correct horse");
  for (const stored of [known, ...UNUSABLE_HASHES]) {
    derivations.length = 0;
    assert.equal(await hasher.verify("correct horse", stored), stored === known);
    assert.deepEqual(derivations, [{ saltBytes: 16, logN: 15, r: 8, p: 3 }], String(stored));
  }
});

Deno.test("verify() rejects a password if the hash is missing, malformed or unsafe", async () => {
  const hasher = new PasswordHasher(systemEntropy);
  const elapsed = async (stored: string | undefined) => {
    const start = performance.now();
    assert.equal(await hasher.verify("any password", stored), false);
    return performance.now() - start;
  };
  const known = await elapsed(await hasher.hash("correct horse"));
  for (const stored of UNUSABLE_HASHES) {
    recordTiming("password check, known over unknown user (ratio)", known / await elapsed(stored));
  }
});

Deno.test("hashing has limited concurrency and a bounded queue, and rejects overflow immediately", async () => {
  const hasher = new PasswordHasher(systemEntropy);
  const cheap = "$scrypt$ln=1,r=1,p=1$AAAA$" + "A".repeat(43);
  const results = await Promise.all(Array.from({ length: 60 }, () => hasher.verify("x", cheap)));
  assert.equal(results.filter((result) => result === "busy").length, 60 - 34);
  assert.equal(await hasher.verify("x", cheap), false, "the queue has drained");
});

Deno.test("a full queue of unknown clients does not delay known ones", async () => {
  const unblocked = Promise.withResolvers<void>();
  const hasher = new PasswordHasher(systemEntropy, async (password) => {
    if (password === "guess") await unblocked.promise;
    return new Uint8Array(32);
  });
  const unknownClients = Array.from({ length: 50 }, () => hasher.verify("guess", undefined, { isUnknownClient: true }));
  const known = Array.from({ length: 10 }, () => hasher.verify("x", undefined));
  assert.deepEqual(await Promise.all(known), Array(10).fill(false));
  unblocked.resolve();
  const responses = await Promise.all(unknownClients);
  assert.equal(responses.filter((response) => response === "busy").length, 50 - 17);
});
