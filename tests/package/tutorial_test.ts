/** Runs the commands of docs/tutorial.md on three servers and a laptop, each with systemd and the Debian package. */
import assert from "node:assert/strict";
import product from "../../deno.json" with { type: "json" };
import { STARTER_TEMPLATES } from "../../src/model/templates/mod.ts";
import { ROOT } from "../../tools/build/subprocess.ts";
import { buildDeb, DEBIAN_ARCHITECTURES } from "../../tools/release/deb.ts";
import { codeBlocks } from "../docs/markdown.ts";
import { tempDirectory } from "../fakes/temp_directory.ts";
import { startEngine, TEST_IMAGE } from "../support/engines/real_engine.ts";
import { until } from "../support/mod.ts";
import { makeCertificate } from "../support/netns/certificate.ts";
import { NetworkLab } from "../support/netns/lab.ts";
import { runShell } from "../support/run_shell.ts";
import { bootMachine, bootstrapDebian } from "./debian_machine.ts";

const SERVERS = ["eu", "us", "au"];
const ADMIN = { username: "ann", email: "ann@example.com", password: "a long enough password" };
const TIMEOUT_MS = 120_000;

type Machine = Awaited<ReturnType<typeof bootMachine>>;

/** Prepares what the tutorial requires. Each Docker runs beside its machine, in the same network namespace. */
async function startMachines(stack: AsyncDisposableStack): Promise<Record<string, Machine>> {
  const { path } = stack.use(tempDirectory()), lab = stack.use(await NetworkLab.create(4)), shared = `${path}/shared`;
  await Deno.mkdir(shared);
  const executable = Deno.env.get("KNOT_BINARY") ?? `${path}/knot`;
  if (!Deno.env.has("KNOT_BINARY")) await runShell('cd "$1"; deno task compile; cp dist/knot "$2"', ROOT, executable);
  const architecture = DEBIAN_ARCHITECTURES[Deno.build.target]!;
  await Promise.all([
    bootstrapDebian(`${path}/debian`, ["sudo", "curl"]),
    buildDeb({ executable, version: product.version, architecture, outputDir: shared, compression: "none" }),
    makeCertificate(shared, SERVERS.flatMap((name) => [`${name}.example.com`, `*.${name}.example.net`])),
  ]);
  const routerAddress = lab.hosts[0].address.replace(/\d+$/, "254");
  await runShell(
    `cp "$(command -v restic)" "$1"
    ip netns exec "$2" dnsmasq --conf-file= --pid-file= --no-resolv --no-hosts --local=/#/ $4
    ip netns exec "$2" nft "add table ip office
      add chain ip office in { type filter hook forward priority 0; }
      add rule ip office in ip daddr $3 ct state new drop
      add chain ip office out { type nat hook postrouting priority 100; }
      add rule ip office out ip saddr $3 masquerade"`,
    shared,
    lab.router,
    lab.hosts[2].address,
    SERVERS.map((name, at) => `--address=/${name}.example.com/${name}.example.net/${lab.hosts[at].address}`).join(" "),
  );
  const machines: Record<string, Machine> = {};
  for (const [index, name] of [...SERVERS, "laptop"].entries()) {
    const networkNamespace = lab.hosts[index].namespace, binds = [];
    if (name !== "laptop") {
      const { host } = stack.use(await startEngine("docker", { networkNamespace }));
      await runShell(`docker -H "$1" tag ${TEST_IMAGE} debian:13`, host);
      binds.push(`${host.replace("unix://", "")}:/run/docker.sock`);
    }
    await runShell('cp -a "$1/debian" "$1/$2"; echo "$2" >"$1/$2/etc/hostname"', path, name);
    machines[name] = stack.use(await bootMachine(`${path}/${name}`, shared, { networkNamespace, binds }));
    await machines[name].run(`echo nameserver ${routerAddress} >/etc/resolv.conf
      printf '127.0.0.1 localhost ${name}\\n' >/etc/hosts`);
    await machines[name].run(
      name === "laptop" ? "dpkg-deb --fsys-tarfile /mnt/*.deb | tar -C / -x ./usr/bin/knot" : `groupadd --system docker
      chgrp docker /run/docker.sock; cp /mnt/restic /usr/bin
      install -D -m 644 /mnt/tls.pem /etc/ssl/knot/chain.pem; install -m 600 /mnt/tls.key /etc/ssl/knot/key.pem
      dpkg -i /mnt/*.deb`,
    );
  }
  return machines;
}

