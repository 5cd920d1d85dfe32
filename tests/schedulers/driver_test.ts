import assert from "node:assert/strict";
import { effectiveEgress } from "../../src/model/templates/mod.ts";
import { renderWorkload } from "../fakes/rendered_workload.ts";
import { until } from "../support/mod.ts";
import { IMAGE, openDriver, SCHEDULER } from "./sandbox.ts";
import { TestSpace } from "./test_space.ts";

const JOB = `image: ${IMAGE}\n`;

Deno.test(`${SCHEDULER}: values that look like interpolation arrive unchanged in environment and arguments`, async () => {
  using driver = openDriver();
  const value =
    '${HOME} $${A} $$${A} ${node.unique.id} ${NOMAD_JOB_ID} ${upper("a")} %{if true}a%{endif} %%{ {{ env "A" }} $(A) $$(A) $$ \\ \' é\n$';
  const job = `${JOB}environment:\n  - A=a\n  - V=\${{ .custom.value }}
command: [sh, -c, 'printf %s "$0" >/tmp/arg; trap exit TERM; sleep 999 & wait', "\${{ .custom.value }}"]`;
  await using space = await TestSpace.create(driver, { job, custom: { value } });
  assert.equal(await space.run('printf %s "$V"'), value);
  assert.equal(await space.run("cat /tmp/arg"), value);
});

Deno.test(`${SCHEDULER}: the job's keys take effect, and an unprivileged user can write to the tools directory`, async () => {
  using driver = openDriver();
  const job = `${JOB}hostname: box
user: "1234:5678"
group_add: ["99"]
working_dir: /etc
read_only: true
init: true
tmpfs: [/scratch]
shm_size: 16M
memory: 64M
cpus: 0.5
dns: [10.99.0.1]
dns_search: [example.test]
extra_hosts: ["db:10.99.0.7"]
labels: { team: web }
sysctls: { net.ipv4.ip_unprivileged_port_start: "81" }
security_opt: [no-new-privileges]
cap_drop: [ALL]
ports: ["18080:80"]`;
  await using space = await TestSpace.create(driver, { job });
  const output = await space.run(`hostname; id; pwd; touch /tmp/x 2>&1; touch /scratch/x /.knot/x && echo writable
    df -k /dev/shm; cat /etc/resolv.conf /etc/hosts /proc/sys/net/ipv4/ip_unprivileged_port_start /proc/self/status`);
  const expected = [
    /^box$/m,
    /uid=1234 gid=5678 groups=.*99/,
    /^\/etc$/m,
    /Read-only/,
    /writable/,
    / 16384 /,
    /search example.test/,
    /10.99.0.7\s+db/,
    /^81$/m,
    /NoNewPrivs:\s+1/,
    /CapBnd:\s+0+$/m,
  ];
  for (const pattern of expected) assert.match(output, pattern);
  const instance = await space.reaches("running");
  assert.deepEqual(instance.ports, [{ hostPort: 18080, containerPort: 80, protocol: "tcp" }]);
  assert.equal((await driver.usage(instance)).memoryLimitBytes, 64 * 2 ** 20);
  await until("the exec wrappers are released", 60_000, async () => {
    const wrappers = await space.run("ps | awk '$NF == 3600 { print $1 }'");
    return wrappers === "" || await space.run(`sleep 3; kill -0 ${wrappers.split("\n")[0]} || echo gone`) === "gone\n";
  });
});

Deno.test(`${SCHEDULER}: unsupported keys are named, and nothing is created`, async () => {
  using driver = openDriver();
  const job = `${JOB}cpu_shares: 512\ndomainname: example.test\nvolumes: ["home:/root"]`;
  await assert.rejects(TestSpace.create(driver, { job }), { kind: "rejected", message: /domainname, cpu_shares/ });
  assert.deepEqual([await driver.instances(), await driver.volumes.list()], [[], []]);
});

Deno.test(`${SCHEDULER}: a stalled reader blocks its command, but no other one`, async () => {
  using driver = openDriver();
  await using space = await TestSpace.create(driver, { job: JOB });
  const script = "for mb in $(seq 200); do head -c 1000000 /dev/zero; echo $mb >>/tmp/sent; done";
  const process = await driver.exec(await space.reaches("running"), { command: ["sh", "-c", script] });
  const sentMb = await space.run(
    'until [ "$last" = "$(tail -1 /tmp/sent)" ] && [ "$last" ]; do last=$(tail -1 /tmp/sent); sleep 2; done; echo $last',
  );
  process.close();
  assert.ok(Number(sentMb) > 0 && Number(sentMb) < 100, `${sentMb} MB were buffered`);
});

const REASONS = {
  "no capacity": `${JOB}memory: 900G`,
  "image pull failed": "image: localhost:1/missing:1",
  "out of memory": `${JOB}memory: 16M\ncommand: [sh, -c, "sleep 1; exec tail /dev/zero"]`,
};

for (const [reason, job] of Object.entries(REASONS)) {
  Deno.test(`${SCHEDULER}: the status reports "${reason}"`, async () => {
    using driver = openDriver();
    await using space = await TestSpace.create(driver, { job });
    assert.notEqual((await space.reaches(new RegExp(`^${reason}`))).state, "running");
  });
}

Deno.test(`${SCHEDULER}: of ten concurrent claim swaps exactly one wins, and other clusters see no claim`, async () => {
  using driver = openDriver(), other = openDriver();
  const claims = driver.claims!;
  for (const round of ["create", "update"]) {
    const version = (await claims.read("key"))?.version;
    const won = await Promise.all(
      Array.from({ length: 10 }, (_, index) => claims.swap("key", version, `${round} ${index}`)),
    );
    assert.equal(won.filter(Boolean).length, 1);
    assert.deepEqual((await claims.list()).map(({ key, value }) => [key, value]), [[
      "key",
      `${round} ${won.indexOf(true)}`,
    ]]);
    assert.equal(await claims.swap("key", version, undefined), false);
  }
  assert.deepEqual(await other.claims!.list(), []);
  assert.equal(await claims.swap("key", (await claims.read("key"))!.version, undefined), true);
  assert.equal(await claims.read("key"), undefined);
});

Deno.test(`${SCHEDULER}: an egress list is rejected, and only Nomad enforces "none"`, async () => {
  using driver = openDriver();
  const workload = await renderWorkload({ job: `${JOB}ports: ["18081:80"]\ndns: [10.99.0.1]` });
  const rejection = { kind: "rejected", message: /cannot enforce the space's egress restriction/ };
  const listed = new TestSpace(driver, { ...workload, egress: effectiveEgress(["pypi.org"], "open") });
  await assert.rejects(listed.submit(), rejection);
  await using space = new TestSpace(driver, { ...workload, egress: [] });
  if (driver.name !== "nomad") return await assert.rejects(space.submit(), rejection);
  await space.submit();
  assert.equal(await space.run("ip -o address | awk '$2 != \"lo\"'; ip route; echo end"), "end\n");
  const { isRestricted, ports } = await space.reaches("running");
  assert.deepEqual([isRestricted, ports], [true, []]);
});
