import assert from "node:assert/strict";
import { parseDenials } from "./denials.ts";

function output(lines: string[], elem?: object[]): string {
  return ["10000", JSON.stringify({ nftables: [{ metainfo: {} }, { set: { elem } }] }), ...lines].join("\n");
}

Deno.test("denied names and addresses are summed up and sorted, the latest first", () => {
  const address = { elem: { val: { concat: ["10.0.0.1", 17, 123] }, expires: 3_595, counter: { packets: 4 } } };
  assert.deepEqual(parseDenials(output(["9000 dns 0 a.org", "9990 tcp 443 b.org", "9999 dns 0 A.org"], [address])), [
    { host: "a.org", protocol: "dns", count: 2 },
    { host: "10.0.0.1", protocol: "udp", port: 123, count: 4 },
    { host: "b.org", protocol: "tcp", port: 443, count: 1 },
  ]);
});

Deno.test("service lookups, reverse lookups and text that is no name are left out", () => {
  const hosts = ["_http._tcp.deb.org", "1.0.0.10.in-addr.arpa", "<b>.org", "a\x1b[2J.org", "a b", "a".repeat(254)];
  assert.deepEqual(parseDenials(output(hosts.map((host) => `1 dns 0 ${host}`))), []);
});

Deno.test("only the latest 100 destinations are listed", () => {
  const denials = parseDenials(output(Array.from({ length: 1_000 }, (_, index) => `1 dns 0 n${index}.org`)));
  assert.deepEqual([denials.length, denials[0].host], [100, "n999.org"]);
});
