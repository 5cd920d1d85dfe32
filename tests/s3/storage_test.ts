import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { systemClock } from "../../src/base/mod.ts";
import { DiskIdentity } from "../../src/runtime/snapshots/restic/disk_identity.ts";
import { S3Client } from "../../src/runtime/snapshots/restic/s3_client.ts";
import { S3Storage } from "../../src/runtime/snapshots/restic/s3_storage.ts";
import { DirectoryStorage } from "../../src/runtime/snapshots/restic/storage.ts";
import { tempDirectory } from "../fakes/temp_directory.ts";
import { snapshotFlags, startS3 } from "../support/engines/snapshots.ts";
import { Cluster, until } from "../support/mod.ts";
import { type Behavior, CUT_OFF, failing, providers, s3Error, startProxy, TRANSPARENT, webPage } from "./proxy.ts";
import { hurriedClock, openStore, restic } from "./store_fixture.ts";

const DENIED: Behavior = () => s3Error(403, "AccessDenied", "Access Denied");
const SLOW_DOWN: Behavior = () => s3Error(503, "SlowDown", "Please reduce your request rate.");
const DAMAGED = { code: "damaged" };
const outage = (pattern: RegExp) => (error: Error & { code?: string }) => {
  assert.match(error.message, pattern);
  return error.code !== "damaged";
};

