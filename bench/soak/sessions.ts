/** One OpenSSH connection across killed servers, network changes and a frozen client. Needs root and Docker. */
import { parseArgs } from "node:util";
import { pause, systemClock } from "../../src/base/mod.ts";
import { LiveSession } from "../../tests/support/engines/live_session.ts";
import { startEngine } from "../../tests/support/engines/real_engine.ts";
import { Workstation } from "../../tests/support/engines/ssh_client.ts";
import { createSshSpace, ECHO_PORT } from "../../tests/support/engines/ssh_fixture.ts";
import { ADMIN, timed } from "../../tests/support/mod.ts";
import { NamespaceCluster } from "../../tests/support/netns/mod.ts";

const RESUME_TARGET_MS = 2_000;
/** Long enough for TCP's retransmission timer to back off beyond the target. */
const OUTAGE_MS = 15_000;

/** Runs the soak test. Throws if the session breaks, and returns 1 if a resume misses its target. */
export async function soakSessions(args: readonly string[]): Promise<number | undefined> {
  const options = {
    minutes: { type: "string", default: "15" },
    megabytes: { type: "string", default: "1000" },
  } as const;
  const { values } = parseArgs({ args: [...args], options, strict: false });
  const minutes = Number(values.minutes), total = Number(values.megabytes);
  if (!(minutes >= 0 && total > 0)) return undefined;

  await using engine = await startEngine("docker");
  const binary = Deno.env.get("KNOT_BINARY");
  await using cluster = await NamespaceCluster.start({ servers: 3, transport: "wss", engines: [engine], binary });
  const { lab, servers, admins: [, admin] } = cluster, caFile = servers[0].settings.certificates!.caFile;
  await createSshSpace(admin, "box");
  await using machine = await Workstation.create(admin, caFile);
  Object.assign(machine.env, { KNOT_SERVER: "", KNOT_TOKEN: "" });
  await machine.run(`echo ${ADMIN.password} | knot connect ${admin.url} --email ${ADMIN.email} --ca-file ${caFile}
    knot ssh-config update --yes`);
  let laptop = await lab.addClient();
  await using session = await LiveSession.open(machine, "knot.box", {
    echoPort: ECHO_PORT,
    ssh: `ip netns exec ${laptop.namespace} ssh`,
  });

  const signalLaptop = (name: string) => machine.run(`kill -${name} $(ip netns pids ${laptop.namespace})`);
  const block = (blocked: typeof servers) =>
    lab.drop(blocked.map(({ labHost }) => ({ from: laptop.address, to: labHost.address })));
  /** Each ends when the path has returned. */
  const faults: Record<string, () => Promise<unknown>> = {
    async "the client's address changes"() {
      laptop = await lab.changeAddress(laptop);
    },
    async "all packets are dropped for 15 s"() {
      await block(servers);
      await pause(systemClock, OUTAGE_MS);
      await lab.heal();
    },
    ...Object.fromEntries(servers.map((server, index) => [`server ${index + 1} is killed and restarted`, async () => {
      await server.kill();
      await server.start();
      await server.ready();
    }])),
    async [`the client is frozen for ${minutes} min`]() {
      await signalLaptop("STOP");
      await pause(systemClock, minutes * 60_000);
      await signalLaptop("CONT");
    },
  };
  const megabytes = Math.ceil(total / Object.keys(faults).length);
  let slowestMs = 0;
  for (const [title, fault] of Object.entries(faults)) {
    // A server that is about to be killed must be the one that carries the session.
    const victim = servers.find((_, index) => title.startsWith(`server ${index + 1}`));
    await block(victim ? servers.filter((server) => server !== victim) : []);
    await session.echo();
    await lab.heal();
    await session.survive(async () => {
      await fault();
      const { elapsedMs } = await timed(() => session.echo());
      slowestMs = Math.max(slowestMs, elapsedMs);
      console.log(`${elapsedMs <= RESUME_TARGET_MS ? "✓" : "✗"} ${title}: resumed after ${Math.round(elapsedMs)} ms`);
    }, { megabytes });
  }
  console.log(`✓ The same shell and forward; ${total} MB in each direction with SHA-256 ${session.checksum}`);
  return slowestMs <= RESUME_TARGET_MS ? 0 : 1;
}
