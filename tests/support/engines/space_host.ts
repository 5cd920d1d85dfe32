import assert from "node:assert/strict";
import { type Engine, openEngine } from "../../../src/runtime/drivers/mod.ts";
import { ADMIN, type ApiClient, FatalCheckError, type Server, until, withServer } from "../mod.ts";
import { type EngineVariant, type RealEngine, startEngine, TEST_IMAGE } from "./real_engine.ts";

export const DEADLINE_MS = 120_000;
/** A job line with a command that runs until SIGTERM. */
export const IDLE = `command: [sh, -c, "trap 'exit 0' TERM; while :; do sleep 60 & wait; done"]`;
/** A job that serves its container's `/etc` on port 8000. */
export const WEB_JOB = `image: ${TEST_IMAGE}\ncommand: [sh, -c, "trap 'exit 0' TERM; httpd -f -p 8000 -h /etc & wait"]`;

/** A real server with its own engine, used as the admin. */
export class SpaceHost {
  #created = 0;

  constructor(readonly server: Server, readonly api: ApiClient, readonly real: RealEngine, readonly engine: Engine) {}

  /** Creates a template from the lines of a job and its `NAME:TARGET` volumes. */
  async template(lines: readonly string[], mounts: readonly string[] = []): Promise<string> {
    const section = (items: readonly string[]) => items.length === 0 ? [] : ["volumes:", ...items];
    const job = [...lines, ...section(mounts.map((mount) => `  - ${mount}`))].join("\n");
    const volumes = section(mounts.map((mount) => `  ${mount.split(":")[0]}:`)).join("\n");
    const input = { name: `t${++this.#created}`, platform: "container", job, volumes, with_terminal: true };
    return (await this.api.create("/api/templates", input)).template_id;
  }

  async user(username: string): Promise<string> {
    const input = { username, email: `u${++this.#created}@example.com`, password: ADMIN.password, active: true };
    return (await this.api.create("/api/users", input)).user_id;
  }

  async put(path: string, input: object): Promise<void> {
    const { status, body } = await this.api.request("PUT", path, input);
    assert.equal(status, 200, JSON.stringify(body));
  }

  async create(template_id: string, fields: { name?: string; user_id?: string } = {}): Promise<HostedSpace> {
    const input = { name: `s${++this.#created}`, template_id, ...fields };
    const { space_id } = await until("the engine is found", DEADLINE_MS, () => this.api.create("/api/spaces", input));
    return this.space(space_id);
  }

  space(id: string): HostedSpace {
    return new HostedSpace(this.api, id);
  }

  async start(...args: Parameters<SpaceHost["create"]>): Promise<HostedSpace> {
    const space = await this.create(...args);
    await space.act("start");
    return space;
  }
}

/** A space, used through the REST API. */
export class HostedSpace {
  readonly path: string;

  constructor(readonly api: ApiClient, readonly id: string) {
    this.path = `/api/spaces/${id}`;
  }

  /** Requests an action and returns the space once it has reached `state`. */
  async act(action: string, state = action === "stop" ? "stopped" : "running") {
    assert.equal((await this.api.request("POST", `${this.path}/${action}`)).status, 200);
    return await until(`the space is ${state}`, DEADLINE_MS, async () => {
      const space = await this.api.get(this.path);
      if (space.state === "failed" && state !== "failed") throw new FatalCheckError(space.reason);
      assert.equal(space.state, state, space.reason);
      return space;
    });
  }

  /** Runs a shell script and returns its trimmed output. */
  async run(script: string, workdir?: string): Promise<string> {
    const { status, body } = await this.api.request("POST", `${this.path}/run-command`, {
      command: "sh",
      args: ["-c", script],
      workdir,
    });
    assert.equal(status, 200, JSON.stringify(body));
    return body.output.trim();
  }

  address(): Promise<string> {
    return this.run("ip -o -4 addr show scope global | awk '{ print $4 }' | cut -d/ -f1");
  }

  /** Returns those of `hosts` whose {@link WEB_JOB} responds to this space. */
  async reachable(hosts: readonly string[]): Promise<string[]> {
    const probe = 'timeout 3 wget -q -O /dev/null "http://$host:8000/hosts" && echo $host';
    return (await this.run(`for host in ${hosts.join(" ")}; do (${probe}) 2>/dev/null & done; wait`)).split("\n")
      .filter(Boolean).sort();
  }
}

/** Runs `body` with a fresh server and engine. `binary` selects another release. */
export async function withSpaceHost(
  name: EngineVariant,
  body: (host: SpaceHost) => Promise<void>,
  { binary }: { binary?: string } = {},
): Promise<void> {
  await using real = await startEngine(name);
  using engine = openEngine(real);
  await withServer(async (server) => {
    await body(new SpaceHost(server, await server.api.signIn(ADMIN.email, ADMIN.password), real, engine));
  }, { args: [`--${real.name}-host`, real.host], binary });
}
