import { NamespaceCluster } from "../support/netns/mod.ts";
import { startEngine } from "../support/engines/real_engine.ts";
import { Workstation } from "../support/engines/ssh_client.ts";
import { SSH_FEATURES } from "../engines/ssh/features.ts";
import { createSshSpace, importImage, untilState } from "../support/engines/ssh_fixture.ts";

Deno.test("OpenSSH reaches a host that can only dial out, and through a relay", async (t) => {
  await using engine = await startEngine("docker");
  await using cluster = await NamespaceCluster.start({ servers: 3, transport: "udp" });
  const [near, far, host] = cluster.servers.map(({ labHost }) => labHost);
  await cluster.servers[2].stop();
  await cluster.servers[2].spawn(["--docker-host", engine.host]);
  await createSshSpace(cluster.admins[0], "dev", await importImage(engine, "glibc"));
  await cluster.admins[0].request("POST", "/api/spaces/dev/start");
  for (const admin of cluster.admins) await untilState(admin, "dev", "running");

  await using viaDialBack = await Workstation.create(cluster.admins[0]);
  await using viaRelay = await Workstation.create(cluster.admins[1]);
  for (const machine of [viaDialBack, viaRelay]) await machine.run("knot ssh-config update --yes");
  await viaDialBack.run(`ip netns exec ${host.namespace} nft -f - <<'RULES'
    table inet firewall {
      chain input {
        type filter hook input priority 0
        ip saddr ${far.address} drop
        ip saddr ${near.address} tcp flags syn / syn,ack drop
      }
    }\nRULES`);

  for (const [route, machine] of [["dial-back", viaDialBack], ["relay", viaRelay]] as const) {
    for (const [title, run] of Object.entries(SSH_FEATURES)) {
      await t.step(`${route}: ${title}`, () => run(machine, "knot.dev"));
    }
  }
});
