import assert from "node:assert/strict";
import { seededRandom } from "../../src/base/mod.ts";
import { MemoryNetwork } from "../fakes/memory_network/network.ts";
import { VirtualClock } from "./virtual_clock.ts";
import { HEALTHY_LINK, type LinkCondition, NetworkConditions } from "./network_conditions.ts";

const [A, B] = ["10.0.0.1:1", "10.0.0.2:1"];

/** Creates two servers, and a function that counts how many of `sent` packets arrive within a second. */
function pair(baseline: LinkCondition = HEALTHY_LINK) {
  const clock = new VirtualClock();
  const random = seededRandom(1);
  const network = new MemoryNetwork({ clock, random });
  const conditions = new NetworkConditions({ network, clock, random, baseline });
  conditions.setAddress(0, A);
  conditions.setAddress(1, B);
  const arrivals = (sent: number) => {
    let arrived = 0;
    for (let i = 0; i < sent; i++) {
      arrived += network.reaches(A, B) ? network.delivery(A, B, "packet", 100).delaysMs.length : 0;
    }
    return arrived;
  };
  return { clock, network, conditions, arrivals };
}

Deno.test("NetworkConditions drops and duplicates packets at the configured rates", () => {
  const lossy = pair({ ...HEALTHY_LINK, loss: 0.3 }).arrivals(1_000);
  assert(lossy > 650 && lossy < 750, `${lossy}`);
  const doubled = pair({ ...HEALTHY_LINK, duplicates: 0.2 }).arrivals(1_000);
  assert(doubled > 1_150 && doubled < 1_250, `${doubled}`);
});

Deno.test("NetworkConditions.restore() reopens a direction only when all its cuts are undone", () => {
  const { conditions, arrivals } = pair();
  conditions.cut(0, 1);
  conditions.cut(0, 1);
  conditions.restore(0, 1);
  assert.equal(arrivals(1), 0);
  conditions.restore(0, 1);
  assert.equal(arrivals(1), 1);
});

Deno.test("NetworkConditions.cut() follows a server to its new address", () => {
  const { conditions, network } = pair();
  conditions.cut(0, 1);
  conditions.setAddress(1, "10.1.0.2:1");
  assert(!network.reaches(A, "10.1.0.2:1"));
  assert(network.reaches("10.1.0.2:1", A));
});

Deno.test("NetworkConditions.congest() delays packets until it ends", () => {
  const { conditions, network } = pair();
  conditions.congest(0, 1, 500);
  assert.deepEqual(network.delivery(A, B, "packet", 1).delaysMs, [510]);
  assert.deepEqual(network.delivery(B, A, "packet", 1).delaysMs, [10]);
});

Deno.test("NetworkConditions.perfectSinceMs() returns the end of the last fault in either direction", async () => {
  const { conditions, clock } = pair();
  assert.equal(conditions.perfectSinceMs(0, 1), -Infinity);
  conditions.set(1, 0, { ...HEALTHY_LINK, loss: 0.1 });
  assert.equal(conditions.perfectSinceMs(0, 1), Infinity);
  await clock.run(1_000);
  conditions.set(1, 0, undefined);
  assert.equal(conditions.perfectSinceMs(0, 1), 1_000);
});
