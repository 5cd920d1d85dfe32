import assert from "node:assert/strict";
import type { KnotConfig } from "./config.ts";
import type { LoadResult } from "./load.ts";
import { CLUSTER_KEY, loadWith } from "../../tests/support/in_process/config_fixture.ts";

function valid(loaded: LoadResult): KnotConfig {
  if (loaded.kind === "invalid") throw new Error(loaded.problems.join("\n"));
  return loaded.config;
}

Deno.test("loadConfig() defaults to a standalone server on port 3000 with data in ./knot-data", () => {
  const loaded = loadWith({});
  assert.deepEqual(loaded.warnings, []);
  assert.equal("file" in loaded && loaded.file, undefined);
  assert.deepEqual(valid(loaded), {
    server: {
      listen: ":3000",
      url: "http://127.0.0.1:3000",
      wildcardDomain: "",
      cliDir: "",
      codeServer: { dir: "", mirror: "https://github.com/coder/code-server/releases/download" },
      agent: { runtimeDir: "", runtimeMirror: "https://github.com/denoland/deno/releases/download" },
      ssh: { listen: "", resumable: true },
      zone: "box",
      hostname: "box",
      encrypt: "",
      encryptPrevious: [],
      timezone: "Europe/Zurich",
      templateValues: {
        agent_endpoint: "",
        base_image_registry: "registry-1.docker.io/paularlott",
        base_image_registry_user: "",
        base_image_registry_password: "",
      },
      acme: {
        enabled: false,
        email: "",
        domains: [],
        directoryUrl: "https://acme-v02.api.letsencrypt.org/directory",
        httpListen: ":80",
      },
      backup: { dir: "", intervalHours: 24, keep: 7, recipients: [] },
      snapshots: {
        dir: "",
        maxBytes: Infinity,
        maxRepositoryBytes: 100 * 1024 ** 3,
        intervalMs: 3_600_000,
        keep: { hourly: 24, daily: 7, weekly: 4 },
        restic: { path: "", mirror: "https://github.com/restic/restic/releases/download" },
        s3: { url: "", region: "us-east-1", accessKeyId: "", secretAccessKey: "" },
      },
      oidc: {
        issuer: "",
        clientId: "",
        clientSecret: "",
        redirectUrl: "",
        name: "SSO",
        scopes: [],
        groupsClaim: "groups",
        allowedGroups: [],
        groupMap: [],
        roleMap: [],
        defaultRoles: [],
        ssoOnly: false,
        maxSignInAgeMs: 0,
      },
      auditRetentionDays: 90,
      authIpRateLimiting: true,
      trustedProxies: [],
      dataDir: "./knot-data",
      cluster: {
        key: "",
        id: "",
        advertiseAddr: "",
        websocketAddr: "",
        bindAddr: "",
        peers: [],
        compression: true,
        tcpOnly: false,
        useProxy: false,
      },
      tls: { certFile: "", keyFile: "", caFile: "", skipVerify: false },
      docker: { host: "auto", caFile: "", certFile: "", keyFile: "" },
      podman: { host: "auto", caFile: "", certFile: "", keyFile: "" },
      nomad: {
        addr: "",
        token: "",
        tokenFile: "",
        namespace: "default",
        dc: "",
        region: "",
        caFile: "",
        certFile: "",
        keyFile: "",
      },
      kubernetes: {
        kubeconfig: "",
        context: "",
        inCluster: false,
        namespace: "",
        storageClass: "",
        volumeSize: "10Gi",
        podOverlay: "",
      },
      defaultLimits: { pidsLimit: 8192, memoryBytes: 0, cpus: 0 },
      localContainers: {
        privateRanges: [],
        gatewayImage: "",
        runtimePref: ["docker", "podman"],
        networkRanges: ["10.213.0.0/16", "172.29.0.0/16"],
      },
      totp: { enabled: false, window: 1, issuer: "Knot" },
    },
    log: { level: "info", format: "text" },
  });
});

