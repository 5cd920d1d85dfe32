/** Ordinary tools reach listed destinations without proxy settings. They are only told to trust the stand-ins. */
import assert from "node:assert/strict";
import type { Denial } from "../../src/model/spaces/mod.ts";
import { writeFiles } from "../support/devcontainers/forge.ts";
import { startEgressLab, startRestricted } from "../support/egress/lab.ts";
import { ADDRESSES, type Outside } from "../support/egress/outside.ts";

/** Publishes a repository and three packages, and starts SSH and PostgreSQL. */
async function startServices(outside: Outside): Promise<void> {
  await writeFiles(outside.directory, {
    "src/package/package.json": { name: "greeter", version: "1.0.0" },
    "src/greeter-1.0.dist-info/METADATA": "Metadata-Version: 2.1\nName: greeter\nVersion: 1.0\n",
    "src/greeter-1.0.dist-info/WHEEL": "Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n",
    "src/greeter-1.0.dist-info/RECORD": "",
    "src/deb/DEBIAN/control": "Package: greeter\nVersion: 1\nArchitecture: all\nMaintainer: a\nDescription: a\n",
    "www/simple/greeter/index.html": '<a href="/greeter-1.0-py3-none-any.whl">greeter-1.0-py3-none-any.whl</a>',
    "www/npm/greeter": {
      name: "greeter",
      "dist-tags": { latest: "1.0.0" },
      versions: {
        "1.0.0": { name: "greeter", version: "1.0.0", dist: { tarball: "https://npm.shop.test/greeter.tgz" } },
      },
    },
  });
  await outside.run(`cd src; tar -czf ../www/greeter.tgz package
    python3 -m zipfile -c ../www/greeter-1.0-py3-none-any.whl greeter-1.0.dist-info
    dpkg-deb -b deb ../www/greeter.deb
    { cat deb/DEBIAN/control; echo Filename: greeter.deb; stat -c 'Size: %s' ../www/greeter.deb
      echo "SHA256: $(sha256sum <../www/greeter.deb | cut -d' ' -f1)"; } >../www/Packages
    git init -qb main; git add package; git -c user.name=a -c user.email=a commit -qm first
    cd ..; git clone -q --bare src www/shop.git; git -C www/shop.git update-server-info
    for key in host_key www/key; do ssh-keygen -qt ed25519 -N '' -f $key; done
    unshare --mount sh -c 'mount -t tmpfs tmpfs /run; mkdir -m 755 /run/sshd; /usr/sbin/sshd -f /dev/null -h $PWD/host_key \\
      -o AuthorizedKeysFile=$PWD/www/key.pub -o StrictModes=no -o PidFile=none -o "ForceCommand=git upload-pack $PWD/www/shop.git"'
    install -d -o nobody db; cd db; bin=$(ls -d /usr/lib/postgresql/*/bin | tail -n 1)
    setpriv --reuid nobody sh -ec "$bin/initdb -D . -U postgres -A trust --no-sync; echo host all all all trust >pg_hba.conf
      $bin/pg_ctl -D . -l log -o '-h 0.0.0.0 -k $PWD -c shared_memory_type=mmap -c dynamic_shared_memory_type=mmap' start"`);
}

const ssh = "ssh -i key -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null";
const apt = "apt-get -o Dir=$PWD -o APT::Sandbox::User=root";
const psql = (host: string) => `/usr/lib/postgresql/*/bin/psql -h ${host} -U postgres -Atc 'select 1'`;

/** For each tool: a script that takes a host, a host that is listed for it, and one that is not. */
const TOOLS = {
  "Git over HTTPS": [
    (host: string) => `git clone https://${host}/shop.git && test -d shop/package`,
    "git.shop.test",
    "neighbor.test",
  ],
  "Git over SSH": [
    (host: string) =>
      `curl -so key https://git.shop.test/key; chmod 600 key
      GIT_SSH_COMMAND='${ssh}' git clone root@${host}:shop.git && test -d shop/package`,
    "git.shop.test",
    ADDRESSES.elsewhere,
  ],
  npm: [
    (host: string) =>
      `npm install --no-audit --no-update-notifier --fetch-retries=0 --cache=cache --registry=https://${host}/npm greeter`,
    "npm.shop.test",
    "neighbor.test",
  ],
  pip: [
    (host: string) =>
      `/usr/bin/python3 $(ls /usr/share/python-wheels/pip-*.whl)/pip install --disable-pip-version-check --retries 0 \\
        --no-cache-dir --target . --index-url https://${host}/simple greeter`,
    "pypi.shop.test",
    "neighbor.test",
  ],
  apt: [
    (host: string) =>
      `mkdir -p etc/apt var/lib/apt/lists var/cache/apt; echo 'deb [trusted=yes] http://${host} ./' >etc/apt/sources.list
      ${apt} -o Acquire::Retries=0 update && ${apt} download greeter && test -s greeter_1_all.deb`,
    "deb.shop.test",
    "neighbor.test",
  ],
  psql: [psql, "db.shop.test", ADDRESSES.elsewhere],
  "psql in a private range": [psql, "intranet.shop.test", ADDRESSES.mesh],
  "Node's fetch": [
    (host: string) => `node -e 'fetch("https://${host}").then((response) => process.exit(response.ok ? 0 : 1))'`,
    "npm.shop.test",
    "neighbor.test",
  ],
} as const;

const LIST = [
  ...["git", "npm", "pypi", "deb", "intranet"].map((name) => `${name}.shop.test`),
  ...["git.shop.test:22", "db.shop.test:5432", "10.77.0.0/16:5432"],
];

Deno.test("tools without settings reach listed hosts and no others", async (t) => {
  await using stack = new AsyncDisposableStack();
  const { hosts, outside, job } = await startEgressLab(stack, ["docker", "podman"]);
  await startServices(outside);
  for (const host of hosts) {
    const { name } = host.real, space = await startRestricted(host, job, { name, egress: LIST });
    await space.run("echo root:x:0:0::/root:/bin/sh >/etc/passwd");
    const attempt = (script: string) => space.run(`cd "$(mktemp -d)"; (${script}) 2>&1; echo "exit $?"`);
    for (const [tool, [script, listed, unlisted]] of Object.entries(TOOLS)) {
      await t.step(`${name}: ${tool}`, async () => {
        assert.match(await attempt(script(listed)), /exit 0$/);
        assert.match(await attempt(script(unlisted)), /exit [1-9]\d*$/);
      });
    }
    await t.step(`${name}: the denials and the resolver's log have no surprises`, async () => {
      const { denials }: { denials: Denial[] } = await host.api.get(`${space.path}/egress`);
      assert.deepEqual(denials.map(({ entry }) => entry).sort(), [
        `${ADDRESSES.mesh}:5432`,
        `${ADDRESSES.elsewhere}:22`,
        `${ADDRESSES.elsewhere}:5432`,
        "neighbor.test",
      ]);
      const listed = LIST.map((entry) => entry.split(":")[0]);
      assert.deepEqual((await outside.queries()).filter((name) => !listed.includes(name)), []);
    });
  }
});
