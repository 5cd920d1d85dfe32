import assert from "node:assert/strict";
import { ADMIN, type ApiClient, knot, knotCommandLine, until, withServer } from "../support/mod.ts";
import { startEngine, TEST_IMAGE } from "../support/engines/real_engine.ts";

const JOB = `image: ${TEST_IMAGE}
hostname: \${{ .space.name }}
environment: ["HOME=/home"]
command: ["sh", "-c", "echo up; trap 'exit 0' TERM; while :; do sleep 1; done"]
volumes:
  - \${{ .space.id }}-home:/home/
`;
const VOLUMES = "volumes:\n  ${{ .space.id }}-home:\n";

/** An action may take an engine some seconds on a busy machine. */
const STATE_MS_MAX = 60_000;

async function waitForState(api: ApiClient, id: string, state: string) {
  return await until(`the space is ${state}`, STATE_MS_MAX, async () => {
    const space = await api.get(`/api/spaces/${id}`);
    if (space.state === "failed" && state !== "failed") throw new Error(space.reason);
    return space.state === state && space;
  });
}

/** Exercises exec, cp, export, import and logs through the CLI. */
async function exerciseCli(api: ApiClient): Promise<void> {
  const { url, token = "" } = api;
  const directory = await Deno.makeTempDir();
  const run = (...args: string[]) =>
    knot(["spaces", ...args], { cwd: directory, env: { KNOT_SERVER: url, KNOT_TOKEN: token } });
  try {
    await Deno.writeTextFile(`${directory}/notes.txt`, "milk\n");
    assert.equal((await run("cp", "notes.txt", "web-shop:/home/")).code, 0);
    const read = await run("exec", "web-shop", "--", "sh", "-c", "cat /home/notes.txt; exit 3");
    assert.deepEqual([read.stdout, read.code], ["milk\n", 3]);
    await run("exec", "web-shop", "--", "sh", "-c", "mkdir /home/ann && chown 1000:1000 /home/ann");
    await run("cp", "notes.txt", "web-shop:/home/ann/");
    assert.equal(
      (await run("exec", "web-shop", "--", "stat", "-c", "%u:%g", "/home/ann/notes.txt")).stdout,
      "1000:1000\n",
    );
    await run("cp", "notes.txt", "web-shop:/home/ann");
    await run("exec", "web-shop", "--", "sh", "-c", "ln -s /etc/passwd /home/ann/link; ln -s /home/ann /home/friend");
    await run("cp", "notes.txt", "web-shop:/home/friend");
    assert.equal(
      (await run("exec", "web-shop", "--", "ls", "/home/ann")).stdout,
      "link\nnotes.txt\n",
      "into the directory",
    );
    const back = await run("cp", "web-shop:/home/ann", ".");
    assert.deepEqual([back.code, back.stderr], [0, ""]);
    assert.equal(await Deno.readTextFile(`${directory}/ann/notes.txt`), "milk\n");
    assert.equal((await run("export", "web-shop", "home.tar")).code, 0);
    await run("exec", "web-shop", "--", "rm", "/home/notes.txt");
    assert.equal((await run("import", "web-shop", "home.tar")).code, 0);
    assert.equal((await run("cp", "web-shop:/home/notes.txt", "again.txt")).code, 0);
    assert.equal(await Deno.readTextFile(`${directory}/again.txt`), "milk\n");
    assert.match((await run("logs", "web-shop")).stdout, /up/);
    assert.equal((await run("exec", "web-shop", "--", "pwd")).stdout, "/home\n", "as in a terminal");
    assert.equal((await run("exec", "web-shop", "--workdir", "/tmp", "--", "pwd")).stdout, "/tmp\n");
    const counted = await piped("seq 100000 | $KNOT spaces exec web-shop --stdin -- tail -n 1", { url, token });
    assert.equal(counted, "100000\n", "stdin is passed on unchanged");
    assert.equal(await piped("$KNOT spaces exec web-shop -- yes | head -n 1", { url, token }), "y\n");
    const endless = { command: "sh", args: ["-c", "sleep 4321 & sleep 4321"], timeout: 1 };
    const { body } = await api.request("POST", "/api/spaces/web-shop/run-command", endless);
    assert.deepEqual([body.error, body.code], ["The command timed out after 1 s", "command_timeout"]);
    await until("abandoned commands have exited", STATE_MS_MAX, async () => {
      const { stdout } = await run("exec", "web-shop", "--", "ps");
      return stdout.includes("PID") && !/[{ ]yes(\}|$)|sleep 4321/m.test(stdout);
    });
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
}

/** Runs a shell line in which `$KNOT` is the CLI, and returns its stdout. */
async function piped(line: string, { url, token }: { url: string; token: string }): Promise<string> {
  const command = new Deno.Command("sh", {
    args: ["-c", line.replace("$KNOT", knotCommandLine())],
    env: { KNOT_SERVER: url, KNOT_TOKEN: token },
    stderr: "inherit",
  });
  return new TextDecoder().decode((await command.output()).stdout);
}

for (const name of ["podman", "docker"] as const) {
  Deno.test(`a space is created, used through the CLI and deleted on ${name}`, async () => {
    await using engine = await startEngine(name);
    // The package podman-docker lets both addresses lead to Podman.
    const args = ["--docker-host", engine.host, "--podman-host", name === "podman" ? engine.host : ""];
    await withServer(async ({ api: anonymous }) => {
      const api = await anonymous.signIn(ADMIN.email, ADMIN.password);
      const template = { name: "box", platform: "container", job: JOB, volumes: VOLUMES, with_terminal: true };
      const { template_id } = await api.create("/api/templates", template);
      const { space_id } = await until(
        "the server has found its engine",
        STATE_MS_MAX,
        () => api.create("/api/spaces", { name: "web-shop", template_id }),
      );
      assert.equal((await api.get(`/api/spaces/web-shop`)).state, "stopped");
      assert.equal((await api.request("POST", `/api/spaces/${space_id}/start`)).status, 200);
      const running = await waitForState(api, space_id, "running");
      assert.equal(running.is_deployed, true);
      assert.equal((await api.request("POST", `/api/spaces/${space_id}/start`)).status, 423);
      await exerciseCli(api);
      assert.equal((await api.request("POST", `/api/spaces/${space_id}/stop`)).status, 200);
      await waitForState(api, space_id, "stopped");
      await api.remove(`/api/spaces/${space_id}`);
      assert.equal((await api.request("GET", `/api/spaces/${space_id}`)).status, 404);
    }, { args });
  });
}
