/** Compose keys, upstream's image conventions and the docker-style commands, on real engines. */
import assert from "node:assert/strict";
import { type SpaceHost, withSpaceHost } from "../support/engines/space_host.ts";
import { Workstation } from "../support/engines/ssh_client.ts";
import { loadImage } from "../support/engines/test_images.ts";

const COMPOSE_JOB = `user: dev
working_dir: /app
entrypoint: ""
command: sleep 9999
environment: {A: 1, B: two words}
mem_limit: 0.25GB
shm_size: 96mb
tmpfs: /scratch:size=1m
read_only: true
cap_drop: [ALL]
security_opt: [no-new-privileges:true]
ulimits: {nofile: 512, nproc: 512}
group_add: ["77"]
sysctls: {net.core.somaxconn: 999}
extra_hosts: {db: 10.0.0.7, gateway: host-gateway}
ports: ["127.0.0.1:8080:80"]
volumes: ["home:/home/dev", /data]`;

async function composeKeys(host: SpaceHost): Promise<void> {
  const image = await loadImage(host.real, "compose", { Entrypoint: ["false"] });
  const space = await host.start(await host.template([`image: ${image}`, COMPOSE_JOB]));
  const checks = {
    'echo "$(whoami) $PWD $A $B"': "dev /app 1 two words",
    "df -m /dev/shm /scratch | awk 'NR > 1 { print $2 }'": "96\n1",
    "awk '/CapBnd|NoNewPrivs/ { print $2 + 0 }' /proc/self/status": "0\n1",
    "awk '/open files/ { print $4 }' /proc/1/limits": "512",
    "grep Groups /proc/1/status | grep -cw 77": "1",
    "cat /proc/sys/net/core/somaxconn": "999",
    "grep -c '10.0.0.7.db' /etc/hosts; grep -c ' / [^ ]* ro' /proc/mounts": "1\n1",
    "grep -c '^[0-9.]*.gateway$' /etc/hosts": "1",
    "touch ~/file /data/file && echo written": "written",
  };
  assert.equal(await space.run(Object.keys(checks).join("\n")), Object.values(checks).join("\n"));
  assert.equal((await host.api.get(space.path)).published_ports[0].host_ip, "127.0.0.1");
}

/** The engine has its own network, so the agent archive reaches the container through a mount. */
async function upstreamImage(host: SpaceHost, { home }: Workstation): Promise<void> {
  const response = await fetch(`${host.api.url}/agents/knot_agent_linux_amd64.zip`);
  await Deno.writeFile(`${home}/agent.zip`, response.body!);
  const entrypoint = `sleep 1; echo "$KNOT_USER:x:1234:1234::/home/$KNOT_USER:/bin/sh" >>/etc/passwd
    mkdir "/home/$KNOT_USER"; chown 1234 "/home/$KNOT_USER"; unzip -p /agent.zip >/bin/knot; chmod +x /bin/knot
    su "$KNOT_USER" -c 'knot agent start' & wait $!`;
  const image = await loadImage(host.real, "upstream", { Entrypoint: ["sh", "-ec", entrypoint, "knot-entrypoint"] });
  const path = `${home}/spaces/\${{ .space.id }}`;
  const { template_id } = await host.api.create("/api/templates", {
    name: "upstream",
    platform: "container",
    volumes: `paths: ["${path}"]`,
    job: `image: ${image}
volumes: ["${path}:/home/", "${home}/agent.zip:/agent.zip"]
environment: ["KNOT_USER=\${{ .user.username }}", "KNOT_SERVER=\${{ .server.url }}", "FROM=\${{ .server.base_image_registry }}"]`,
    on_create_script: "whoami",
  });
  const space = await host.start(template_id, { user_id: await host.user("ana") });
  assert.equal(await space.run('touch file; echo "$(id -u) $USER $PWD ${FROM##*/}"'), "1234 ana /home/ana paularlott");
  assert.equal((await Deno.stat(`${home}/spaces/${space.id}/ana/file`)).uid, 1234);
  assert.match(JSON.stringify(await host.api.get(`${space.path}/logs?source=setup&follow=true`)), /"ana\\?"/);
}