Deno.test("loadConfig() prefers flags, then the environment, then the file, then defaults", () => {
  const files = { "/work/knot.toml": "[server]\nzone = 'file'\n" };
  const env = { KNOT_ZONE: "environment" };
  const zone = (sources: Parameters<typeof loadWith>[0]) => valid(loadWith(sources)).server.zone;
  assert.equal(zone({ files, env, flags: { zone: "flag" } }), "flag");
  assert.equal(zone({ files, env }), "environment");
  assert.equal(zone({ files }), "file");
  assert.equal(zone({}), "box");
});

Deno.test("loadConfig() ignores an invalid value that is overridden", () => {
  const files = { "/work/knot.toml": "[server]\nlisten = 'nonsense'\n" };
  assert.equal(valid(loadWith({ files, flags: { listen: ":4000" } })).server.listen, ":4000");
});

Deno.test("loadConfig() treats an empty variable as unset, and an empty flag as set", () => {
  const files = { "/work/knot.toml": `[server.cluster]\nadvertise_addr = 'a:3100'\nkey = '${CLUSTER_KEY}'\n` };
  const advertised = (sources: Parameters<typeof loadWith>[0]) => valid(loadWith(sources)).server.cluster.advertiseAddr;
  assert.equal(advertised({ files, env: { KNOT_CLUSTER_ADVERTISE_ADDR: "" } }), "a:3100");
  assert.equal(advertised({ files, flags: { "cluster-advertise-addr": "" } }), "");
});

Deno.test("loadConfig() reads lists and booleans from the environment", () => {
  const cluster = (env: Record<string, string>) => valid(loadWith({ env })).server.cluster;
  assert.deepEqual(cluster({ KNOT_CLUSTER_PEERS: "a:1, b:2,,a:1" }).peers, ["a:1", "b:2"]);
  for (const yes of ["true", "1", "yes", "YES", " True "]) {
    assert.equal(cluster({ KNOT_CLUSTER_TCP_ONLY: yes }).tcpOnly, true);
  }
  for (const no of ["false", "0", "no"]) assert.equal(cluster({ KNOT_CLUSTER_COMPRESSION: no }).compression, false);

  const loaded = loadWith({ env: { KNOT_CLUSTER_TCP_ONLY: "maybe" } });
  assert.equal(loaded.kind, "invalid");
  assert.match(loaded.problems[0], /^KNOT_CLUSTER_TCP_ONLY: server\.cluster\.tcp_only must be true or false/);
});

Deno.test("loadConfig() warns of upstream's variables that it does not use", () => {
  assert.deepEqual(
    loadWith({ env: { KNOT_BADGERDB_PATH: "/srv", KNOT_LISTEN_AGENT: ":1", KNOT_MYSQL_HOST: "" } }).warnings,
    [
      'KNOT_BADGERDB_PATH is unsupported and ignored: records are stored in "server.data_dir"',
      "KNOT_LISTEN_AGENT is unsupported and ignored",
    ],
  );
});

Deno.test("loadConfig() warns of a misspelled variable and ignores unrelated ones", () => {
  const env = { KNOT_CLUSTER_PEER: "a:1", KNOT_SERVICE_HOST: "10.0.0.1", KNOT_PORT_3000_TCP: "x", KNOT_TOKEN: "t" };
  assert.deepEqual(loadWith({ env }).warnings, [
    'KNOT_CLUSTER_PEER: unknown variable, ignored: did you mean "KNOT_CLUSTER_PEERS"?',
  ]);
});

