/**
 * Keeps the home directory of a runner that knot 0.4 created, when an update replaces that runner.
 *
 * Such a runner has `/home/dev` on its own file system, and the volume for it does not exist before the successor does,
 * which for a stopped space can be much later. The files therefore wait on a volume that both runners mount.
 * `adopt_home` in scripts/files.sh moves them into place when the successor starts.
 */
import { packTar, unpackTar } from "modern-tar";
import { z } from "zod";
import { type EngineClient, ignoreStatus } from "../client.ts";
import { localName } from "../images.ts";
import { withVolumeFiles } from "../tools.ts";
import { ENGINE_ID } from "./container.ts";

const HOME = "/home/dev";
const DOCKER_CONFIG = ".docker/config.json";
const LOGINS_VARIABLE = "KNOT_RUNNER_DOCKER_CONFIG=";
const STAGING_MOUNT = "/var/lib/engine-volumes";
/** 10 GB at 3 MB/s. */
const COPY_TIMEOUT_MS = 60 * 60_000;
const DOCKER_CONFIG_BYTES_MAX = 1024 * 1024;

const INSPECTED = z.object({
  Config: z.object({ Env: z.array(z.string()) }),
  Mounts: z.array(z.object({ Name: z.string().optional(), Source: z.string(), Destination: z.string() })),
});
const LOGINS = z.looseObject({ auths: z.record(z.string(), z.looseObject({ auth: z.string().optional() })) });

const operation = "save the runner's home directory";

/** Copies the home directory of a stopped runner for its successor, unless it is on a volume. Idempotent. */
export async function saveHome(client: EngineClient, id: string, helperImage: string): Promise<void> {
  const { Config, Mounts } = await client.json(INSPECTED, { operation, path: `/containers/${id}/json` });
  const staging = Mounts.find(({ Destination }) => Destination === STAGING_MOUNT);
  if (staging === undefined || Mounts.some(({ Destination }) => `${HOME}/`.startsWith(`${Destination}/`))) return;
  const config = await withoutTemplateLogins(client, id, Config.Env);
  const image = await localName(client, helperImage) ?? helperImage;
  const helper = { image, volume: staging.Name || staging.Source, operation };
  await withVolumeFiles(client, helper, async ({ helperId, mountPoint }) => {
    const directory = `.knot-home-${id}`;
    const write = (path: string, body: ReadableStream<Uint8Array>) =>
      client.done({
        operation,
        method: "PUT",
        path: `/containers/${helperId}/archive`,
        query: { path: `${mountPoint}/${path}`, copyUIDGID: "false" },
        body,
        timeoutMs: COPY_TIMEOUT_MS,
      });
    await write("", await pack({ [`${directory}/`]: "", [`${directory}/files/`]: "" }));
    await write(`${directory}/files`, await readArchive(client, id, `${HOME}/.`));
    await write(directory, await pack({ ...config && { [`files/${DOCKER_CONFIG}`]: config }, complete: "" }));
  });
}

/** Returns the runner's Docker configuration without the logins that 0.4 wrote into it, or undefined if it has none. */
async function withoutTemplateLogins(client: EngineClient, id: string, environment: string[]) {
  const variable = environment.find((entry) => entry.startsWith(LOGINS_VARIABLE)) ?? "";
  const secrets = Object.values(parseLogins(variable.slice(LOGINS_VARIABLE.length))?.auths ?? {}).map(({ auth }) =>
    auth
  );
  if (secrets.length === 0) return undefined;
  const archive = await ignoreStatus([404], readArchive(client, id, `${HOME}/${DOCKER_CONFIG}`));
  const [file] = archive ? await unpackTar(archive, { filter: ({ size }) => size <= DOCKER_CONFIG_BYTES_MAX }) : [];
  const config = parseLogins(new TextDecoder().decode(file?.data));
  if (config === undefined) return undefined;
  const auths = Object.entries(config.auths).filter(([, { auth }]) => !secrets.includes(auth));
  return JSON.stringify({ ...config, auths: Object.fromEntries(auths) });
}

function parseLogins(json: string): z.output<typeof LOGINS> | undefined {
  try {
    return LOGINS.parse(JSON.parse(json));
  } catch {
    return undefined; // The user has replaced the file.
  }
}

function readArchive(client: EngineClient, id: string, path: string): Promise<ReadableStream<Uint8Array>> {
  return client.open({ operation, path: `/containers/${id}/archive`, query: { path }, bodyTimeoutMs: COPY_TIMEOUT_MS });
}

/** Packs private files of the nested engine's root. A name with a trailing slash is a directory. */
async function pack(files: Readonly<Record<string, string>>): Promise<ReadableStream<Uint8Array>> {
  const entries = Object.entries(files).map(([name, text]) => {
    const body = new TextEncoder().encode(text), isDirectory = name.endsWith("/");
    const kind = isDirectory ? { type: "directory", mode: 0o700 } as const : { mode: 0o600 };
    return { header: { name, size: body.length, uid: ENGINE_ID, gid: ENGINE_ID, ...kind }, body };
  });
  return ReadableStream.from([await packTar(entries)]);
}
