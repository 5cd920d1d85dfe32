import assert from "node:assert/strict";
import { JOB_VALUES } from "../../../../tests/fakes/job_values.ts";
import { VirtualClock } from "../../../../tests/fakes/virtual_clock.ts";
import type { JobContainer } from "../container_spec.ts";
import type { JobValues } from "../job_values.ts";
import { renderJob } from "../render_job.ts";
import { validateText } from "../validate_text.ts";
import { YamlReader } from "../yaml_reader.ts";

const GIB = 2 ** 30;
const yaml = new YamlReader(new VirtualClock());

async function render(job: string, values: Partial<JobValues> = {}) {
  const rendered = await renderJob({ job, volumes: "" }, { ...JOB_VALUES, ...values }, yaml);
  assert.ok(rendered.kind === "ready", JSON.stringify(rendered));
  return rendered;
}

Deno.test("Compose keys and spellings set the corresponding fields and no others", async () => {
  const tcp = (hostPort: number, containerPort: number) => ({ hostPort, containerPort, protocol: "tcp" as const });
  const cases: Array<[string, Partial<JobContainer>]> = [
    ["environment: {A: 1, B: true, C: , D: a=b}", { environment: ["A=1", "B=true", "C=", "D=a=b"] }],
    ["x-env: &env {A: 1, B: 2}\nenvironment: {<<: *env, B: 3}", { environment: ["A=1", "B=3"] }],
    ["memory: 4GB\nshm_size: 1.5gb", { memoryBytes: 4 * GIB, shmSizeBytes: 1.5 * GIB }],
    ["mem_limit: 2Gi\nmemswap_limit: -1", { memoryBytes: 2 * GIB, memorySwapBytes: -1 }],
    ["deploy: {resources: {limits: {cpus: '0.5', memory: 1g, pids: 9}}}", {
      cpus: 0.5,
      memoryBytes: GIB,
      pidsLimit: 9,
    }],
    ["ports: [3000, '90-91:80-81']", { ports: [tcp(0, 3000), tcp(90, 80), tcp(91, 81)] }],
    ["ports: ['127.0.0.1:8080:80']", { ports: [{ ...tcp(8080, 80), hostIp: "127.0.0.1" }] }],
    ["ports: ['[::1]::80']", { ports: [{ ...tcp(0, 80), hostIp: "::1" }] }],
    ["ports: [{target: 80, published: '81'}]\nexpose: [53/udp]", { ports: [tcp(81, 80)], expose: ["53/udp"] }],
    ["user: 1000:1000\nworking_dir: /app\ninit: false", { user: "1000:1000", workingDir: "/app", init: false }],
    [`command: sh -c 'a && b' "c \\"d" e\\ f ''`, { command: ["sh", "-c", "a && b", 'c "d', "e f", ""] }],
    ["command: echo ${{ .var.registry_password }}", { command: ["echo", String(JOB_VALUES.var.registry_password)] }],
    ["entrypoint: /init -v", { entrypoint: ["/init", "-v"] }],
    ["entrypoint: ''", { entrypoint: [] }],
    ["entrypoint:", {}],
    ["cap_add: [sys_ptrace]\ncap_drop: [all]", { capAdd: ["CAP_SYS_PTRACE"], capDrop: ["ALL"] }],
    ["security_opt: [seccomp:unconfined, no-new-privileges:true]", {
      securityOpt: ["seccomp=unconfined", "no-new-privileges"],
    }],
    ["devices: [/dev/kvm:r]", { devices: [{ host: "/dev/kvm", container: "/dev/kvm", permissions: "r" }] }],
    ["devices: [{source: /dev/a, target: /dev/b}]", { devices: [{ host: "/dev/a", container: "/dev/b" }] }],
    ["cpu_quota: 25000\ncpu_period: 50000", { cpus: 0.5 }],
    ["cpu_count: 2", { cpus: 2 }],
    ["cpus: 0\nenvironment: [TERM]", {}],
    ["extra_hosts: {a: [10.0.0.7, '::1']}", { extraHosts: ["a:10.0.0.7", "a:::1"] }],
    ["gpus: all", { gpus: [{ count: -1, deviceIds: [], capabilities: ["gpu"] }] }],
    ["deploy: {resources: {reservations: {devices: [{driver: nvidia, device_ids: ['1'], capabilities: [gpu]}]}}}", {
      gpus: [{ driver: "nvidia", count: 0, deviceIds: ["1"], capabilities: ["gpu"] }],
    }],
    ["extra_hosts: ['a=::1', 'b:host-gateway']", { extraHosts: ["a:::1", "b:host-gateway"] }],
    ["extra_hosts: {db: 10.0.0.7}\ndns: 10.0.0.53", { extraHosts: ["db:10.0.0.7"], dns: ["10.0.0.53"] }],
    ["network_mode: host", { network: "host" }],
    ["networks: [backend]", { network: "backend" }],
    ["tmpfs: /run:size=1m\nread_only: true", { tmpfs: { "/run": "size=1m" }, readOnly: true }],
    ["volumes: [{type: tmpfs, target: /t, tmpfs: {size: 1k}}]", { tmpfs: { "/t": "size=1024" } }],
    ["volumes: [{type: bind, source: /a, target: /b, read_only: true}]", {
      mounts: [{ source: "/a", target: "/b", modes: ["ro"] }],
    }],
    ["ulimits: {nproc: 9, nofile: {soft: 1, hard: 2}}", {
      ulimits: [{ name: "nproc", soft: 9, hard: 9 }, { name: "nofile", soft: 1, hard: 2 }],
    }],
    ["sysctls: [net.core.somaxconn=9]\nlabels: [a=b, c]", {
      sysctls: { "net.core.somaxconn": "9" },
      extraLabels: { a: "b", c: "" },
    }],
    ["stop_signal: SIGINT\nstop_grace_period: 1m30s", { stopSignal: "SIGINT", stopGracePeriodMs: 90_000 }],
  ];
  const { container: plain } = await render("image: a");
  for (const [lines, expected] of cases) {
    assert.deepEqual((await render(`image: a\n${lines}`)).container, { ...plain, ...expected }, lines);
  }
});

