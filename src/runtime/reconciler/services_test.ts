import assert from "node:assert/strict";
import { VirtualClock } from "../../../tests/fakes/virtual_clock.ts";
import { yieldToEventLoop } from "../../base/mod.ts";
import type { DriverInstance, ServiceInstance } from "../drivers/mod.ts";
import { ServiceSupervisor } from "./services.ts";

const SPACE = { spaceId: "space", spaceName: "shop", userId: "ana" };
const HEALTH_CHECK = { command: ["check"], intervalMs: 10_000, timeoutMs: 1_000, startPeriodMs: 20_000, retries: 2 };

/** Supervises one service, and reconciles it once per virtual second. */
function supervise(state: ServiceInstance["state"]) {
  const clock = new VirtualClock(), supervisor = new ServiceSupervisor({ clock, onChange() {} });
  const runtime = { checkExitCode: 1, starts: 0 };
  const driver = {
    capabilities: { keepsRootFilesystem: true },
    start: () => Promise.resolve(void runtime.starts++),
    exec: () => Promise.resolve({ output: [], exitCode: () => runtime.checkExitCode, close() {} }),
  };
  const services = [{ name: "db", image: "db", state, exitCode: 1, healthCheck: HEALTH_CHECK }];
  const instance = { spaceId: "space", id: "1", state: "running", services, driver } as unknown as DriverInstance;
  const stateAfter = async (seconds: number) => {
    for (let second = 0; second < seconds; second++) {
      supervisor.observe(instance);
      await supervisor.restartStopped(instance, SPACE);
      await yieldToEventLoop();
      clock.advance(1_000);
    }
    return supervisor.observe(instance)?.[0].state;
  };
  return { runtime, stateAfter, supervisor, clock };
}

Deno.test("a service is unhealthy only after its start period and retries, and recovers with one passing check", async () => {
  const { runtime, stateAfter, supervisor, clock } = supervise("running");
  assert.equal(await stateAfter(38), "starting");
  assert.equal(await stateAfter(5), "unhealthy");
  runtime.checkExitCode = 0;
  assert.equal(await stateAfter(10), "running");
  runtime.checkExitCode = 1;
  assert.equal(await stateAfter(10), "running");
  assert.equal(await stateAfter(10), "unhealthy");
  supervisor.forget("space");
  assert.equal(clock.timers, 0);
});

Deno.test("a service that keeps exiting is restarted with a doubling delay", async () => {
  const { runtime, stateAfter } = supervise("stopped");
  assert.equal(await stateAfter(60), "failed");
  assert.equal(runtime.starts, 6);
});

Deno.test("a service in a crash loop keeps its first error, also while it is up, until it has run for a minute", () => {
  const clock = new VirtualClock(), supervisor = new ServiceSupervisor({ clock, onChange() {} });
  const reasonAt = (state: ServiceInstance["state"], exitCode = 0) => {
    const services = [{ name: "db", image: "db", state, exitCode }];
    return supervisor.observe({ spaceId: "space", id: "1", services } as unknown as DriverInstance)![0].reason;
  };
  assert.deepEqual([reasonAt("stopped", 3), reasonAt("running"), reasonAt("stopped", 1), reasonAt("running")], [
    "exited with code 3",
    "",
    "exited with code 1 (at first: exited with code 3)",
    "restarted after 2 exits in a row (at first: exited with code 3)",
  ]);
  clock.advance(60_000);
  assert.equal(reasonAt("running"), "");
});
