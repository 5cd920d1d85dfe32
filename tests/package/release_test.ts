import assert from "node:assert/strict";
import { basename } from "node:path";
import product from "../../deno.json" with { type: "json" };
import { smokeTestAgent } from "../../tools/build/smoke_agent.ts";
import { runProgram } from "../../tools/build/subprocess.ts";
import { buildDeb, DEBIAN_ARCHITECTURES } from "../../tools/release/deb.ts";
import { until } from "../../tools/local_cluster/deadline.ts";
import { startEngine } from "../support/engines/real_engine.ts";
import { tempDirectory } from "../fakes/temp_directory.ts";
import { bootMachine, bootstrapDebian } from "./debian_machine.ts";

const TIMEOUT_MS = 120_000;

Deno.test("the release's artifacts", async (t) => {
  using directory = tempDirectory();
  const [outputDir, root] = [`${directory.path}/release`, `${directory.path}/debian`];
  const { target } = Deno.build;
  // A plain `deno` stands in for the runtime: `deno compile` accepts it, but the result does not start knot.
  const release = [Deno.execPath(), "task", "release", "--target", target, "--output", outputDir];
  const [buildLog] = await Promise.all([
    runProgram("env", [`DENORT_BIN=${Deno.execPath()}`, ...release]),
    bootstrapDebian(root),
  ]);
  const executable = `${outputDir}/knot-${product.version}-${target}`;
  const cacheVariable = `XDG_CACHE_HOME=${directory.path}`;
  const knot = (...args: string[]) => runProgram("env", [cacheVariable, executable, ...args]);

  await t.step("a compiled form that fails the smoke test is reported and replaced", async () => {
    assert.match(buildLog, /The compiled form failed: "knot version --verbose".*Falling back.*smoke test passed/s);
    assert.match(await knot("version", "--verbose"), /Build: +self-extracting/);
  });

  await t.step("the agent works with the entry point and V8 flags of the compiled form", async () => {
    using _listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
    await smokeTestAgent({ directory: executable, startScript: `${cacheVariable} exec "$1" internal-agent "$2" $$` });
  });

  await t.step("SHA256SUMS covers the executable and the package", async () => {
    assert.equal((await runProgram("sha256sum", ["--check", "SHA256SUMS"], outputDir)).match(/: OK/g)?.length, 2);
  });

  await t.step("the executable, the package and the release carry the same license notices", async () => {
    const notices = (await Deno.readTextFile(`${outputDir}/LICENSES.txt`)).trim();
    for (const title of [/^Deno /m, /^ssh2 /m, /^tweetnacl /m, /^Web UI: xterm/m]) assert.match(notices, title);
    const extract = "dpkg-deb --fsys-tarfile *.deb | tar -xO ./usr/share/doc/knot/copyright";
    assert.ok(await runProgram("sh", ["-c", extract], outputDir) === notices);
    assert.ok(await knot("version", "--licenses") === notices);
  });

  await t.step("the Dockerfile builds an image that serves as a non-root user, and joins with a token", async () => {
    await using engine = await startEngine("docker");
    await Deno.copyFile(executable, `${outputDir}/knot`);
    const shell = (script: string) =>
      runProgram("env", [
        `DOCKER_HOST=${engine.host}`,
        "DOCKER_BUILDKIT=0",
        "sh",
        "-ec",
        script,
        "sh",
        root,
        outputDir,
      ]);
    await shell(`tar -C "$1" -c . | docker import - base
      docker build --build-arg BASE_IMAGE=base -f deploy/Dockerfile -t knot "$2"
      docker network create cluster
      docker run --detach --name knot --network cluster -e KNOT_CLUSTER_ADVERTISE_ADDR=knot:3100 \\
        -e KNOT_CLUSTER_KEY="$(docker run --rm knot genkey)" knot`);
    await until("the server offers setup", TIMEOUT_MS, () => shell("docker exec knot cat /var/lib/knot/setup-token"));
    assert.equal(await shell("docker exec knot id -un"), "knot");

    await shell("echo a-long-password | docker exec -i knot knot admin create-user ann ann@example.com --admin");
    const token = await shell("docker exec knot knot cluster invite");
    // The second container stands for an upgraded image: it has only the volumes of the first, and a spent token.
    for (const _container of ["first", "second"]) {
      await shell(`docker run --detach --name joiner --network cluster -v config:/etc/knot -v data:/var/lib/knot \\
        -e KNOT_CLUSTER_ADVERTISE_ADDR=joiner:3100 -e KNOT_JOIN_TOKEN=${token} knot`);
      await until("it has the user", TIMEOUT_MS, () => shell("docker exec joiner knot admin sign-in-link ann"));
      await shell("docker stop joiner; docker rm joiner");
    }
  });

  await t.step("the package installs, runs and upgrades under systemd, and removing it keeps the data", async () => {
    await using machine = await bootMachine(root, outputDir);
    const waitFor = (script: string) =>
      until(script, TIMEOUT_MS, () => machine.run(script)).catch(async (error) => {
        console.log(await machine.run("journalctl -u knot -n 30 --no-pager"));
        throw error;
      });
    const mainPid = () => machine.run("systemctl show --property MainPID --value knot");
    await machine.run("dpkg -i /mnt/*.deb; systemctl is-enabled knot");
    await waitFor("test -S /var/lib/knot/knot.sock");
    await machine.run("echo a-long-password | knot admin create-user ann ann@example.com --admin");
    const firstPid = await mainPid();
    assert.match(await machine.run(`cat /proc/${firstPid}/status`), /^Uid:\s+[1-9].*NoNewPrivs:\s+1\nSeccomp:\s+2/ms);

    await machine.run(`printf '[server.backup]\\ndir = "/var/backups/knot"\\n' >> /etc/knot/knot.toml`);
    const architecture = DEBIAN_ARCHITECTURES[target]!;
    const upgrade = await buildDeb({
      executable,
      version: `${product.version}+1`,
      architecture,
      outputDir,
      compression: "none",
    });
    await machine.run(`dpkg -i /mnt/${basename(upgrade)}`);
    await waitFor("ls /var/backups/knot/*.backup /var/lib/knot/knot.sock");
    assert.notEqual(await mainPid(), firstPid);
    await machine.run("knot ping; knot admin sign-in-link ann");

    await machine.run("dpkg --purge knot-server");
    assert.equal(await mainPid(), "0");
    await machine.run("test ! -e /usr/bin/knot; test -s /var/lib/knot/knot.db; test -s /etc/knot/knot.toml");
  });
});
