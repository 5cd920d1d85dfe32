/** The body of `acme_test.ts`, which runs it in private namespaces. Argument: a scratch directory. */
import assert from "node:assert/strict";
import { generateKey } from "../../src/cli/server/genkey.ts";
import { makeCertificates } from "../../tools/local_cluster/certificates.ts";
import { ADMIN, ApiClient, freePorts, KnotProcess, ProgressWatch, until } from "../support/mod.ts";

const TIMEOUT_MS = 120_000;
const CERTIFICATE_LIFETIME_SECONDS = 36;
const NAMES = ["knot1.example.com", "knot2.example.com", "knot3.example.com"];
const [directory] = Deno.args;

async function startPebble() {
  const { caFile, certFile, keyFile } = await makeCertificates(directory);
  const [listenAddress, managementListenAddress] = freePorts(2).map((port) => `127.0.0.1:${port}`);
  const pebble = {
    listenAddress,
    managementListenAddress,
    certificate: certFile,
    privateKey: keyFile,
    httpPort: 80,
    certificateValidityPeriod: CERTIFICATE_LIFETIME_SECONDS,
  };
  await Deno.writeTextFile(`${directory}/pebble.json`, JSON.stringify({ pebble }));
  new Deno.Command("pebble", { args: ["-config", `${directory}/pebble.json`], env: { PEBBLE_VA_NOSLEEP: "1" } })
    .spawn();
  using client = Deno.createHttpClient({ caCerts: [await Deno.readTextFile(caFile)] });
  const root = await until(
    "pebble is up",
    TIMEOUT_MS,
    async () => await (await fetch(`https://${managementListenAddress}/roots/0`, { client })).text(),
  );
  await Deno.writeTextFile(caFile, `\n${root}`, { append: true });
  return { caFile, root, url: `https://${listenAddress}/dir` };
}

const ca = await startPebble();
const key = generateKey();
const servers = NAMES.map((name) =>
  new KnotProcess([
    "server",
    ...["--listen", `${name}:443`, "--url", `https://${name}`, "--data-dir", `${directory}/${name}`],
    ...["--cluster-advertise-addr", `wss://${name}/`, "--cluster-key", key, "--cluster-peer", `wss://${NAMES[0]}/`],
    ...["--acme-enabled", "--acme-directory-url", ca.url, "--acme-http-listen", `${name}:80`, "--ca-file", ca.caFile],
    ...["--docker-host", "", "--podman-host", ""],
  ])
);
try {
  const options = {
    httpClient: Deno.createHttpClient({ caCerts: [ca.root], poolMaxIdlePerHost: 0 }),
    progress: new ProgressWatch(),
  };
  const clients = NAMES.map((name) => new ApiClient(`https://${name}`, options));
  await until("setup succeeds", TIMEOUT_MS, async () => {
    const token = (await Deno.readTextFile(`${directory}/${NAMES[0]}/setup-token`)).trim();
    return await clients[0].create("/api/setup", { token, ...ADMIN });
  });
  const { token } = await until("sign-in succeeds", TIMEOUT_MS, () => clients[0].signIn(ADMIN.email, ADMIN.password));
  const admins = clients.map((client) => client.withToken(token!));
  const expiries = () =>
    Promise.all(
      admins.map(async (api) => Number(/^knot_tls_certificate_expiry\S+ (\d+)/m.exec(await api.get("/metrics"))![1])),
    );
  const initial = await until("all servers have joined", TIMEOUT_MS, expiries);

  const acknowledged: string[] = [];
  let writes = 0;
  await until("all certificates are renewed", TIMEOUT_MS, async () => {
    const name = `g${writes++}`;
    await admins[writes % admins.length].create("/api/groups", { name });
    acknowledged.push(name);
    return (await expiries()).every((expiry, index) => expiry > initial[index]);
  });
  for (const api of admins) {
    await until(`${api.url} has every acknowledged write`, TIMEOUT_MS, async () => {
      const names = new Set((await api.get("/api/groups")).groups.map(({ name }: { name: string }) => name));
      return acknowledged.every((name) => names.has(name));
    });
  }
  await until("Cluster Info warns of a peer's expiry", TIMEOUT_MS, async () => {
    const { body } = await clients[0].request("GET", "/cluster-info", undefined, {
      cookie: `__KNOT_WEBUI_SESSION=${token}`,
    });
    const { problems }: { problems: { code: string }[] } = await admins[0].get("/api/cluster-info/problems");
    assert.deepEqual(problems.map(({ code }) => code), NAMES.map(() => "certificate_expiring"));
    return body.includes("TLS certificate expires on");
  });
  const redirect = await fetch(`http://${NAMES[0]}/spaces?a=1`, { redirect: "manual" });
  assert.equal(redirect.headers.get("location"), `https://${NAMES[0]}/spaces?a=1`);
} catch (error) {
  for (const { lines } of servers) console.error(lines.slice(-8).join("\n"));
  throw error;
}
Deno.exit(0);
