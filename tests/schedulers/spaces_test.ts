/** A space's life on a real scheduler, through a server that is not its host. KNOT_SOAK=1 runs the long version. */
import assert from "node:assert/strict";
import { SESSION_COOKIE } from "../../src/server/http/mod.ts";
import { until } from "../support/mod.ts";
import { DEADLINE_MS, Workstation } from "../support/engines/ssh_client.ts";
import { SSH_FEATURES } from "../engines/ssh/features.ts";
import { LiveSession } from "../support/engines/live_session.ts";
import { ECHO_PORT, restartServer, untilState } from "../support/engines/ssh_fixture.ts";
import { installationOf, portUrl, shell } from "../support/engines/web_cluster.ts";
import { UPSTREAM_TEMPLATE } from "./nomad/upstream_template.ts";
import { SCHEDULER } from "./sandbox.ts";
import { WEB_TEMPLATE, Zone } from "./zone.ts";

const IS_SOAK = Deno.env.has("KNOT_SOAK");
const [COMMANDS, TRANSFERS, TRANSFER_MB] = IS_SOAK ? [200, 10, 50] : [8, 1, 12];
/** Reads about 2 MB/s, at which both schedulers drop the end of the output. */
const SLOW_READER = "split -b 200k --filter 'cat; sleep 0.1'";

interface Scene {
  readonly zone: Zone;
  readonly machine: Workstation;
  readonly templateId: string;
}

function curl(url: string): string {
  return `curl -sSL --fail-with-body -H "Authorization: Bearer $KNOT_TOKEN" ${url}`;
}

