import assert from "node:assert/strict";
import { type Admin, AdminError } from "../../ops/admin/mod.ts";
import type { AdminConnector } from "../admin/connection.ts";
import { runIn } from "../run_fixture.ts";

/** Creates a connector with a stub admin. */
function connector(admin: Partial<Admin>): { admins: AdminConnector } {
  const previewRemoval = () => Promise.reject(new AdminError("This server does not support the operation"));
  const connection = { admin: { previewRemoval, ...admin } as Admin, [Symbol.asyncDispose]: () => Promise.resolve() };
  return { admins: { connect: () => Promise.resolve(connection) } as unknown as AdminConnector };
}

async function leave(reached: number, others: number): Promise<string> {
  const { admins } = connector({
    leaveCluster: () => Promise.resolve({ kind: "leaving", nodeId: "n1", reached, others }),
  });
  const { code, stdout } = await runIn({ admin: admins }, "cluster", "leave");
  assert.equal(code, 0);
  return stdout;
}

Deno.test("knot cluster leave reports how many servers were notified, and a remedy if none were", async () => {
  assert.match(await leave(2, 2), /stopping; notified 2 peers$/m);
  assert.match(await leave(1, 3), /notified 1 peer, which will inform the remaining 2/);
  assert.match(await leave(0, 2), /no peer was reachable: run knot cluster forget n1/);
  assert.match(await leave(0, 0), /it was the only member/);
});

Deno.test("knot cluster forget reports which member an ambiguous name selected", async () => {
  const forgotten = { kind: "forgotten", nodeId: "n1", address: "a:3100", spared: 1 } as const;
  const { admins } = connector({ forgetMember: () => Promise.resolve(forgotten) });
  const { stdout } = await runIn({ admin: admins }, "cluster", "forget", "gb");
  assert.equal(stdout, "Forgot a:3100, id n1; kept one live server with the same name\n");
});

/** Removes a server with one space. `answer` is what a user types on a terminal; a script has none. */
async function removeHost(args: string[], answer?: string) {
  const space = { space_id: "s", name: "shop", username: "ana", state: "running", last_snapshot_at: null };
  const value = {
    node_id: "n1",
    hostname: "knot1",
    zone: "au",
    is_reachable: args[0] === "leave",
    is_cordoned: false,
    full_disk: "",
    snapshot_repositories: 2,
    spaces: [{ ...space, is_on_scheduler: false, is_recovered: false }],
  };
  let isRemoved = false;
  const removal = <T>(outcome: T) => () => {
    isRemoved = true;
    return Promise.resolve(outcome);
  };
  const { admins } = connector({
    previewRemoval: () => Promise.resolve({ kind: "ok", value }),
    leaveCluster: removal({ kind: "leaving", nodeId: "n1", reached: 1, others: 1 } as const),
    forgetMember: removal({ kind: "forgotten", nodeId: "n1", address: "", spared: 0 } as const),
  });
  const io = { stdinIsTerminal: answer !== undefined, readLine: () => Promise.resolve(answer) };
  const { code, stderr } = await runIn({ admin: admins, io }, "cluster", ...args);
  return { code, stderr, isRemoved };
}

Deno.test("knot cluster leave and forget list a server's spaces, and prompt for confirmation only on a terminal", async () => {
  for (
    const [args, remedy] of [[["leave"], "cluster drain knot1"], [
      ["forget", "knot1"],
      "recover --server knot1",
    ]] as const
  ) {
    const script = await removeHost([...args]);
    assert.deepEqual([script.code, script.isRemoved, script.stderr.includes(remedy)], [0, true, true]);
    assert.match(script.stderr, /knot1 hosts 1 space:.*shop +ana +running +no snapshot.*2 snapshot repositories/s);
    const outcomes = [
      await removeHost([...args], ""),
      await removeHost([...args], "y"),
      await removeHost([...args, "--yes"], ""),
    ];
    assert.deepEqual(outcomes.map(({ code, isRemoved }) => [code, isRemoved]), [[1, false], [0, true], [0, true]]);
  }
});
