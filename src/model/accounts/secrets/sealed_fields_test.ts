import assert from "node:assert/strict";
import { globSync } from "node:fs";
import { SEALED_FIELDS } from "./sealed_fields.ts";

const SOURCE = `${import.meta.dirname}/../../..`;

/** For each call that encrypts, in order, the entries of `SEALED_FIELDS` that store its result. */
const CALLS: Record<string, string[][]> = {
  "model/accounts/credentials/service_password.ts": [["service passwords"]],
  "model/accounts/secrets/cluster_key.ts": [["cluster key"]],
  "model/accounts/secrets/new_cluster_secrets.ts": [["cluster key"]],
  "model/accounts/secrets/resealer.ts": [["protected variables", "local variables"]],
  "model/accounts/sign_in/second_factor.ts": [["TOTP secrets"]],
  "model/resources/git_credentials.ts": [["Git credentials"]],
  "model/resources/git_keys.ts": [["Git keys"]],
  "model/resources/personal_secrets.ts": [["personal secrets"]],
  "model/resources/kinds/user_rules.ts": [["service passwords", "Git keys"]],
  "model/resources/kinds/variable.ts": [["protected variables", "local variables"]],
  "model/sso/single_sign_on.ts": [[]], // A cookie, under another key.
  "ops/backup/create.ts": [[]], // The header of a backup.
  "ops/backup/upstream/accounts.ts": [["TOTP secrets"], ["service passwords"], ["Git keys"]],
  "ops/backup/upstream/templates.ts": [["protected variables", "local variables"]],
  "runtime/snapshots/store/server.ts": [["snapshot passwords"]],
};

/** The sealers themselves, and the encryption of cluster traffic. */
const EXEMPT = /_test\.tsx?$|^cluster\/|^model\/accounts\/secrets\/(cluster_)?sealer\.ts$/;

Deno.test("every value that the source encrypts is stored in a field of SEALED_FIELDS", () => {
  const found = globSync("**/*.{ts,tsx}", { cwd: SOURCE }).map((path) => path.replaceAll("\\", "/"))
    .filter((path) => !EXEMPT.test(path)).flatMap((path) => {
      const code = Deno.readTextFileSync(`${SOURCE}/${path}`).replace(/\/\*[^]*?\*\//g, "");
      const calls = code.match(/\bseal\(/g)?.length;
      return calls ? [[path, calls]] : [];
    });
  assert.deepEqual(
    Object.fromEntries(found),
    Object.fromEntries(Object.entries(CALLS).map(([path, calls]) => [path, calls.length])),
    "A call to seal() was added or removed. List its field in SEALED_FIELDS, and then the call in this test",
  );
  assert.deepEqual(new Set(Object.values(CALLS).flat(2)), new Set(SEALED_FIELDS.map(({ label }) => label)));
});
