import assert from "node:assert/strict";
import { effectiveEgress } from "../../../../model/templates/mod.ts";
import { compileRules } from "./rules.ts";

const compile = (template: string[], space: string[] | "open" = "open") =>
  compileRules(effectiveEgress(template, space)!, ["203.0.113.0/24"]);

/** Returns the rules of the forward chain that depend on the list. */
function forwarding(nftables: string): string[] {
  return /ip saddr != \S+ drop([^}]*)/.exec(nftables)![1].split("\n").map((line) => line.trim()).filter(Boolean);
}

Deno.test("dnsmasq gets a server for each listed name, and none by default", () => {
  const lines = compile(["pypi.org", "*.example.com", "git.example.com:22"]).dnsmasq.split("\n");
  const sets = (...ports: number[]) => ports.map((port) => `4#inet#egress#port${port}`).join();
  assert.deepEqual(lines.slice(lines.indexOf("no-resolv")), [
    "no-resolv",
    "address=/#/",
    "log-queries",
    "server=/*.example.com/UPSTREAM",
    `nftset=/example.com/${sets(80, 443)}`,
    "server=/git.example.com/UPSTREAM",
    `nftset=/git.example.com/${sets(80, 443, 22)}`,
    "server=/pypi.org/UPSTREAM",
    "address=/*.pypi.org/",
    `nftset=/pypi.org/${sets(80, 443)}`,
  ]);
});

Deno.test("only a range is accepted before private addresses are denied", () => {
  const { nftables } = compile(["10.1.2.3:5432", "github.com:22", "pypi.org"]);
  assert.deepEqual(forwarding(nftables), [
    "ip daddr 10.1.2.3/32 tcp dport 5432 accept",
    "ip daddr @private goto deny",
    "ip daddr @port22 tcp dport 22 accept",
    "goto deny",
  ]);
  assert.match(nftables, /set private .*100\.64\.0\.0\/10.*169\.254\.0\.0\/16.*203\.0\.113\.0\/24/);
});

Deno.test("an owner's range within a template's internet opens no private address", () => {
  assert.deepEqual(forwarding(compile(["internet"], ["0.0.0.0/0"]).nftables), [
    "ip daddr @private goto deny",
    "ip daddr 0.0.0.0/0 accept",
    "goto deny",
  ]);
});

Deno.test("internet resolves every name, and makes listed names redundant", () => {
  const rules = compile(["internet", "pypi.org"]);
  assert.deepEqual(rules, compile(["internet"]));
  assert.doesNotMatch(rules.dnsmasq, /no-resolv|address=/);
  assert.deepEqual(forwarding(rules.nftables), ["ip daddr @private goto deny", "accept"]);
});

Deno.test("HAProxy checks a name only on its listed ports, and a wildcard only at a dot", () => {
  const [, tls, http] = compile(["*.example.com:443", "pypi.org:80", "github.com:22"]).haproxy.split("listen ");
  assert.deepEqual([tls, http].map((section) => section.match(/-m .*/g)), [["-m end .example.com"], [
    "-m str pypi.org",
  ]]);
});

Deno.test("an entry is parsed again, so that its fields cannot inject configuration", () => {
  for (const text of ["1.2.3.4/33", "a.org\nserver=1.1.1.1", "a.org:0"]) {
    assert.throws(() => compileRules([{ kind: "name", text, name: text }], []), /The egress entry "/);
  }
  assert.deepEqual(compileRules([{ kind: "name", text: "a.org", name: "#" }], ["203.0.113.0/24"]), compile(["a.org"]));
});
