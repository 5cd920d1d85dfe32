import assert from "node:assert/strict";
import { globSync } from "node:fs";
import { until } from "../support/mod.ts";
import { takeSnapshot } from "../support/engines/snapshots.ts";
import { DEADLINE_MS, Workstation } from "../support/engines/ssh_client.ts";
import { manifest, requestMove, shell, SPACE_PATH } from "./move/space.ts";
import { REWRITE_LARGE_FILE, startOperationsFixture } from "./operations/fixture.ts";

Deno.test("every kind of operation can be followed from another server, be cancelled, and lose its host", async (t) => {
  await using fixture = await startOperationsFixture();
  const { api, cluster, gate, cli, send, crash, operationOf, untilPhase, contents, untilClean, oldBinary } = fixture;
  const { snapshot_id, saved, assertFiles } = fixture;
  const restore = (input = {}) => send("POST", `${SPACE_PATH}/restore`, { snapshot_id, ...input });
  const cancel = async (space: string, kind: string) => {
    const { id, can_cancel } = await untilPhase(space, kind, "running");
    assert.ok(can_cancel);
    await send("DELETE", `/api/spaces/${space}/operations/${id}`);
    await untilPhase(space, kind, "cancelled");
    gate.release();
  };
  await using machine = await Workstation.create(api);
  await api.request("PUT", `/api/templates/${(await api.get(SPACE_PATH)).template_id}`, { with_ssh: true });
  await machine.run("knot ssh-config update --key .ssh/id_ed25519.pub");
  let files = saved, volumes: string[] = [];
  const step = (title: string, body: () => Promise<void>) =>
    t.step(title, async () => {
      volumes = (await contents()).volumes;
      await body();
    }).then((isPassed) => isPassed || assert.fail(`Later steps depend on: ${title}`));

  await step("a snapshot is cancelled, and continues after a crash", async () => {
    const count = async () => (await api.get(`${SPACE_PATH}/snapshots`)).snapshots.length, before = await count();
    const request = () => send("POST", `${SPACE_PATH}/snapshot`);
    await shell(api, REWRITE_LARGE_FILE);
    files = await manifest(api);
    await gate.stall(request);
    await cancel("shop", "snapshot");
    await untilClean(volumes);
    await until(
      "The upload is gone",
      DEADLINE_MS,
      () => globSync(`${fixture.directory}/snapshots/inbox/*`).length === 0,
    );
    assert.deepEqual([await count(), (await api.get(SPACE_PATH)).snapshot_warning], [before, ""]);

    await gate.stall(request);
    await crash(0);
    await untilPhase("shop", "snapshot", "done");
    await untilClean(volumes);
    assert.equal(await count(), before + 1);
  });

  await step("a whole restore rejects changes, is cancelled, and fails after a crash", async () => {
    const command = api.request("POST", `${SPACE_PATH}/run-command`, {
      command: "touch /tmp/begun; sleep 600",
      timeout: 600,
    });
    await until("The command runs", DEADLINE_MS, () => shell(api, "ls /tmp/begun"));
    await using ssh = machine.start("ssh knot.shop 'echo begun; sleep 600'");
    await ssh.waitForOutput(/begun/);
    await gate.stall(restore);
    assert.match(JSON.stringify((await command).body), /is being restored/);
    assert.match((await ssh.finished).stderr, /is being restored/);
    const follower = cli("spaces wait shop");
    const copied = await cli(`spaces cp ${import.meta.filename} shop:/work/`, { binary: oldBinary });
    assert.deepEqual([copied.code, /is being restored/.test(copied.stderr)], [1, true], copied.stderr);
    assert.equal((await cli("spaces cancel shop")).stdout, "The restore was cancelled\n");
    gate.release();
    const { code, stderr } = await follower;
    assert.deepEqual([code, /The restore was cancelled/.test(stderr)], [1, true], stderr);
    assert.deepEqual(await contents(), { workers: [], volumes });
    await assertFiles(files, "au");

    await gate.stall(restore);
    await crash(0);
    assert.match((await untilPhase("shop", "restore", "failed")).reason, /host failed or restarted/);
    assert.deepEqual(await contents(), { workers: [], volumes });
    await assertFiles(files, "au");
  });

  await step("the restore of a path is cancelled until it overwrites, and can be undone after a crash", async () => {
    const restorePath = () => restore({ path: "/work/random" });
    await gate.stall(restorePath);
    const { stdout, stderr } = await machine.attempt("scp .ssh/config knot.shop:/work/; ssh knot.shop ls /work/config");
    assert.match(stdout + stderr, /is being restored.*No such file/s);
    await cancel("shop", "restore");
    await assertFiles(files, "au");

    const checksum = await shell(api, "md5sum /work/random");
    const { restore_id } = await gate.stall(restorePath, { skip: 1 }); // The first download only checks the files.
    await until(
      "The commit point is known",
      DEADLINE_MS,
      async () => !(await operationOf("shop", "restore")).can_cancel,
    );
    const { body } = await api.request("DELETE", `${SPACE_PATH}/operations/${restore_id}`);
    assert.match(`${body.code}: ${body.error}`, /^not_cancellable: .* has passed the point/);
    await crash(0);
    assert.match((await untilPhase("shop", "restore", "failed")).reason, /may have been overwritten.*undo/);
    await untilClean(volumes);
    const undone = await cli("spaces restore shop --undo", { binary: oldBinary });
    assert.match(undone.stdout, /Undid the restore/, undone.stderr);
    assert.equal(await shell(api, "md5sum /work/random"), checksum);
    files = await manifest(api);
  });

  await step("a fork is cancelled, and continues after a crash", async () => {
    await gate.stall(() => send("POST", `${SPACE_PATH}/fork`, { name: "copy", snapshot_id }));
    await cancel("copy", "fork");
    assert.deepEqual(await contents(), { workers: [], volumes });
    assert.match((await api.request("POST", "/api/spaces/copy/start")).body.error, /no files yet.*cancelled/);

    await gate.stall(() => send("POST", "/api/spaces/copy/restore", { snapshot_id }));
    await crash(0);
    await untilPhase("copy", "fork", "done");
    await takeSnapshot(api, "copy"); // Follows the automatic one, which the gate would stall in the next step.
    await untilClean(volumes, { added: 1 });
    await send("DELETE", "/api/spaces/copy");
  });

  await step("a move fails after a crash", async () => {
    await gate.stall(() => requestMove(api, "gb"));
    await until(
      "The move reports its progress",
      DEADLINE_MS,
      async () => (await operationOf("shop", "move")).step === "copying",
    );
    await crash(0);
    assert.match((await untilPhase("shop", "move", "failed")).reason, /interrupted/);
    await untilClean(volumes);
    await assertFiles(files, "au");
  });

  await step("a drain is cancelled, and continues after a crash", async () => {
    const path = "/api/servers/knot1/drain";
    const untilEnded = () =>
      until("The drain ends", DEADLINE_MS, async () => {
        const report = await api.get(path);
        return report.phase !== "running" && report;
      });
    await gate.stall(() => send("POST", path));
    assert.equal((await send("DELETE", path)).is_cancelling, true);
    assert.deepEqual([(await untilEnded()).phase, (await operationOf("shop", "move")).phase], [
      "cancelled",
      "cancelled",
    ]);
    gate.release();
    await untilClean(volumes);
    await assertFiles(files, "au");

    const { id } = await gate.stall(() => send("POST", path));
    await crash(0);
    const report = await untilEnded();
    assert.deepEqual([report.id, report.phase, report.moved, report.left], [id, "done", 1, 0], JSON.stringify(report));
    await assertFiles(files, "gb");
    await untilClean(volumes, { added: 2 }); // The copy, and the target's own volume for everybody.
    await send("POST", "/api/servers/knot1/uncordon");
  });

  await step("a recovery is cancelled, and continues after a crash", async () => {
    await takeSnapshot(api, "shop");
    await cluster.servers[1].kill();
    await until("The host is lost", DEADLINE_MS, async () => (await api.get(SPACE_PATH)).host_state === "unreachable");
    await gate.stall(() => send("POST", `${SPACE_PATH}/recover`, { zone: "au", snapshot_id }));
    await cancel("shop", "recovery");
    assert.deepEqual(await contents(), { workers: [], volumes });

    await gate.stall(restore);
    await crash(0);
    await untilPhase("shop", "recovery", "done");
    await until("The space starts", DEADLINE_MS, async () => {
      const { state } = await api.get(SPACE_PATH);
      return state === "stopped" ? await send("POST", `${SPACE_PATH}/start`) : true;
    });
    await assertFiles(saved, "au");
    await untilClean(volumes, { added: 1 });
  });
});
