import assert from "node:assert/strict";
import { pause } from "../../../src/base/mod.ts";
import { type Ran, runIn } from "../../../src/cli/run_fixture.ts";
import type { Io } from "../../../src/cli/io/io.ts";
import { OPERATOR, Permission } from "../../../src/model/accounts/mod.ts";
import { findSpace, isUpdating, type Space, statusOf } from "../../../src/model/spaces/mod.ts";
import { until } from "../../../tools/local_cluster/deadline.ts";
import { uiFixture } from "./ui_fixture.ts";
import { checkedApi } from "./checked_api.ts";

const URL = "http://127.0.0.1:3000";
const DEADLINE_MS = 120_000;
/** Long enough for the resync that follows a change of a template, variable or user. */
const STEP_MS = 500;

/** A job whose image, secret and volume the tests of rollouts change. */
export function fleetJob(image = "box:1") {
  return {
    job: `image: ${image}\nenvironment:\n  - SECRET=\${{ .var.secret }}\n  - SIZE=\${{ .custom.size }}\n` +
      "volumes:\n  - ${{ .space.id }}-home:/home\n",
    volumes: "volumes:\n  ${{ .space.id }}-home:\n",
  };
}

/**
 * One server with web UI, API and CLI, whose reconciler runs spaces on a simulated engine. It has the admin `root`, the
 * developers `ann` and `ben`, of whom `ann` is in the group `team`, and the template `box`.
 */
