import assert from "node:assert/strict";
import { OPERATOR } from "../../../src/model/accounts/mod.ts";
import type { HostedSpaces } from "../../../src/app/hosting.ts";
import type { Value } from "../../../src/cluster/node/mod.ts";
import type { Space } from "../../../src/model/spaces/mod.ts";
import { SpaceCluster, spaceRecord, templateRecord } from "./cluster.ts";
import { TEMPLATES } from "./templates.ts";

const MINUTE_MS = 60_000;

/** A simulated server with Docker and no random faults. */
export class SingleHost {
  readonly cluster = new SpaceCluster({ hosts: [{}] });
  readonly clock = this.cluster.clock;
  readonly host = this.cluster.hosts[0];

  get spaces(): HostedSpaces {
    return this.host.spaces!;
  }

  /** Creates three templates with these fields, and starts the server. */
  async begin(template: Readonly<Record<string, Value>> = {}): Promise<void> {
    await this.cluster.begin(
      ["home", "shared", "crashing"].map((id) =>
        templateRecord(id, TEMPLATES[id], { platform: "docker", ...template })
      ),
    );
    await this.during(Promise.resolve());
  }

  /** Advances the clock in whole minutes until the task has settled. */
  async during<T>(task: Promise<T>): Promise<T> {
    let isDone = false;
    void task.finally(() => isDone = true).catch(() => {});
    do await this.clock.run(MINUTE_MS); while (!isDone);
    return await task;
  }

  /** Creates a space and returns its ID. */
  async create(name: string, template_id: string): Promise<string> {
    const id = `${template_id}-${name}`;
    await this.during(this.host.disk.write([spaceRecord(id, { name, template_id, node_id: this.host.nodeId })]));
    return id;
  }

  /** Creates, starts and stops a space. Returns its ID. */
  async ranOnce(name: string, template_id: string): Promise<string> {
    return await this.runOnce(await this.create(name, template_id));
  }

  async runOnce(id: string): Promise<string> {
    await this.run(id);
    await this.during(this.spaces.service.act(OPERATOR, id, "stop"));
    return id;
  }

  /** Requests a start and advances the clock by five minutes. */
  async start(id: string): Promise<void> {
    await this.during(this.spaces.service.act(OPERATOR, id, "start"));
    await this.clock.run(5 * MINUTE_MS);
  }

  async run(id: string): Promise<void> {
    await this.start(id);
    assert.equal(this.space(id)?.state?.phase, "running", this.space(id)?.state?.reason);
  }

  space(id: string): Space | undefined {
    return this.spaces.service.get(OPERATOR, id);
  }

  async delete(id: string): Promise<void> {
    assert.equal((await this.during(this.spaces.service.delete(OPERATOR, id))).kind, "deleted");
  }

  async undelete(id: string): Promise<string> {
    const outcome = await this.during(this.spaces.service.undelete(OPERATOR, id));
    assert(outcome.kind === "created", outcome.kind);
    return outcome.id;
  }

  async volumes(): Promise<string[]> {
    return (await this.during(this.host.engines[0].volumes({}))).map(({ name }) => name).sort();
  }
}