Deno.test("a Compose file with one service is equivalent to that service", async () => {
  const service = "{image: a, pull_policy: always, volumes: ['data:/data']}";
  assert.deepEqual(
    await render(`version: '3'\nservices:\n  app: ${service}\nvolumes:\n  data:`),
    await render(service),
  );
});

Deno.test("a volume's owner follows from the values in its name, and its key survives renames", async () => {
  const renamed = {
    user: { ...JOB_VALUES.user, username: "bea" },
    space: { ...JOB_VALUES.space, name: "api" },
    template: { ...JOB_VALUES.template, name: "Go" },
  };
  for (
    const [source, owner] of [
      ["${{ .user.username }}-home:", "user"],
      ["${{ .user.id }}-${{ .custom.team }}:", "user"],
      ["${{ toUpper .user.username }}:", "user"],
      ["${{ .user.username }}-${{ .space.name }}:", "space"],
      ["${{ slice (print .custom.team .space.name) 0 6 }}:", "space"],
      ["", "space"],
      ["${{ .template.name }}-${{ .custom.team }}:", "everybody"],
      ["cache:", "everybody"],
    ]
  ) {
    const job = `image: a\nvolumes:\n  - ${source}/data`;
    const [before] = (await render(job)).volumes, [after] = (await render(job, renamed)).volumes;
    assert.deepEqual([after.owner, after.key], [owner, before.key], source);
  }
});

Deno.test("a variable can hold a directory on either side of a mount", async () => {
  const values = { var: { base: "/srv/dev", sub: "a/b", cache: "npm" } };
  for (
    const [mount, source, target] of [
      ["${{ .var.base }}/x:/y", "/srv/dev/x", "/y"],
      ["${{ .var.base }}:${{ .var.base }}", "/srv/dev", "/srv/dev"],
      ["/srv/${{ .var.sub }}:/${{ .var.sub }}", "/srv/a/b", "/a/b"],
      ["{type: bind, source: '${{ .var.base }}', target: /y}", "/srv/dev", "/y"],
      ["${{ .var.cache }}:/y", "npm", "/y"],
    ]
  ) {
    const job = `image: a\nvolumes:\n- ${mount}`;
    assert.deepEqual((await render(job, values)).container.mounts, [{ source, target, modes: [] }]);
    assert.deepEqual(validateText(job, { format: "job" }).errors, []);
  }
});

Deno.test("a variable cannot leave its directory, and a custom field cannot borrow its slashes", async () => {
  const values = {
    ...JOB_VALUES,
    var: { base: "/srv", up: "a/../..", modes: "/a:/b", relative: "a/b", empty: "" },
    custom: { path: "/etc" },
  };
  for (
    const source of [
      "/srv/${{ .var.up }}",
      "${{ .var.modes }}",
      "${{ .var.relative }}/x",
      "${{ .var.empty }}/etc",
      "${{ .var.base }}-cache",
      "${{ .var.base }}/${{ .custom.path }}",
      "${{ or .custom.path .var.base }}",
      "${{ slice (print .var.base .custom.path) 4 }}",
    ]
  ) {
    const { kind } = await renderJob({ job: `image: a\nvolumes:\n- ${source}:/y`, volumes: "" }, values, yaml);
    assert.equal(kind, "broken", source);
  }
});

Deno.test("settings that have no effect are named", () => {
  for (
    const [line, level, message] of [
      ["environment: [TERM]", "warnings", /TERM is ignored/],
      ["command: sh -c 'echo $$HOME'", "warnings", /not an escape/],
      ["develop: {}", "warnings", /develop is ignored/],
      ["domainname: example.com", "warnings", /ignored by Podman/],
      ["gpus: all", "errors", /podman driver does not support gpus/],
      ["runtime: runsc", "errors", /podman driver does not support runtime/],
    ] as const
  ) {
    assert.match(validateText(`image: a\n${line}`, { format: "job", platform: "podman" })[level][0].message, message);
  }
});

Deno.test("Compose interpolation in the environment is a warning", () => {
  const warnings = (value: string) => validateText(`image: a\nenvironment:\n  A: ${value}`, { format: "job" }).warnings;
  for (const value of ["${PORT:-80}", "/opt/bin:$PATH"]) assert.match(warnings(value)[0].message, /not interpolated/);
  for (const value of ["${{ .var.port }}", "pa$WORD"]) assert.deepEqual(warnings(value), []);
});