export async function fleetFixture(template: Record<string, unknown> = {}, config?: { encrypt: string }) {
  const fixture = await uiFixture({ runsSpaces: true, config });
  const { node, clock, engine, resources, spaces: { service } } = fixture;
  const api = checkedApi({ ...fixture, version: "1.2.3", zone: "au", url: URL });
  const team = await fixture.group("team");
  const roles = [await fixture.role("dev", [Permission.UseSpaces, Permission.ShareSpaces, Permission.TransferSpaces])];
  await fixture.user("ann", { roles, groups: [team] });
  await fixture.user("ben", { roles });
  await node.write([{ op: "create", kind: "template_variable", id: "v", fields: { name: "secret", value: "old" } }]);
  const addTemplate = async (name: string, more: Record<string, unknown> = {}) => {
    const input = { name, platform: "container", custom_fields: [{ name: "size" }], ...fleetJob(), ...more };
    const outcome = await resources.templates.create(OPERATOR, input);
    assert(outcome.kind === "created", JSON.stringify(outcome));
    return outcome.id;
  };
  const templateId = await addTemplate("box", template);
  // A new session each time, because tests advance the clock by hours.
  const tokenOf = async (user: string) => (await fixture.signIn(user)).sessionToken;
  const fetchApi = async (request: Request) =>
    await api.app.fetch(request, { remoteAddr: { transport: "tcp", hostname: "192.0.2.1", port: 1 } });

  /** Advances the clock until a condition holds. */
  const eventually = (what: string, check: () => boolean) =>
    until(what, DEADLINE_MS, () => check() || (clock.advance(STEP_MS), false), { backoff: false });
  /** Advances the clock until a task has ended. */
  const during = async <T>(task: Promise<T>): Promise<T> => {
    let isDone = false;
    void task.finally(() => isDone = true).catch(() => {});
    await eventually("the task ends", () => isDone);
    return await task;
  };
  const space = (name: string): Space => findSpace(node, node.findByName("space", "name", name)!.id)!;
  const isSettled = (one: Space) => !["starting", "stopping"].includes(statusOf(one)) && !isUpdating(one);
  const settle = () => eventually("all spaces settle", () => service.list(OPERATOR).every(isSettled));
  const send = async (user: string, method: string, path: string, body?: unknown) => {
    const headers = { Authorization: `Bearer ${await tokenOf(user)}`, "Content-Type": "application/json" };
    const response = await fetchApi(new Request(URL + path, { method, headers, body: JSON.stringify(body) }));
    const text = await response.text();
    return { status: response.status, headers: response.headers, body: text && JSON.parse(text) };
  };

  return {
    ...fixture,
    team,
    templateId,
    addTemplate,
    eventually,
    during,
    settle,
    space,
    send,
    /** Creates spaces, and takes each to a state. `new` ones never start. */
    async addSpaces(user_id: string, states: Record<string, "running" | "stopped" | "new">, template_id = templateId) {
      for (const [name, state] of Object.entries(states)) {
        assert.equal((await service.create(OPERATOR, { name, user_id, template_id })).kind, "created");
        if (state !== "new") assert.equal((await service.act(OPERATOR, space(name).space_id, "start")).kind, "updated");
      }
      await settle();
      for (const [name, state] of Object.entries(states)) {
        if (state === "stopped") await service.act(OPERATOR, space(name).space_id, "stop");
      }
      await settle();
    },
    /** Sends a lifecycle request, waits for the host, and returns the response. */
    async act(user: string, name: string, action: string) {
      const response = await send(user, "POST", `/api/spaces/${space(name).space_id}/${action}`);
      await settle();
      return response;
    },
    async editTemplate(changes: Record<string, unknown>) {
      const outcome = await resources.templates.update(OPERATOR, templateId, changes);
      assert.equal(outcome.kind, "updated", JSON.stringify(outcome));
    },
    /** Changes the variable in the job, and waits until the named space is outdated. */
    async rotateSecret(witness: string) {
      await node.write([{ op: "update", kind: "template_variable", id: "v", fields: { value: "new" } }]);
      await eventually("the host sees the secret", () => service.isOutdated(space(witness)));
    },
    /** Lists the running containers as `IMAGE SECRET=…`. */
    running: () =>
      engine.runningSpecs().map(({ image, environment }) =>
        `${image} ${environment.find((entry) => entry.startsWith("SECRET="))}`
      ),
    /** Runs `knot …`. With `answer`, it runs on a terminal on which that is typed. */
    async knot(
      user: string,
      line: string,
      { answer, io: more }: { answer?: string; io?: Partial<Io> } = {},
    ): Promise<Ran> {
      const io: Partial<Io> = {
        env: { KNOT_SERVER: URL, KNOT_TOKEN: await tokenOf(user) },
        stdinIsTerminal: answer !== undefined,
        readLine: () => Promise.resolve(answer),
        pause: (ms, signal) => pause(clock, ms, signal),
        fetch: (url, { method, headers, body }) => fetchApi(new Request(url, { method, headers, body })),
        ...more,
      };
      return await during(runIn({ io }, ...line.split(" ")));
    },
    async [Symbol.asyncDispose]() {
      api.close();
      await fixture[Symbol.asyncDispose]();
    },
  };
}

/** Calls a tool of `knot mcp`, and returns the result as JSON. Adds the progress that it sends to `notifications`. */
export async function callMcpTool(
  fleet: Awaited<ReturnType<typeof fleetFixture>>,
  user: string,
  params: object,
  notifications: unknown[] = [],
) {
  const hello = { protocolVersion: "2025-06-18", capabilities: {}, clientInfo: { name: "test", version: "1" } };
  const messages = [
    { id: 1, method: "initialize", params: hello },
    { method: "notifications/initialized" },
    { id: 2, method: "tools/call", params },
  ];
  const { readable, writable } = new TransformStream<Uint8Array, Uint8Array>(), input = writable.getWriter();
  void input.write(
    new TextEncoder().encode(messages.map((one) => `${JSON.stringify({ jsonrpc: "2.0", ...one })}\n`).join("")),
  );
  let result = "";
  const writeBytes = (_stream: string, bytes: Uint8Array) => {
    const message = JSON.parse(new TextDecoder().decode(bytes));
    if (message.method === "notifications/progress") notifications.push(message.params);
    if (message.id !== 2) return;
    result = JSON.stringify(message.result);
    void input.close();
  };
  await fleet.knot(user, "mcp", { io: { inputBytes: () => readable, writeBytes } });
  return result;
}
