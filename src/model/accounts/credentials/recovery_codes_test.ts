import assert from "node:assert/strict";
import { recoveryCodes, useOfCode } from "./recovery_codes.ts";

const UNUSED = { fields: {}, sets: {} };

Deno.test("recovery codes are distinct and derived from the secret", () => {
  const codes = [...recoveryCodes("SECRET", UNUSED).values()];
  assert.deepEqual(codes, [...recoveryCodes("SECRET", UNUSED).values()]);
  assert.equal(new Set([...codes, ...recoveryCodes("ANOTHER", UNUSED).values()]).size, 16);
  for (const code of codes) assert.match(code, /^\d{4} \d{4} \d{4}$/);
});

Deno.test("a used recovery code stays invalid until the secret changes", () => {
  const codes = recoveryCodes("SECRET", UNUSED);
  const code = [...codes.values()][3];
  const { field, use } = useOfCode(codes, code)!;
  const fields = { [field]: use };
  const left = recoveryCodes("SECRET", { fields, sets: {} });
  assert.deepEqual([left.size, useOfCode(left, code)], [7, undefined]);
  assert.equal(recoveryCodes("ANOTHER", { fields, sets: {} }).size, 8);
});

Deno.test("recovery codes tolerate formatting differences, and other input is rejected", () => {
  const codes = recoveryCodes("SECRET", UNUSED);
  const [code] = codes.values();
  for (const typed of [code, code.replaceAll(" ", ""), code.replaceAll(" ", "-"), ` ${code} `]) {
    assert.ok(useOfCode(codes, typed), typed);
  }
  for (const typed of ["", " ", "-", code.slice(1), "0".repeat(1_000)]) {
    assert.equal(useOfCode(codes, typed), undefined, typed);
  }
});
