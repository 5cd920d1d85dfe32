/** Two simulated servers with a template "shop", of which Ana builds prebuilds and Bob creates spaces. */
import assert from "node:assert/strict";
import type { Value } from "../../../src/cluster/node/mod.ts";
import { OPERATOR } from "../../../src/model/accounts/mod.ts";
import { findSpace, listPrebuilds, type Prebuild, setupOf, type Space } from "../../../src/model/spaces/mod.ts";
import { CHECK_ACCESS } from "../../../src/runtime/prebuilds/access.ts";
import { SEAL_CLONE } from "../../../src/runtime/prebuilds/seal.ts";
import { EchoShell } from "../../fakes/echo_shell.ts";
import { archiveOf, SETUP_SCRIPTS, SpaceCluster, templateRecord, textIn } from "../spaces/cluster.ts";
import type { SimulatedTemplate } from "../spaces/templates.ts";

export const REPO = "https://git.example.com/shop.git";
export const JOB: SimulatedTemplate = { platform: "container", volumes: ["SPACE-work"], hasFixedPaths: true };
export const ENTRY = {
  repo: REPO,
  branch: "",
  user: "ana",
  user_id: "ana",
  interval_hours: 24,
  custom_fields: [],
  zones: [],
};

/** The world of the prebuild tests. Unless a test says otherwise, everything happens on the first server. */
export class PrebuildCluster extends SpaceCluster {
  /** The error with which access checks fail, or "". */
  accessError = "";

  static async start(fields: Record<string, Value> = {}, job = JOB): Promise<PrebuildCluster> {
    const cluster = new PrebuildCluster({ hosts: [{ zone: "au" }, { zone: "gb" }] });
    for (const { engines: [engine] } of cluster.hosts) {
      const { interpret } = engine;
      engine.interpret = (request) => cluster.#run(request.command) ?? interpret(request);
    }
    await cluster.begin([templateRecord("shop", job, { ...SETUP_SCRIPTS, prebuilds: [ENTRY], ...fields })]);
    await cluster.edit("user", "ana", { active: true });
    await cluster.pass(10_000);
    return cluster;
  }

  get host() {
    return this.hosts[0];
  }

  get engine() {
    return this.host.engines[0];
  }

  get service() {
    return this.host.spaces!.service;
  }

  /** The first server's state, as the second one reports it. */
  get state() {
    return this.hosts[1].spaces!.service.prebuilds.states("shop").find(({ hostname }) => hostname === "knot1");
  }

  get builds(): Prebuild[] {
    return listPrebuilds(this.host.disk).filter(({ node_id }) => node_id === this.host.nodeId);
  }

  /** Waits until the only prebuild is a ready one other than `previous`, and writes "prebuilt" to its volume. */
  async ready(previous?: Space): Promise<Prebuild> {
    await this.until(() =>
      this.builds.length === 1 && this.state?.ready !== undefined && this.state.ready.space_id !== previous?.space_id
    );
    this.engine.volumeContents.set(this.volumeOf(this.builds[0]), archiveOf("prebuilt"));
    return this.builds[0];
  }

  /** Creates and starts a space of Bob's, and returns its ID. */
  async launch(name: string, more: object = {}): Promise<string> {
    const input = { name, template_id: "shop", user_id: "bob", repo: REPO, selected_node_id: this.host.nodeId };
    const outcome = await this.during(this.service.create(OPERATOR, { ...input, ...more }));
    assert.ok(outcome.kind === "created", JSON.stringify(outcome));
    await this.during(this.service.act(OPERATOR, outcome.id, "start"));
    return outcome.id;
  }

  /** Waits for the end of a space's setup. Returns the first line of its output, and the file on its volume. */
  async outcome(id: string): Promise<{ notice: string; file: string }> {
    await this.until(() => setupOf(this.host.disk, this.space(id)).status === "succeeded");
    const [{ text: notice }] = this.host.disk.get("setup_log", id)!.fields.clone as Array<{ text: string }>;
    return { notice, file: textIn(this.engine.volumeContents.get(this.volumeOf(this.space(id)))) };
  }

  /** Checks that a new space gets a working setup without the prebuild's files, and is told why. */
  async assertCold(name: string, reason: RegExp, more: object = {}): Promise<void> {
    const { notice, file } = await this.outcome(await this.launch(name, more));
    assert.match(notice, /^Not using a prebuild\. /);
    assert.match(notice, reason);
    assert.equal(file, "");
  }

  space(id: string): Space {
    return findSpace(this.host.disk, id)!;
  }

  volumeOf({ space_id }: Space): string {
    return this.host.spaces!.ledger.get(space_id)!.bindings["space::{space.id}-work"];
  }

  async volumes(): Promise<string[]> {
    return (await this.during(this.engine.volumes({}))).map(({ name }) => name).sort();
  }

  async edit(kind: "template" | "user" | "space", id: string, fields: Record<string, Value>): Promise<void> {
    assert.equal((await this.host.disk.write([{ op: "update", kind, id, fields }])).kind, "committed");
  }

  #run(command: readonly string[]): EchoShell | undefined {
    if (command.includes(SEAL_CLONE)) return new EchoShell(["sh", "-c", "", "knot", `echo ${"94191f2a".repeat(5)}`]);
    if (!command.includes(CHECK_ACCESS)) return undefined;
    return new EchoShell([this.accessError ? `echo ${this.accessError} >&2; exit 1` : "echo readable 1"]);
  }
}