const STEPS: Readonly<Record<string, (scene: Scene) => Promise<void>>> = {
  async "terminal, logs and usage work"({ zone, machine }) {
    await using terminal = machine.start("script -qec 'stty cols 91 rows 31; knot spaces shell web' /dev/null");
    await terminal.waitForOutput(/# /);
    await terminal.type("stty size; echo kept >/root/index.html; echo lost >/tmp/file; exit\n");
    await terminal.waitForOutput(/31 91/);
    await terminal.finished;
    await using logs = machine.start("knot spaces logs --follow web");
    await logs.waitForOutput(/hello/);
    await shell(zone.entry, "web", "echo later >/proc/1/fd/2");
    await logs.waitForOutput(/^hello\nlater\n$/);
    assert.ok((await zone.entry.get("/api/spaces/web/usage/current")).memory_used_bytes > 0);
  },

  async "SSH, SFTP and a web port work"({ zone, machine }) {
    await machine.run("knot ssh-config update --yes");
    for (const [title, feature] of Object.entries(SSH_FEATURES)) {
      if (/gets stdin|gets a terminal|disconnecting/.test(title)) await feature(machine, "knot.web");
    }
    assert.equal(await machine.run("scp knot.web:index.html copy; cat copy"), "kept");
    assert.equal(await machine.run(curl(await portUrl(zone.entry, "web", 8080))), "kept");
  },

  ...(IS_SOAK && {
    async "the browser editor is installed and served"({ zone, machine }: Scene) {
      const { code_server_url } = await zone.entry.get("/api/spaces/web");
      await until(
        "the editor responds",
        5 * DEADLINE_MS,
        async () => /workbench/.test(await machine.run(`sleep 2; ${curl(code_server_url)}`)),
      );
    },
  }),

  async [`${COMMANDS} commands run once each, with complete output and their exit code`]({ zone }) {
    const expected = Array.from({ length: 50_000 }, (_, index) => `${index + 1}\n`).join("");
    for (let code = 0; code < COMMANDS; code++) {
      const request = { command: "sh", args: ["-c", `echo >>/tmp/runs; seq 50000; exit ${code}`] };
      const { body } = await zone.entry.request("POST", "/api/spaces/web/run-command", request);
      assert.deepEqual([Number(body.error.split(" ").at(-1)), body.output === expected], [code, true], body.error);
    }
    assert.equal(Number(await shell(zone.entry, "web", "wc -l </tmp/runs")), COMMANDS);
  },

  async [`${TRANSFERS} × ${TRANSFER_MB} MB arrive intact in both directions, also for a slow reader`]({ machine }) {
    for (let round = 0; round < TRANSFERS; round++) {
      await machine.run(`head -c ${TRANSFER_MB}000000 /dev/urandom >data; rm -f back`);
      if (round % 5 === 0) {
        await machine.run("knot spaces exec --stdin web -- sh -c 'cat >/tmp/data' <data");
        await machine.run(
          `{ knot spaces exec web -- sh -c 'cat /tmp/data; exit 9' || echo $? >code; } | ${SLOW_READER} >back`,
        );
        assert.equal(await machine.run("cat code; rm code"), "9");
      } else {
        await machine.run("knot spaces cp data web:/tmp/data; knot spaces cp web:/tmp/data back");
      }
      await machine.run("cmp data back");
    }
  },

  async "an export restores files and owners when it is imported"({ zone, machine }) {
    await shell(zone.entry, "web", "chown 12:34 index.html");
    await machine.run("knot spaces export web home.tar");
    await shell(zone.entry, "web", "rm index.html");
    await machine.run("knot spaces import web home.tar");
    assert.equal(await shell(zone.entry, "web", "stat -c %u:%g index.html"), "12:34\n");
  },

  async "only the volume survives a stop, an update and an undelete"({ zone, machine, templateId }) {
    const contents = () => shell(zone.entry, "web", "cat index.html /tmp/file 2>/dev/null; echo $VERSION");
    await zone.act("web", "stop");
    await zone.act("web", "start");
    assert.equal(await contents(), "kept\n\n");
    const path = `/api/templates/${templateId}`, job = `${WEB_TEMPLATE.job}environment: [VERSION=2]`;
    await zone.host.update(path, { ...await zone.host.get(path), job });
    await zone.act("web", "update");
    assert.equal(await contents(), "kept\n2\n");
    await zone.act("web", "stop");
    await zone.entry.remove("/api/spaces/web");
    await machine.run("knot spaces undelete web");
    await until("the space is replicated", DEADLINE_MS, () => zone.entry.get("/api/spaces/web"));
    await zone.act("web", "start");
    assert.equal(await contents(), "kept\n2\n");
  },

  async "a move to a server that uses the same scheduler is rejected"({ zone, machine }) {
    const { stdout, stderr } = await machine.attempt("knot spaces move web --node knot1 --yes");
    assert.match(stdout + stderr, new RegExp(`same ${SCHEDULER} cluster`, "i"));
    await untilState(zone.entry, "web", "running");
  },

  async "the space's page lists which files survive a stop"({ zone: { entry } }) {
    const page = await fetch(`${entry.url}/spaces/web`, { headers: { Cookie: `${SESSION_COOKIE}=${entry.token}` } });
    assert.match(await page.text(), /only volumes survive a stop.*Keep your files in \/root/s);
  },

  async "a space that waits for capacity reports that, and can be stopped"({ zone }) {
    await zone.createSpace("big", { platform: SCHEDULER, job: "image: localhost:1/big:1\nmemory: 900G" });
    await zone.entry.request("POST", "/api/spaces/big/start");
    await until(
      "the reason is shown",
      DEADLINE_MS,
      async () => /no capacity.*memory/i.test((await zone.entry.get("/api/spaces/big")).reason),
    );
    await zone.act("big", "stop");
  },

  ...(SCHEDULER === "nomad" && {
    async "an upstream HCL template runs"({ zone }: Scene) {
      const custom_fields = [{ name: "value", value: '"$(id) {{ x }}' }, { name: "memory", value: "96" }];
      const template = {
        platform: "nomad",
        ...UPSTREAM_TEMPLATE,
        custom_fields: custom_fields.map(({ name }) => ({ name, description: name })),
      };
      await zone.createSpace("hcl", template, { custom_fields });
      await zone.act("hcl", "start");
      assert.equal(await shell(zone.entry, "hcl", 'printf %s "$VALUE"'), custom_fields[0].value);
    },
  }),

  async "SSH survives a crash of the entry server and a takeover, and the space can then be stopped"(scene) {
    const { zone, machine } = scene;
    await shell(zone.entry, "web", `echo same >/tmp/file; setsid nc -ll -p ${ECHO_PORT} -e cat >/dev/null 2>&1 &`);
    await machine.run("knot ssh-config update --yes");
    await using session = await LiveSession.open(machine, "knot.web", { echoPort: ECHO_PORT });
    await session.survive(() => restartServer(zone.cluster.servers[0]));
    await session.survive(() => zone.killHostOf("web"));
    assert.equal(await shell(zone.entry, "web", "cat /tmp/file"), "same\n");
    await zone.act("web", "stop");
  },
};

Deno.test(`${SCHEDULER}: a space is used through another server`, async (t) => {
  await using zone = await Zone.start(IS_SOAK ? ["--code-server-dir", installationOf("code-server")] : []);
  await using machine = await Workstation.create(zone.entry);
  const templateId = await zone.createSpace("web");
  await zone.act("web", "start");
  let hasPassed = true;
  for (const [title, step] of Object.entries(STEPS)) {
    hasPassed = await t.step(title, () => step({ zone, machine, templateId })) && hasPassed;
  }
  if (!hasPassed) zone.cluster.report();
});
