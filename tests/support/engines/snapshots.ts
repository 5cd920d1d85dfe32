/** Servers that store snapshots, and a client of the snapshot API. Needs restic on the PATH, and `weed` for S3. */

import assert from "node:assert/strict";
import { AwsClient } from "aws4fetch";
import { pause, systemClock } from "../../../src/base/mod.ts";
import { ResticExecutables } from "../../../src/runtime/snapshots/restic/executable.ts";
import { type ApiClient, freePorts, until } from "../mod.ts";

/** Enough for the largest benchmark. */
const TASK_DEADLINE_MS = 3_600_000;
const START_DEADLINE_MS = 120_000;
const POLL_MS = 100;

/** The installed restic. Servers under test do not inherit the PATH. */
export const RESTIC = await new ResticExecutables({
  path: "",
  searchPath: Deno.env.get("PATH")!,
  mirror: "",
  cacheDir: "",
}).find();

/** Returns the flags of a server that takes snapshots, and that stores them if `directory` is given. */
export function snapshotFlags(directory?: string): string[] {
  return [
    "--snapshots-restic-path",
    RESTIC,
    "--snapshots-restic-mirror",
    "",
    ...directory ? ["--snapshots-dir", directory] : [],
  ];
}

/** Waits until a space's latest snapshot or restore has ended, and returns its report. */
export function untilTaskEnds(api: ApiClient, space: string, task: "snapshot" | "restore") {
  return until(`The ${task} ends`, TASK_DEADLINE_MS, async () => {
    const report = await api.get(`/api/spaces/${space}/${task}`);
    if (["done", "failed"].includes(report.phase)) return report;
    await pause(systemClock, POLL_MS);
    throw new Error(report.message);
  });
}

/** Takes a snapshot that must succeed, and returns its ID. */
export async function takeSnapshot(api: ApiClient, space: string): Promise<string> {
  await until("A snapshot server is known", START_DEADLINE_MS, () => post(api, `/api/spaces/${space}/snapshot`));
  const { phase, message, snapshot_id } = await untilTaskEnds(api, space, "snapshot");
  assert.equal(phase, "done", message);
  return snapshot_id;
}

/** Runs a restore that must succeed. The space may still be starting afterwards. */
export async function restoreSnapshot(
  api: ApiClient,
  space: string,
  input: { snapshot_id: string; path?: string },
): Promise<void> {
  await post(api, `/api/spaces/${space}/restore`, input);
  const { phase, message } = await untilTaskEnds(api, space, "restore");
  assert.equal(phase, "done", message);
}

async function post(api: ApiClient, path: string, input?: object): Promise<true> {
  const { status, body } = await api.request("POST", path, input);
  assert.equal(status, 200, body.error);
  return true;
}

/** An S3 server with an empty bucket, which requires signed requests. */
export interface S3Server extends AsyncDisposable {
  /** The flags of a knot server that uses it. */
  readonly flags: readonly string[];
  readonly bucketUrl: string;
  /** Signs requests with the key that may use the bucket. */
  readonly client: AwsClient;
}

/** Starts SeaweedFS on loopback. */
export async function startS3(): Promise<S3Server> {
  await using stack = new AsyncDisposableStack();
  const directory = stack.adopt(await Deno.makeTempDir(), (path) => Deno.remove(path, { recursive: true }));
  const accessKey = "knot", secretKey = crypto.randomUUID();
  const identities = [{ name: "knot", credentials: [{ accessKey, secretKey }], actions: ["Admin"] }];
  await Deno.writeTextFile(`${directory}/s3.json`, JSON.stringify({ identities }));
  const ports = freePorts(8);
  const args = [
    ..."server -s3 -s3.config=s3.json -s3.port.iceberg=0 -dir=. -ip=127.0.0.1 -ip.bind=127.0.0.1 -master.peers=none"
      .split(" "),
    ..."-master.telemetry=false -master.volumeSizeLimitMB=64 -volume.max=32 -volume.minFreeSpace=0".split(" "),
    ...["s3", "filer"].map((name) => `-${name}.localSocket=${directory}/${name}.sock`),
    ...["s3", "master", "volume", "filer"].flatMap((
      name,
      at,
    ) => [`-${name}.port=${ports[at]}`, `-${name}.port.grpc=${ports[at + 4]}`]),
  ];
  const process = new Deno.Command("weed", { args, cwd: directory, stdout: "null", stderr: "null" }).spawn();
  stack.defer(async () => {
    process.kill("SIGKILL");
    await process.status;
  });
  const bucket = `http://127.0.0.1:${ports[0]}/snapshots`;
  const client = new AwsClient({ accessKeyId: accessKey, secretAccessKey: secretKey, service: "s3", retries: 0 });
  await until("The bucket is created", START_DEADLINE_MS, async () => {
    const response = await client.fetch(bucket, { method: "PUT" });
    assert.ok(response.ok, await response.text());
    return true;
  });
  const resources = stack.move();
  return {
    bucketUrl: bucket,
    client,
    flags: [
      "--snapshots-s3-url",
      `${bucket}/team`,
      "--snapshots-s3-access-key-id",
      accessKey,
      "--snapshots-s3-secret-access-key",
      secretKey,
    ],
    [Symbol.asyncDispose]: () => resources.disposeAsync(),
  };
}
