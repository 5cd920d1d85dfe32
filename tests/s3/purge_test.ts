import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { S3Client } from "../../src/runtime/snapshots/restic/s3_client.ts";
import { S3Storage } from "../../src/runtime/snapshots/restic/s3_storage.ts";
import { tempDirectory } from "../fakes/temp_directory.ts";
import { startS3 } from "../support/engines/snapshots.ts";
import { s3Error, startProxy, TRANSPARENT } from "./proxy.ts";
import { hurriedClock, openStore, restic } from "./store_fixture.ts";

Deno.test("a purge fails while a bucket refuses to delete packs, and its repetition erases the secret", async () => {
  await using s3 = await startS3();
  await using proxy = await startProxy(s3);
  using directory = tempDirectory();
  const { accessKeyId, secretAccessKey } = s3.client, url = `${proxy.url}/snapshots/team`;
  using client = new S3Client({
    config: { url, region: "us-east-1", accessKeyId, secretAccessKey },
    caCerts: [Deno.readTextFileSync(proxy.caFile)],
    clock: hurriedClock(),
    signal: new AbortController().signal,
  });
  const paths = { directory: directory.path, volume: directory.path };
  const { store, key, path, save, restore } = openStore(new S3Storage(url, client), paths);
  await store.create(key);
  const leaked = await save("secret"), kept = await save("clean");
  assert.deepEqual(await store.find(key, { resticIds: [leaked], paths: [path] }), [leaked]);

  proxy.behavior = ({ method, url, forward }) =>
    method === "DELETE" && url.pathname.includes("/data/") ? s3Error(403, "AccessDenied", "Access Denied") : forward();
  await assert.rejects(store.purge(key, [kept]), /AccessDenied/);
  proxy.behavior = TRANSPARENT;
  await store.purge(key, [kept]);

  assert.equal(await restore(kept), "clean");
  const env = {
    RESTIC_REPOSITORY: `s3:${s3.bucketUrl}/team/${key.id}`,
    RESTIC_PASSWORD: key.password,
    AWS_ACCESS_KEY_ID: accessKeyId,
    AWS_SECRET_ACCESS_KEY: secretAccessKey,
  };
  await restic(["repair", "index"], env); // Adds the packs that no index mentions.
  const blobs = await restic(["list", "blobs"], env);
  const isStored = (text: string) => blobs.includes(createHash("sha256").update(text).digest("hex"));
  assert.deepEqual([isStored("secret"), isStored("clean")], [false, true]);
});
