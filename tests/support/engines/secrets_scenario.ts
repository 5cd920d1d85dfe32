/** Personal secrets in a real space. One scenario serves every driver, and dev containers. */
import assert from "node:assert/strict";
import { type ApiClient, type Server, until } from "../mod.ts";
import { watchArguments } from "./argument_watch.ts";
import { takeSnapshot } from "./snapshots.ts";
import { HostedSpace } from "./space_host.ts";
import { expectSetup, setupLog } from "./space_setup.ts";
import { DEADLINE_MS, type Workstation } from "./ssh_client.ts";
import { shell } from "./web_cluster.ts";

/** Part of every value, so that one search finds any of them. */
export const NEEDLE = `needle${crypto.randomUUID().slice(0, 8)}`;
const TOKEN = `${NEEDLE}-it's "$(touch pwned)" \\n é`, FILE = `first-line\n${NEEDLE}-second-line\n`;

/** Prints the variable from the environment. BusyBox has no `printenv`. */
export const PRINT_TOKEN = "env | sed -n s/^API_TOKEN=//p";

/** Prints both secrets, the variable in two writes. Use it as the template's start script. */
export const PRINT_SECRETS = `printf 'token=%s' "\${API_TOKEN%%-*}"; sleep 0.3; echo "-\${API_TOKEN#*-}."
cat ~/.config/tool/key`;

/** A space with a home volume, whose server has `server.encrypt` and takes snapshots. */
export interface SecretsScene {
  readonly api: ApiClient;
  readonly machine: Workstation;
  readonly servers: readonly Server[];
  /** Not started yet. */
  readonly space: string;
  /** A directory on one of the space's volumes. */
  readonly volume: string;
  /** Holds all data of the engine or scheduler: volumes, containers with their metadata, and logs. */
  readonly runtimeDirectory: string;
  /** Runs while the space has its first secrets, before the search. */
  readonly more?: () => Promise<void>;
}

/** Checks that secrets arrive, change and leave, and that their values are stored and listed nowhere. */
export async function checkSecrets(scene: SecretsScene): Promise<void> {
  const { api, machine, space } = scene, hosted = new HostedSpace(api, space);
  const run = (script: string) => shell(api, space, script);
  const set = async (input: object) => {
    const { status, body } = await api.request("POST", "/api/users/whoami/secrets?wait=30s", input);
    assert.equal(status, 200, JSON.stringify(body));
  };
  await using watch = watchArguments(NEEDLE);
  await using typed = machine.start(`head -n 1 | knot secrets set API_TOKEN --space ${space}`);
  await typed.type(`${TOKEN}\n`);
  assert.equal((await typed.finished).code, 0);
  await set({ name: "KEY", value: FILE, file: "~/.config/tool/key", all_spaces: true });

  await hosted.act("start");
  await expectSetup(api, space, "succeeded");
  assert.match(await setupLog(api, space), /token=\*\*\*\..*"\*\*\*\\".*"\*\*\*\\"/);
  const read = `${PRINT_TOKEN}; cat ~/.config/tool/key; stat -Lc %a ~/.config/tool/key`;
  assert.equal(await run(read), `${TOKEN}\n${FILE}600\n`);
  await machine.run("knot ssh-config update --yes");
  assert.equal(await machine.run(`ssh knot.${space} '${PRINT_TOKEN}'`), TOKEN);
  await using terminal = machine.start(`script -qec 'knot spaces shell ${space}' /dev/null`);
  await terminal.type(`${PRINT_TOKEN}\n`);
  await terminal.waitForOutput(new RegExp(NEEDLE));
  await scene.more?.();
  await search(scene);

  const started = await run("cut -d ' ' -f 22 /proc/1/stat");
  await set({ name: "API_TOKEN", value: `${NEEDLE}-rotated` });
  assert.equal(await machine.run(`knot spaces exec ${space} -- sh -c '${PRINT_TOKEN}'`), `${NEEDLE}-rotated`);
  assert.equal(await run("cut -d ' ' -f 22 /proc/1/stat"), started, "The container is the same");
  await hosted.act("stop");
  await hosted.act("start");
  await expectSetup(api, space, "succeeded");
  assert.equal(await run(read), `${NEEDLE}-rotated\n${FILE}600\n`);

  await machine.run("knot secrets delete API_TOKEN --yes; knot secrets delete KEY --yes");
  await until("the secrets are gone", DEADLINE_MS, async () => {
    const left = `${PRINT_TOKEN}; ls -A ~/.config/tool; find /dev/shm /.knot-runner/run -name ".knot-secrets-*"`;
    assert.equal((await run(`(${left}) 2>/dev/null; true`)).trim(), ""); // A remoteEnv can leave the variable empty.
    return true;
  });
  assert.deepEqual([...watch.found], []);
}

/** Searches everything that is stored. A canary in the volume, the audit log and the database proves each search. */
async function search({ api, machine, servers, space, volume, runtimeDirectory }: SecretsScene): Promise<void> {
  const canary = `canary${crypto.randomUUID().slice(0, 8)}`;
  await shell(api, space, `echo ${canary} >${volume}/canary; sync ${volume}/canary`);
  const snapshot = await takeSnapshot(api, space);
  await Deno.writeTextFile(`${machine.home}/needle`, NEEDLE); // As an argument, it would be found itself.
  // The tmpfs of a running container can be mounted below the runtime's directory.
  const filesWith = (pattern: string, directories: readonly string[]) =>
    machine.run(`grep -rlsF -D skip --exclude-dir=shm ${pattern} ${directories.join(" ")} || true`);
  const dataDirectories = servers.map(({ dataDir }) => dataDir);
  assert.match(await filesWith(canary, [runtimeDirectory]), /\/canary$/m);
  assert.notEqual(await filesWith("API_TOKEN", dataDirectories), "");
  assert.equal(await filesWith("-f needle", [runtimeDirectory, ...dataDirectories]), "");

  const texts = {
    snapshot: await machine.run(
      `knot spaces snapshots ${space} --snapshot ${snapshot} --path ${volume} -o - | tr -d '\\0'`,
    ),
    audit: JSON.stringify(await api.get("/api/audit-logs")),
    secrets: JSON.stringify(await api.get("/api/users/whoami/secrets")),
    space: JSON.stringify([await api.get(`/api/spaces/${space}`), await api.get(`/api/spaces/${space}/logs`)]),
    setup: await setupLog(api, space),
    logs: servers.flatMap(({ process }) => process.lines).join("\n"),
  };
  assert.ok(texts.snapshot.includes(canary));
  assert.match(texts.audit, /Stored the secret API_TOKEN/);
  assert.deepEqual(Object.entries(texts).filter(([, text]) => text.includes(NEEDLE)).map(([name]) => name), []);
}