Deno.test("loadConfig() searches for knot.toml in the working directory, ~, ~/.config/knot and /etc/knot", () => {
  const locations: Array<[path: string, shown: string]> = [
    ["/work/knot.toml", "knot.toml"],
    ["/home/ann/knot.toml", "/home/ann/knot.toml"],
    ["/home/ann/.config/knot/knot.toml", "/home/ann/.config/knot/knot.toml"],
    ["/etc/knot/knot.toml", "/etc/knot/knot.toml"],
  ];
  for (let first = 0; first < locations.length; first++) {
    const here = locations.slice(first);
    const files = Object.fromEntries(here.map(([path]) => [path, `[server]\nzone = '${path}'\n`]));
    const loaded = loadWith({ files });
    assert.equal(valid(loaded).server.zone, here[0][0]);
    assert.equal("file" in loaded && loaded.file, here[0][1]);
  }
  const files = { "/etc/knot/knot.toml": "[server]\nzone = 'etc'\n" };
  assert.equal(valid(loadWith({ files, home: undefined })).server.zone, "etc");
});

Deno.test("loadConfig() reads only the file that --config or KNOT_CONFIG names, from the working directory", () => {
  const files = {
    "/work/knot.toml": "nonsense",
    "/work/a.toml": "[server]\nzone = 'a'\n",
    "/srv/b.toml": "[server]\nzone = 'b'\n",
  };
  const env = { KNOT_CONFIG: "/srv/b.toml" };
  assert.equal(valid(loadWith({ files, env })).server.zone, "b");
  assert.equal(valid(loadWith({ files, env, flags: { config: "a.toml" } })).server.zone, "a");

  const loaded = loadWith({ files, flags: { config: "c.toml" } });
  assert.deepEqual(loaded.kind === "invalid" && loaded.problems, ['Cannot read config "c.toml": no such file']);
});

Deno.test("~/ expands to the home directory in every source", () => {
  const files = { "/home/ann/k.toml": "[server]\ndata_dir = '~/knot data'\n", "/work/~/k.toml": "nonsense" };
  const dataDir = (sources: Parameters<typeof loadWith>[0]) => valid(loadWith(sources)).server.dataDir;
  assert.equal(dataDir({ files, flags: { config: "~/k.toml" } }), "/home/ann/knot data");
  assert.equal(dataDir({ files, env: { KNOT_CONFIG: "~/k.toml" } }), "/home/ann/knot data");
  assert.equal(dataDir({ env: { KNOT_DATA_DIR: "~" } }), "/home/ann");
  assert.equal(dataDir({ flags: { "data-dir": "~ann/data" } }), "~ann/data");

  const loaded = loadWith({ env: { KNOT_DATA_DIR: "~/knot" }, home: undefined });
  assert.deepEqual(loaded.kind === "invalid" && loaded.problems, [
    'KNOT_DATA_DIR: server.data_dir must be an absolute path, because HOME is not set, not "~/knot"',
  ]);
});

Deno.test("thisMachine() falls back to UTC if TZ is empty or invalid", async () => {
  const code = `import { thisMachine } from "${
    import.meta.resolve("./defaults.ts")
  }"; console.log(thisMachine().timezone)`;
  for (const [TZ, expected] of [["", "UTC"], [":", "UTC"], ["GMT+1", "UTC"], ["Asia/Tokyo", "Asia/Tokyo"]]) {
    const command = new Deno.Command(Deno.execPath(), { args: ["eval", code], env: { TZ, NO_COLOR: "1" } });
    const { stdout, stderr } = await command.output();
    assert.equal(new TextDecoder().decode(stdout), `${expected}\n`, new TextDecoder().decode(stderr));
  }
});

Deno.test("loadConfig() derives the default URL from the listen address", () => {
  const url = (flags: Record<string, string>) => valid(loadWith({ flags })).server.url;
  assert.equal(url({ listen: ":4000" }), "http://127.0.0.1:4000");
  assert.equal(url({ listen: "[::1]:4000" }), "http://[::1]:4000");
  assert.equal(url({ listen: "10.0.0.1:4000" }), "http://10.0.0.1:4000");
  assert.equal(url({ listen: ":4000", url: "https://knot.example.com/" }), "https://knot.example.com");
});

Deno.test("loadConfig() truncates a long hostname for the default zone", () => {
  const machine = { hostname: "h".repeat(80), timezone: "UTC" };
  assert.equal(valid(loadWith({ machine })).server.zone.length, 64);
});
