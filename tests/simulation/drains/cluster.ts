/** Three simulated servers: `knot1` and `knot2` in zone `au`, and `knot3` in zone `gb`. */

import assert from "node:assert/strict";
import { OPERATOR } from "../../../src/model/accounts/mod.ts";
import { findSpace, type Space, statusOf } from "../../../src/model/spaces/mod.ts";
import type { DrainInput, DrainReport } from "../../../src/runtime/maintenance/mod.ts";
import {
  archiveOf,
  type MemberChanges,
  SETUP_SCRIPTS,
  SpaceCluster,
  templateRecord,
  textIn,
} from "../spaces/cluster.ts";

/** Templates by ID, with their volumes. `local` is limited to zone `au`. */
const TEMPLATES = { plain: ["SPACE-work"], local: ["SPACE-work"], home: ["SPACE-work", "USER-home"] };

/** The world of the drain tests. Requests enter at `knot3`. */
export class DrainCluster extends SpaceCluster {
  readonly #ids = new Map<string, string>();

  static async start(): Promise<DrainCluster> {
    const cluster = new DrainCluster({ hosts: [{ zone: "au" }, { zone: "au" }, { zone: "gb" }] });
    await cluster.begin(
      Object.entries(TEMPLATES).map(([id, volumes]) => ({
        ...templateRecord(id, { platform: "container", volumes }, SETUP_SCRIPTS),
        sets: { zones: id === "local" ? ["au"] : [] },
      })),
    );
    await cluster.pass(10_000);
    return cluster;
  }

  /** The spaces subsystem of the entry server. */
  get entry() {
    return this.hosts[2].spaces!;
  }

  /** Sets what all servers know of the members, with changes by hostname. */
  setMembers(changes: Record<string, MemberChanges> = {}): void {
    this.hosts.forEach((host, index) => this.describe(host, changes[`knot${index + 1}`] ?? {}));
  }

  /** Creates and starts a space, and writes its name to its own volume. */
  async create(name: string, { on = 0, template = "plain", user = "ana" } = {}): Promise<void> {
    const input = { name, template_id: template, user_id: user, selected_node_id: this.hosts[on].nodeId };
    const outcome = await this.during(this.entry.service.create(OPERATOR, input));
    assert.ok(outcome.kind === "created", JSON.stringify(outcome));
    this.#ids.set(name, outcome.id);
    await this.act(name, "start");
    this.write(name, "work", name);
  }

  async act(name: string, action: "start" | "stop"): Promise<void> {
    await this.during(this.entry.service.act(OPERATOR, this.space(name).space_id, action));
    await this.until(() => statusOf(this.space(name)) === (action === "start" ? "running" : "stopped"));
  }

  space(name: string): Space {
    return findSpace(this.hosts[2].disk, this.#ids.get(name)!)!;
  }

  /** Returns a space's status and host, such as "running on knot2". */
  where(name: string): string {
    return `${statusOf(this.space(name))} on knot${this.space(name).node_id.at(-1)}`;
  }

  /** Replaces the only file of a running space's volume. */
  write(name: string, volume: "work" | "home", text: string): void {
    const { contents, source } = this.#volume(name, volume);
    contents.set(source, archiveOf(text));
  }

  read(name: string, volume: "work" | "home"): string {
    const { contents, source } = this.#volume(name, volume);
    return textIn(contents.get(source));
  }

  /** Drains a server and returns the final report. `onReport` sees each one before it. */
  async drain(
    server: string,
    input: DrainInput = {},
    onReport?: (report: DrainReport) => unknown,
  ): Promise<DrainReport> {
    let result = await this.during<Awaited<ReturnType<typeof this.entry.maintenance.drainStatus>>>(
      this.entry.maintenance.drain(OPERATOR, server, input),
    );
    for (;; result = await this.during(this.entry.maintenance.drainStatus(OPERATOR, server))) {
      assert.ok(result.kind === "ok" && result.value !== null, JSON.stringify(result));
      if (result.value.phase !== "running") return result.value;
      await onReport?.(result.value);
    }
  }

  #volume(name: string, volume: string) {
    const { node_id, space_id } = this.space(name),
      [engine] = this.hosts.find(({ nodeId }) => nodeId === node_id)!.engines;
    const { mounts } = engine.runningSpecs().find(({ mounts }) =>
      mounts.some(({ target }) => target.includes(space_id))
    )!;
    return { contents: engine.volumeContents, source: mounts.find(({ target }) => target.endsWith(volume))!.source };
  }
}