Deno.test("snapshots in S3 cope with each provider and with outages", async (t) => {
  await using s3 = await startS3();
  await using proxy = await startProxy(s3);
  using directory = tempDirectory(), clients = new DisposableStack();
  const { accessKeyId, secretAccessKey } = s3.client, url = `${proxy.url}/snapshots/team`;
  const storageWith = ({ clock = hurriedClock(), caCerts = [Deno.readTextFileSync(proxy.caFile)] } = {}) => {
    const config = { url, region: "us-east-1", accessKeyId, secretAccessKey }, { signal } = new AbortController();
    return new S3Storage(url, clients.use(new S3Client({ config, caCerts, clock, signal })));
  };
  const storage = storageWith(), paths = { directory: directory.path, volume: directory.path };
  const { store, key, path, upload, save, restore } = openStore(storage, paths);
  const step = (title: string, body: () => Promise<void>) =>
    t.step(title, () => body().finally(() => proxy.behavior = TRANSPARENT));
  const large = randomBytes(3_000_000).toString("base64"), catalog = `${key.id}/knot.json`;
  await store.create(key);
  const resticId = await save(large);
  const files = await Array.fromAsync(storage.list(key.id)), pack = files.sort((a, b) => b.size - a.size)[0].path;

  for (const [name, behavior] of Object.entries(providers())) {
    await step(`${name}, stores, lists and reads files`, async () => {
      proxy.behavior = behavior;
      await store.test("write");
      for (const text of ["old", name]) await store.writeCatalog(key.id, text);
      assert.equal(await store.readCatalog(key.id), name);
      assert.equal(await store.readCatalog("absent"), undefined);
      assert.equal((await Array.fromAsync(storage.list(key.id))).length, files.length + 1);
      const part = (await storage.read(catalog, { start: 1, end: 5 }))!;
      assert.deepEqual([part.length, await new Response(part.body).text()], [4, name.slice(1, 5)]);
    });
  }

  await step("with the quirks of all providers, a snapshot is saved, downloaded and pruned", async () => {
    proxy.behavior = Object.values(providers()).reduce((outer, inner) => (exchange) =>
      outer({ ...exchange, forward: async () => await inner(exchange) })
    );
    const added = await save("small");
    assert.equal(await new Response(ReadableStream.from(store.dump(key, { resticId: added, path }))).text(), "small");
    await store.prune(key, [added]);
    const env = {
      AWS_ACCESS_KEY_ID: accessKeyId,
      AWS_SECRET_ACCESS_KEY: secretAccessKey,
      RESTIC_PASSWORD: key.password,
    };
    const direct = store.locationOf(key.id).replace(`${proxy.url}/snapshots`, s3.bucketUrl);
    const snapshots = JSON.parse(await restic(["--repo", direct, "snapshots", "--json"], env));
    assert.deepEqual(snapshots.map(({ id }: { id: string }) => id), [resticId]);
  });

  await step("a restore outlasts two minutes of SlowDown, and a broken connection", async () => {
    const fault = failing(17, (exchange) => (fault.left > 0 ? SLOW_DOWN : CUT_OFF)(exchange), new RegExp(pack));
    proxy.behavior = fault;
    assert.ok(await restore(resticId) === large && fault.left === 0);
  });

  await step("a proxy's own responses are retried, and never mean that a file is missing", async () => {
    await store.writeCatalog(key.id, "catalog");
    const empty = () => new Response(null, { status: 404 });
    for (const fault of [...[200, 403, 404, 502].map((status) => () => webPage(status, "Oops")), empty, CUT_OFF]) {
      proxy.behavior = failing(3, fault);
      assert.equal(await store.readCatalog(key.id), "catalog");
      proxy.behavior = failing(3, fault);
      assert.equal((await Array.fromAsync(storage.list(`${key.id}/keys`))).length, 1);
    }
    proxy.behavior = () => webPage(404, "No such route");
    await assert.rejects(store.readCatalog(key.id), outage(/HTTP status 404: No such route/));
  });

  await step("a check that cannot read is an outage", async () => {
    for (const fault of [DENIED, () => webPage(404, "Oops")]) {
      proxy.behavior = failing(Infinity, fault, new RegExp(pack));
      await assert.rejects(store.check(key, 100), outage(/Cannot read the S3 bucket.*40[34]/));
    }
    proxy.behavior = failing(2, CUT_OFF, new RegExp(pack));
    await store.check(key, 100);
  });

  await step("a missing object and a failed checksum are damage", async () => {
    proxy.behavior = failing(Infinity, () => s3Error(404, "NoSuchKey", "No such key"), new RegExp(pack));
    await assert.rejects(store.check(key, 100), DAMAGED);
    proxy.behavior = failing(Infinity, async ({ forward }) => {
      const response = await forward();
      return new Response((await response.bytes()).fill(0, 100, 200), response);
    }, new RegExp(pack));
    await assert.rejects(store.check(key, 100), DAMAGED);
  });

  await step("errors keep the provider's explanation, and those that a retry cannot fix are not retried", async () => {
    const headers = { "x-amz-bucket-region": "eu-west-2" }, more = "<Details>a@b lacks storage.objects.get</Details>";
    const cases = [
      [s3Error(301, "PermanentRedirect", "Use the specified endpoint.", { headers }), /is in eu-west-2: correct/],
      [s3Error(403, "AccessDenied", "Access denied.", { more }), /AccessDenied.*a@b lacks storage.objects.get/],
      [s3Error(403, "RequestTimeTooSkewed", "The clock&apos;s wrong"), /RequestTimeTooSkewed: The clock's wrong/],
      [s3Error(404, "NoSuchBucket", "The specified bucket does not exist"), /NoSuchBucket/],
      [s3Error(507, "XMinioStorageFull", "Minimum free drive threshold"), /free drive threshold/],
    ] as const;
    for (const [response, pattern] of cases) {
      proxy.behavior = failing(1, () => response);
      await assert.rejects(store.readCatalog(key.id), outage(pattern));
    }
    await assert.rejects(storageWith({ caCerts: [] }).read(catalog), /certificate.*server\.tls\.ca_file/);
  });

  await step("a cancellation ends the backoff of a read and of an admission", async () => {
    const patient = openStore(storageWith({ clock: systemClock }), paths).store, uploadId = await upload("cancelled");
    const tasks = [
      [/knot.json/, (signal: AbortSignal) => patient.readCatalog(key.id, signal)],
      [/\/data\//, (signal: AbortSignal) => patient.admit(key, uploadId, signal)],
    ] as const;
    for (const [pattern, task] of tasks) {
      const cancel = new AbortController(), fault = proxy.behavior = failing(1_000, SLOW_DOWN, pattern);
      const rejected = assert.rejects(task(cancel.signal), /Cancelled/);
      await until("The request is retried", 60_000, () => fault.left < 999);
      cancel.abort(new Error("Cancelled"));
      await rejected;
    }
    proxy.behavior = TRANSPARENT;
    await store.prune(key, []); // The cancelled admission has left its lock behind.
  });

  await step("a server with a read-only key starts, reports the problem, and recovers", async () => {
    proxy.behavior = (exchange) => (exchange.method === "PUT" ? DENIED : TRANSPARENT)(exchange);
    const flags = [...s3.flags.with(1, url), ...snapshotFlags(`${directory.path}/server`), "--ca-file", proxy.caFile];
    await using cluster = await Cluster.start({ servers: 1, transport: "udp", serverArgs: () => flags });
    const [api] = await cluster.signIn(),
      problems = async () => JSON.stringify(await api.get("/api/cluster-info/problems"));
    await until("The problem is reported", 60_000, async () => /snapshot_storage_unusable/.test(await problems()));
    assert.match(await problems(), /Cannot write to the S3 bucket.*AccessDenied: Access Denied/);
    proxy.behavior = TRANSPARENT;
    await until("The problem is gone", 60_000, async () => !/snapshot_storage_unusable/.test(await problems()));
  });
});

Deno.test("a repository in a directory is damaged only if its own disk lacks a file or has a wrong one", async () => {
  using directory = tempDirectory();
  const root = `${directory.path}/mount`;
  const storage = new DirectoryStorage(root, new DiskIdentity({ root, memoryFile: `${directory.path}/memory` }));
  const { store, key, upload, save } = openStore(storage, { directory: root, volume: directory.path });
  await store.open([]);
  await store.create(key);
  await save("saved");
  const uploadId = await upload("unsaved"), unmounted = outage(new RegExp(`disk at ${root} is not mounted`));
  await Deno.rename(root, `${directory.path}/disk`);
  await Deno.mkdir(root);
  await assert.rejects(store.admit(key, uploadId), unmounted);
  await assert.rejects(store.create({ ...key, id: "new" }), unmounted);
  await assert.rejects(store.check(key, 100), unmounted);
  await assert.rejects(store.test("write"), unmounted);
  await Deno.rename(`${directory.path}/disk`, root); // Fails if anything was written to the mount point.

  const faults = [
    ["data", "missing"],
    ["data", "truncated"],
    ["index", "missing"],
    ["index", "truncated"],
    ["snapshots", "truncated"],
    ["keys", "truncated"],
    ["data", "unreadable"],
  ];
  for (const [type, fault] of faults) {
    const [{ path }] = await Array.fromAsync(storage.list(`${key.id}/${type}`)), file = storage.locationOf(path);
    const bytes = await Deno.readFile(file);
    await Deno.remove(file);
    if (fault === "truncated") await Deno.writeFile(file, bytes.subarray(0, -1));
    if (fault === "unreadable") await Deno.symlink(file, file); // A loop is unreadable even for root.
    await assert.rejects(
      store.check(key, 100),
      fault === "unreadable" ? outage(/symbolic links/) : DAMAGED,
      `${fault} ${type}`,
    );
    await storage.removeFile(path);
    await Deno.writeFile(file, bytes);
  }
});