/** Does through the API what the tutorial does in the browser: creates the admin, and adds the starter template. */
async function completeSetup(laptop: Machine, setupLink: string): Promise<void> {
  const post = async (path: string, body: object, token = "") =>
    JSON.parse(
      await laptop.run(
        `curl -sS --fail-with-body --cacert /mnt/tls.pem -H 'Authorization: Bearer ${token}' --json @- \\
        https://eu.example.com${path} <<'END'\n${JSON.stringify(body)}\nEND`,
      ),
    );
  await post("/api/setup", { token: /token=([\w-]+)/.exec(setupLink)![1], ...ADMIN });
  const { token } = await post("/api/auth", ADMIN);
  await post("/api/templates", STARTER_TEMPLATES.find(({ name }) => name === "Debian")!, token);
}

Deno.test("the tutorial leads from installed packages to a space in each of three regions", async () => {
  await using stack = new AsyncDisposableStack();
  const machines = await startMachines(stack), commandsOn: Record<string, string[]> = {};
  const outputs = new Map<string, string>();
  let invitation = "";
  for (const block of codeBlocks("docs/tutorial.md", "sh")) {
    const [place, ...commands] = block.trim().split(/(?<!\\)\n/);
    for (const name of place.match(/\b(eu|us|au|laptop)\b/g)!) {
      for (const command of commands) {
        (commandsOn[name] ??= []).push(command);
        const input = command.includes("knot connect") ? ADMIN.password : invitation;
        const privateCa = /knot (init|cluster join|connect)/.test(command) ? "--ca-file /mnt/tls.pem" : "";
        const output = await machines[name]
          .run(
            `out=$(echo '${input}' | HOME=/root ${command} ${privateCa}) || { echo "$out" >&2; exit 1; }; echo "$out"`,
          )
          .catch(async (error) => {
            console.log(await machines[name].run("journalctl -u knot -n 30 --no-pager"));
            throw error;
          });
        console.log(`${name}$ ${command}\n${command.includes("invite") ? "(token)" : output}`);
        outputs.set(command, output);
        if (command.includes("cluster invite")) invitation = output;
        if (command.includes("knot init")) await completeSetup(machines.laptop, output);
      }
    }
  }

  for (const name of SERVERS) assert.ok(commandsOn[name].length <= 3, `${name}: ${commandsOn[name].join("\n")}`);
  assert.equal(outputs.get("knot spaces exec shop-au -- hostname"), "shop-au");
  await assert.rejects(machines.eu.run("curl -ksS --connect-timeout 1 https://au.example.com"), /Timeout|timed out/);
  const spaces = JSON.parse(await machines.laptop.run("HOME=/root knot spaces list --json"));
  assert.deepEqual(
    spaces.map(({ name, zone, state }: Record<string, string>) => `${name} ${zone} ${state}`).sort(),
    ["shop-au au running", "shop-eu eu running", "shop-us us running"],
  );
  const countRepositories = "find /var/lib/knot/snapshots -name config -type f | wc -l";
  assert.equal(await machines.au.run(countRepositories), "0");
  assert.ok(Number(await machines.eu.run(countRepositories)) + Number(await machines.us.run(countRepositories)) > 0);
  for (const name of SERVERS) {
    await until(`${name} has a backup`, TIMEOUT_MS, () => machines[name].run("ls /var/backups/knot/*.backup"));
    assert.equal(await machines[name].run("stat -c '%U:%G %a' /etc/knot/knot.toml"), "root:knot 640");
  }
});
