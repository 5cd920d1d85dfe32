import assert from "node:assert/strict";
import { TestEnv } from "../../../tests/fakes/test_env.ts";
import type { MembershipEffect } from "./env.ts";
import type { NodeMetadata } from "./member.ts";
import { MemberTable } from "./member_table.ts";
import type { MembershipMessage } from "./message.ts";
import { PeerViews } from "./peer_views.ts";

type ViewsMessage = Extract<MembershipMessage, { kind: "views" | "views_req" }>;

/** Creates one `PeerViews` per server. `cut` lists the links that drop messages, such as "ac". */
function createCluster(names: string, cut: readonly string[]) {
  const sent: Array<readonly [from: string, to: string, message: ViewsMessage]> = [];
  const reported: string[] = [];
  const isCut = (a: string, b: string) => cut.some((link) => link.includes(a) && link.includes(b));
  const members = new MemberTable();
  for (const id of names) {
    members.apply({ id, incarnation: 0, state: "alive", metadata: { address: id } as NodeMetadata }, 0);
  }
  const servers = new Map([...names].map((self) => {
    const env = new TestEnv<MembershipEffect>((kind, id) => peerViews.timer(kind, id));
    const peerViews: PeerViews = new PeerViews(
      self,
      env,
      members,
      () =>
        [...names].filter((id) => id !== self).map((id) => ({
          id,
          state: "alive",
          path: isCut(self, id) ? "relayed" : "packets",
        })),
    );
    return [self, { env, peerViews }];
  }));
  const deliver = (to: string, from: string, message: ViewsMessage) =>
    servers.get(to)!.peerViews.receive(from, message, { id: from, address: "" });
  /** Requests views from `id` and records the responders. */
  const requestViews = (id: string) => servers.get(id)!.peerViews.requestAll((from) => reported.push(from));
  let nowMs = 0;
  const run = (untilMs: number) => {
    for (; nowMs <= untilMs; nowMs++) {
      for (const { env } of servers.values()) env.advance(nowMs);
      for (let isQuiet = false; !isQuiet;) {
        isQuiet = true;
        for (const [from, { env }] of servers) {
          for (const effect of env.effects.splice(0)) {
            if (effect.kind !== "send") continue;
            isQuiet = false;
            const [to, message] = [effect.to.id!, effect.message as ViewsMessage];
            sent.push([from, to, message]);
            if (!isCut(from, to)) deliver(to, from, message);
          }
        }
      }
    }
  };
  return { requestViews, deliver, run, reported, sent };
}

Deno.test("PeerViews.requestAll() reports each reachable member once, without delay", () => {
  const { requestViews, run, reported, sent } = createCluster("abc", []);
  requestViews("a");
  run(0);
  assert.deepEqual(reported, ["b", "c"]);
  run(5_000);
  assert.equal(reported.length, 2);
  assert.equal(sent.length, 4, "no member was queried twice");
});

Deno.test("PeerViews.requestAll() relays the request to a member without a direct path", () => {
  const { requestViews, run, reported } = createCluster("abcd", ["ac"]);
  requestViews("a");
  run(299);
  assert.deepEqual(reported, ["b", "d"]);
  run(5_000);
  assert.deepEqual(reported, ["b", "d", "c"]);
});

Deno.test("PeerViews never relays a request in a loop", () => {
  const { requestViews, deliver, run, reported, sent } = createCluster("abc", ["ac", "bc"]);
  requestViews("a");
  run(5_000);
  assert.deepEqual(reported, ["b"]);
  assert.equal(sent.length, 3, "a queries b and c, and b reports no path to c");
  deliver("b", "a", { kind: "views_req", request: 9, target: "c" });
  run(10_000);
  const [from, to, request] = sent[3];
  const target = "target" in request ? request.target : undefined;
  assert.deepEqual([from, to, target, sent.length], ["b", "c", undefined, 4], "c cannot relay the request again");
});

Deno.test("PeerViews ignores unsolicited responses", () => {
  const { requestViews, deliver, run, reported } = createCluster("abc", ["ac"]);
  deliver("a", "b", { kind: "views", request: 1, views: [] });
  requestViews("a");
  deliver("a", "b", { kind: "views", request: 1, of: "nobody", views: [] });
  deliver("a", "b", { kind: "views", request: 99, views: [] });
  assert.deepEqual(reported, []);
  deliver("b", "a", { kind: "views_req", request: 5, target: "nobody" });
  deliver("b", "a", { kind: "views_req", request: 1, target: "c" });
  deliver("b", "a", { kind: "views", request: 1, views: [] }); // Another server responds at c's address.
  run(0);
  assert.deepEqual(reported, ["b", "c"], "c's own response is still accepted");
});
