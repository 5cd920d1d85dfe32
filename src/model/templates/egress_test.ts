import assert from "node:assert/strict";
import { effectiveEgress, egressCovers, type EgressEntry, type EgressPolicy, parseEgressEntry } from "./mod.ts";

const texts = (entries?: EgressEntry[]) =>
  entries?.map((entry) => "isPublicOnly" in entry ? `${entry.text} public` : entry.text);

Deno.test("egress entries are made canonical", () => {
  const cases = {
    " PyPI.org. ": "pypi.org",
    "*.example.com:22": "*.example.com:22",
    "10.1.2.3/32:5432": "10.1.2.3:5432",
    "0.0.0.0/0": "0.0.0.0/0",
    "200.1.0.0/16": "200.1.0.0/16",
    "Internet": "internet",
  };
  for (const [given, text] of Object.entries(cases)) assert.equal(Object(parseEgressEntry(given)).text, text);
});

Deno.test("an invalid egress entry is rejected with its remedy", () => {
  const cases: Array<[RegExp, string[]]> = [
    [/is a URL/, ["https://pypi.org/simple"]],
    [/IPv6/, ["::1", "fd00::/8", "[2001:db8::1]:443"]],
    [/one port/, ["a.org:0", "a.org:65536", "a.org:", "a.org:80-90", "a.org:022"]],
    [/not an IPv4/, ["1.2.3.4/33", "256.1.1.1", "1.2.3", "01.2.3.4", "1.2.3.4.5", "1.2.3.4./8", "1.2.3.4/08"]],
    [/write 10\.1\.0\.0\/16/, ["10.1.2.3/16"]],
    [/not a name/, ["", "*", "*.com", "localhost", "a.*.org", "a.org/x", "a.org\nb.org", "-a.org", "internet:22"]],
    [/combined/, ["open", "none"]],
    [/longer/, [`${"a.".repeat(60)}org`]],
  ];
  for (const [problem, entries] of cases) {
    for (const entry of entries) assert.match(Object(parseEgressEntry(entry)).problem ?? "accepted", problem, entry);
  }
});

Deno.test("the effective list holds only what both the template and the space allow", () => {
  const cases: Array<[EgressPolicy, EgressPolicy, string[] | undefined]> = [
    ["open", "open", undefined],
    ["open", ["b.org", "a.org"], ["a.org", "b.org"]],
    ["none", "open", []],
    [["internet"], "none", []],
    [["internet"], ["a.org:22", "10.0.0.0/8", "203.0.113.0/24"], ["203.0.113.0/24 public", "a.org:22"]],
    [["internet", "203.0.113.0/24"], ["203.0.113.7"], ["203.0.113.7"]],
    [["*.a.org"], ["a.org", "x.a.org:443", "y.a.org:22", "*.z.a.org", "xa.org"], ["*.z.a.org", "x.a.org:443"]],
    [["10.1.0.0/16:5432"], ["10.0.0.0/8", "10.1.2.3:22"], ["10.1.0.0/16:5432"]],
    [["0.0.0.0/0"], ["a.org"], []],
    [["a.org", "from a later release"], "open", ["a.org"]],
  ];
  for (const [template, space, expected] of cases) {
    assert.deepEqual(texts(effectiveEgress(template, space)), expected);
    assert.deepEqual(texts(effectiveEgress(space, template)), expected);
  }
});

Deno.test("internet covers names and public ranges, but no private address", () => {
  const covered = (entry: string) => egressCovers(["internet"], parseEgressEntry(entry) as EgressEntry);
  assert.deepEqual(["a.org:22", "203.0.113.7", "internet"].map(covered), [true, true, true]);
  assert.deepEqual(["10.1.2.3", "0.0.0.0/0", "100.64.0.1:22"].map(covered), [false, false, false]);
});
