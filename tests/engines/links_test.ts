/** Access to a space through other servers, behind a real firewall. */
import assert from "node:assert/strict";
import { openBrowser } from "../support/browser/browser.ts";
import { ADMIN, type ApiClient, type Server, until } from "../support/mod.ts";
import { NamespaceCluster } from "../support/netns/mod.ts";
import { startEngine, TEST_IMAGE } from "../support/engines/real_engine.ts";
import { DEADLINE_MS, Workstation } from "../support/engines/ssh_client.ts";
import { untilState } from "../support/engines/ssh_fixture.ts";

const JOB = `image: ${TEST_IMAGE}
command: [sh, -c, "trap exit TERM; echo hello; nc -ll -p 7000 -e cat & wait"]
volumes: ["\${{ .space.id }}-work:/work"]
`;
/** Several windows, plus what the sockets between the entry server and its client hold. */
const STALLED_BYTES_MAX = 64 << 20;

for (const transport of ["udp", "wss"] as const) {
  Deno.test(`a host that can only dial out is reached by dial-back and through a relay (${transport})`, async (t) => {
    await using engine = await startEngine("docker");
    await using cluster = await NamespaceCluster.start({ servers: 3, transport, engines: [engine] });
    const [host, , far] = cluster.lab.hosts.map(({ address }) => address);
    const [api] = cluster.admins;
    const template = { name: "box", platform: "container", job: JOB, with_terminal: true, with_ssh: true };
    const { template_id } = await api.create("/api/templates", template);
    await until("The host has a driver", DEADLINE_MS, () => api.create("/api/spaces", { name: "box", template_id }));
    await api.request("POST", "/api/spaces/box/start");
    for (const admin of cluster.admins) await untilState(admin, "box", "running");
    await cluster.lab.drop([{ to: host, newConnections: true }, { from: host, to: far }, { from: far, to: host }]);

    for (const [index, path] of [[1, "dial_back"], [2, "relayed"]] as const) {
      const entry = cluster.admins[index];
      await using machine = await Workstation.create(entry, cluster.servers[index].settings.certificates?.caFile);
      await t.step(`${path}: SSH, SFTP and forwarding work beside a stalled reader`, async () => {
        await machine.run("knot ssh-config update --yes");
        await using stalled = machine.start("knot spaces exec box -- yes </dev/null | (head -n 1; sleep 600)");
        await stalled.waitForOutput(/^y\n/);
        await machine.run(
          `printf 'ControlMaster auto\\nControlPath %s/master\\nControlPersist 5\\n' $HOME | cat - .ssh/config >config
          mv config .ssh/config; head -c 2000000 /dev/urandom >data
          scp data knot.box:/work/data; ssh knot.box cat /work/data | cmp - data
          ssh -W 127.0.0.1:7000 knot.box <data | cmp - data; ssh -O exit knot.box`,
        );
        assert.ok(await metric(entry, `knot_links{path="${path}"}`) > 0);
        assert.ok(await metric(entry, "knot_link_received_bytes_total") < STALLED_BYTES_MAX);
      });
      if (path !== "relayed" || transport !== "udp") continue;
      await t.step(`${path}: logs, usage, files, export and import work`, async () => {
        assert.equal(await machine.run("knot spaces logs box"), "hello");
        assert.ok((await entry.get("/api/spaces/box/usage/current")).memory_used_bytes > 0);
        await machine.run(`knot spaces export box saved.tar; echo other >other; knot spaces cp other box:/work/data
          knot spaces import box saved.tar; knot spaces cp box:/work/data copy; cmp data copy`);
      });
      await t.step(
        `${path}: a browser terminal resumes after its entry server restarts`,
        () => resumeTerminal(cluster.servers[index]),
      );
    }
  });
}

async function metric(api: ApiClient, series: string): Promise<number> {
  const lines: string[] = (await api.get("/metrics")).split("\n");
  return Number(lines.find((line) => line.startsWith(`${series} `))?.slice(series.length));
}

async function resumeTerminal(entry: Server): Promise<void> {
  await using browser = await openBrowser();
  const page = await browser.newPage();
  page.setDefaultTimeout(DEADLINE_MS);
  const shows = (text: string): Promise<void> => page.locator(".xterm-rows").filter({ hasText: text }).waitFor();
  await page.goto(`${entry.url}/login?next=/spaces/box/terminal`);
  await page.getByLabel("Email").fill(ADMIN.email);
  await page.getByLabel("Password").fill(ADMIN.password);
  await page.keyboard.press("Enter");
  await shows("#");
  await page.keyboard.type("answer=42; echo before-$answer\n");
  await shows("before-42");
  await entry.kill();
  await entry.start();
  await until("The same shell responds", DEADLINE_MS, async () => {
    await page.keyboard.type("echo after-$answer\n", { delay: 20 });
    return (await page.locator(".xterm-rows").textContent())?.includes("after-42");
  });
}