async function dockerConventions(host: SpaceHost, machine: Workstation): Promise<void> {
  const image = await loadImage(host.real, "cli", {});
  const command = [
    "sh",
    "-c",
    "yes € | head -n 150000 | tr -d '\\n'; echo; echo last; touch /tmp/logged; exec sleep 9999",
  ];
  const space = await host.start(await host.template([`image: ${image}`, `command: ${JSON.stringify(command)}`]), {
    name: "box",
  });
  await space.run("mkdir shop; ln -s /etc/group link; until [ -e /tmp/logged ]; do sleep 0.1; done");
  assert.equal(
    await machine.run(
      `echo in | knot spaces exec -i -e A=b box -w shop sh -c 'echo $PWD $A $(cat) "$@"' sh -w -- --help`,
    ),
    "/root/shop b in -w -- --help",
  );
  const missing = await machine.attempt("knot spaces exec box --workdir nowhere ls");
  assert.deepEqual([missing.code, missing.stdout], [126, ""]);
  await machine.run(`mkdir -p src/sub out; echo a >src/sub/a; ln -s /etc/passwd src/absolute
    knot spaces cp src box:app/new/; knot spaces cp src/. box:/root/shop; tar -c src | knot spaces cp - box:/app`);
  assert.equal(
    await space.run("cat /app/new/sub/a shop/sub/a /app/src/sub/a; readlink shop/absolute"),
    "a\na\na\n/etc/passwd",
  );
  assert.equal(
    await machine.run(`knot spaces cp box:/app/new/. out; cat out/sub/a; readlink out/absolute
      knot spaces cp box:/app/new/sub/a - | tar -xO; knot spaces cp -L box:/root/link copy; test ! -L copy; tail -n 1 copy`),
    "a\n/etc/passwd\na\ndev:x:1001:",
  );
  for (const paths of ["src/sub/a box:/none/", "src box:/none/deeper", "box:/etc/group none/"]) {
    assert.match((await machine.attempt(`knot spaces cp ${paths}`)).stderr, /no directory/, paths);
  }
  const lines = (await machine.run("knot spaces logs -n all box")).split("\n");
  // Docker's log file itself replaces a character that straddles two of its 16 KiB entries.
  assert.deepEqual(lines.map((line) => line.replace(/^[€\ufffd]{150000,}$/, "long").slice(0, 80)), ["long", "last"]);
}

/** Uses the space of {@link dockerConventions}. */
async function execModes(machine: Workstation): Promise<void> {
  const inTerminal =
    `stty rows 30 cols 100; knot spaces exec -it box sh -c 'tty; until stty size | grep 100; do sleep 0.1; done; exit 7'`;
  const { code, stdout } = await machine.attempt(`script -qec "${inTerminal}" /dev/null`);
  assert.equal(code, 7);
  assert.match(stdout, /\/dev\/pts\/\d+.*30 100/s);
  assert.equal(await machine.run("knot spaces exec -t box echo quick"), "quick");
  await machine.run("knot spaces exec -d box sh -c 'until [ -e go ]; do sleep 0.1; done; touch finished'");
  await machine.run(
    "knot spaces exec -t box sh -c 'test -t 1 && touch go && until [ -e finished ]; do sleep 0.1; done'",
  );
  assert.equal((await machine.attempt("knot spaces exec -d box missing")).code, 127);
}

for (const name of ["docker", "podman"] as const) {
  Deno.test(`templates and commands on ${name}`, (test) =>
    withSpaceHost(name, async (host) => {
      await using machine = await Workstation.create(host.api);
      await test.step("Compose keys take effect in the container", () => composeKeys(host));
      await test.step("an upstream-style image stays up, and commands run as KNOT_USER", () =>
        upstreamImage(host, machine));
      await test.step("exec, cp and logs follow docker's conventions", () => dockerConventions(host, machine));
      await test.step("exec allocates a terminal, or detaches", () => execModes(machine));
    }));
}
