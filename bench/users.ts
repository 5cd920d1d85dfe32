/** Measures whether one developer's SSH login and list of spaces cost more CPU in a cluster with more users. */
import assert from "node:assert/strict";
import { once } from "node:events";
import ssh2 from "ssh2";
import { systemEntropy } from "../src/base/mod.ts";
import { applyWrite, packRecord, recordId, type Value } from "../src/cluster/records/mod.ts";
import { shareElement } from "../src/model/spaces/mod.ts";
import { SESSION_COOKIE } from "../src/server/http/mod.ts";
import { newKey } from "../tests/fakes/ssh_server.ts";
import { createSshSpace, type SshFixture, startSshFixture, untilState } from "../tests/support/engines/ssh_fixture.ts";
import { ADMIN, type ApiClient, until } from "../tests/support/mod.ts";
import { storeRecords } from "../tests/support/seeded_records.ts";
import { cpuTimes } from "../tools/local_cluster/knot_process.ts";
import { quantile } from "./membership/row.ts";

const SIZES = [{ users: 200, spaces: 500 }, { users: 2_000, spaces: 5_000 }];
const RATIO_MAX = 1.5;
/** The median of these follows one round of warm-up. It leaves out a round that meets a resync. */
const ROUNDS = 3;
/** CPU time is counted in steps of 10 ms, so a round needs hundreds of milliseconds. */
const LOGINS = 40, LISTS = 200;
/** Every user has a space of this name, which is the worst case for a login by name. */
const NAME = "dev";
const DEADLINE_MS = 60_000;

interface Developer {
  readonly id: string;
  readonly api: ApiClient;
  readonly privateKey: string;
}

/** Runs the benchmark on two real servers and Docker. Returns 1 if a target is missed. */
export async function benchUsers(): Promise<number> {
  await using fixture = await startSshFixture("docker", "udp");
  await createSshSpace(fixture.host, "box");
  const { template_id, node_id, zone } = await fixture.host.get("/api/spaces/box");
  const developer = await createDeveloper(fixture, template_id);
  const costs: Array<Record<string, number>> = [];
  let seeded = { users: 0, spaces: 0 };
  for (const size of SIZES) {
    const records = population(size.users - seeded.users, size.spaces - seeded.spaces, { template_id, node_id, zone });
    for (const server of fixture.cluster.servers) await server.stop();
    for (const server of fixture.cluster.servers) await storeRecords(server.dataDir, records);
    await Promise.all(fixture.cluster.servers.map((server) => server.start().then(() => server.ready())));
    assert.equal((await fixture.host.get("/api/spaces?all_zones=true&limit=1")).count, size.spaces + 2);
    costs.push(await measure(fixture, developer));
    seeded = size;
  }
  const [small, large] = costs;
  for (const name of Object.keys(small)) {
    const [smallMs, largeMs, ratio] = [small[name], large[name], large[name] / small[name]].map((n) => n.toFixed(2));
    console.log(`${name}: ${smallMs} ms at 200 users, ${largeMs} ms at 2,000, ratio ${ratio} (target ${RATIO_MAX})`);
  }
  return Object.keys(small).every((name) => large[name] <= RATIO_MAX * small[name]) ? 0 : 1;
}

async function createDeveloper({ host }: SshFixture, template_id: string): Promise<Developer> {
  const { publicKey: ssh_public_key, privateKey } = newKey(), email = "dev@example.com", { password } = ADMIN;
  const { role_id } = (await host.get("/api/roles")).roles.find(({ name }: { name: string }) => name === "Developer");
  const user = { username: "developer", email, password, active: true, roles: [role_id], ssh_public_key };
  const { user_id: id } = await host.create("/api/users", user);
  const api = await host.signIn(email, password);
  await api.create("/api/spaces", { name: NAME, template_id });
  await api.request("POST", `/api/spaces/${NAME}/start`);
  await untilState(api, NAME, "running");
  return { id, api, privateKey };
}

/** Generates users with a key each, and stopped spaces of which every tenth is shared. */
function population(users: number, spaces: number, placement: Record<string, string>) {
  const wallMs = Date.now();
  const record = (kind: string, fields: Record<string, Value>, sets = {}) => {
    const id = recordId(wallMs, systemEntropy(16));
    const outcome = applyWrite(undefined, { op: "create", kind, id, fields, sets }, {
      nodeId: "5eed".repeat(8),
      wallMs,
    });
    assert(outcome.kind === "applied", outcome.kind);
    return { kind, id, packed: packRecord(outcome.state) };
  };
  const owners = Array.from({ length: users }, (_, index) => {
    const username = `user-${users}-${index}`;
    return record("user", {
      username,
      email: `${username}@example.com`,
      active: true,
      ssh_public_key: newKey().publicKey,
    });
  });
  const owned = Array.from({ length: spaces }, (_, index) => {
    const user_id = owners[index % users].id, guest = { kind: "user", id: owners[(index + 1) % users].id } as const;
    const name = index < users ? NAME : `space-${index}`;
    return record("space", { ...placement, name, user_id }, {
      shares: index % 10 ? [] : [shareElement(user_id, guest)],
    });
  });
  return [...owners, ...owned];
}

/** Returns the CPU milliseconds that the space's host spends on each operation. */
async function measure({ cluster, sshPorts }: SshFixture, developer: Developer): Promise<Record<string, number>> {
  const { id, api, privateKey } = developer, { pid } = cluster.servers[1].process;
  const logIn = async () => {
    const client = new ssh2.Client().connect({ host: "127.0.0.1", port: sshPorts.host, username: NAME, privateKey });
    await once(client, "ready");
    await once(client.end(), "close");
  };
  const list = async () => assert.equal((await api.get(`/api/spaces?all_zones=true&user_id=${id}`)).count, 1);
  const page = async () => {
    const response = await fetch(`${api.url}/spaces`, { headers: { Cookie: `${SESSION_COOKIE}=${api.token}` } });
    assert.match(await response.text(), /aria-label="Your spaces"/);
  };
  await until("the host has found its engine", DEADLINE_MS, () => logIn().then(() => true));
  const cpuMs = async () => (await cpuTimes([pid])).get(pid)!;
  const cost = async (count: number, operation: () => Promise<void>) => {
    const rounds: number[] = [];
    for (let round = 0; round <= ROUNDS; round++) {
      const beforeMs = await cpuMs();
      for (let done = 0; done < count; done++) await operation();
      rounds.push((await cpuMs() - beforeMs) / count);
    }
    return quantile(rounds.slice(1), 0.5);
  };
  return {
    "SSH login by space name": await cost(LOGINS, logIn),
    "Own list in the API": await cost(LISTS, list),
    "Own list in the web UI": await cost(LISTS, page),
  };
}
