import assert from "node:assert/strict";
import { type Driver, type Instance, type Workload } from "../../src/runtime/drivers/mod.ts";
import { collectStdout } from "../support/collect_stdout.ts";
import { pollInstance } from "../../src/runtime/drivers/scheduler/scheduler.ts";
import { systemClock } from "../../src/base/mod.ts";
import { renderWorkload, type TestTemplate } from "../fakes/rendered_workload.ts";

/** A space that is run directly on a driver. Disposing of it removes its instance. */
export class TestSpace implements AsyncDisposable {
  constructor(readonly driver: Driver, readonly workload: Workload) {}

  /** Renders a template and submits it. */
  static async create(driver: Driver, template: TestTemplate): Promise<TestSpace> {
    const space = new TestSpace(driver, await renderWorkload(template));
    await space.submit();
    return space;
  }

  submit(): Promise<void> {
    const signal = new AbortController().signal;
    return this.driver.create(this.workload, { signal, onProgress() {}, reserveImageVolume: () => assert.fail() });
  }

  /** Waits until the instance is in a state, or has a matching reason. */
  async reaches(expected: Instance["state"] | RegExp): Promise<Instance> {
    let last: Instance | undefined;
    for await (last of pollInstance(this.driver, this.workload.spaceId, { clock: systemClock, timeoutMs: 120_000 })) {
      if (last && (expected instanceof RegExp ? expected.test(last.reason ?? "") : last.state === expected)) {
        return last;
      }
      if (last?.state === "stopped") break;
    }
    assert.fail(`Expected ${expected}, but the instance is ${JSON.stringify(last)}`);
  }

  /** Runs a script once the space is running, and returns its stdout. */
  async run(script: string): Promise<string> {
    return await collectStdout(
      await this.driver.exec(await this.reaches("running"), { command: ["sh", "-c", script] }),
      120_000,
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const instance of await this.driver.instances(this.workload.spaceId)) await this.driver.remove(instance);
  }
}
