import { hash } from "node:crypto";
import { shellScript } from "../../base/mod.ts";
import { SecretError } from "../../model/accounts/mod.ts";
import type { OpenedSecret, PersonalSecrets } from "../../model/resources/mod.ts";
import { startId } from "../../model/spaces/mod.ts";
import type { LocalSpace } from "../connect/mod.ts";
import { describeExit, runScript } from "../drivers/mod.ts";
import installSecrets from "./scripts/install_secrets.sh" with { type: "text" };
import linkSecret from "./scripts/link_secret.sh" with { type: "text" };
import { SecretMask } from "./secret_mask.ts";
import { HELPER_TIMEOUT_MS, outerShell } from "./shell.ts";

/** The script that {@link SecretDelivery} runs in a space. */
export const INSTALL_SECRETS: string = shellScript(installSecrets);
const LINK_SECRET = shellScript(linkSecret);

/** The secrets in a space. */
export interface DeliveredSecrets {
  /** The path of the script that loads them. Undefined if the space has none. */
  readonly script?: string;
  readonly names: readonly string[];
  /** Why some or all of them are missing. */
  readonly error?: string;
}

type ReadableSecret = OpenedSecret & { readonly value: string };

interface Delivery {
  /** A hash of what was delivered, and into which start of the space. Undefined if it must be repeated. */
  inputs: string | undefined;
  readonly result: Promise<Omit<DeliveredSecrets, "names">>;
  readonly mask: SecretMask;
}

/**
 * Writes the owner's personal secrets into the memory of a running space.
 *
 * The values travel on standard input, and end up in a tmpfs: one file for each file secret, and a script that exports
 * the variables and links those files to their paths. Every shell and command sources that script when it starts. A
 * value is therefore in no job, argument or volume, and a change reaches the next process.
 */
export class SecretDelivery {
  readonly #secrets: PersonalSecrets;
  readonly #deliveries = new Map<string, Delivery>();

  constructor(secrets: PersonalSecrets) {
    this.#secrets = secrets;
  }

  /** Delivers a space's secrets unless it has the current ones. @throws {DriverError} */
  async of(local: LocalSpace): Promise<DeliveredSecrets> {
    const { space_id } = local.space, secrets = this.#secrets.forSpace(space_id), readable = secrets.filter(isReadable);
    const inputs = hash("sha256", JSON.stringify([startId(local.space), readable]));
    let delivery = this.#deliveries.get(space_id);
    if (delivery?.inputs !== inputs) {
      // Waiting for the previous delivery keeps it from overwriting this one.
      const mask = this.maskOf(space_id), previous = Promise.allSettled([delivery?.result]);
      delivery = { inputs, mask, result: previous.then(() => install(local, readable, mask)) };
      this.#deliveries.set(space_id, delivery);
    }
    const result = await delivery.result.catch((error) => {
      delivery.inputs = undefined;
      throw error;
    });
    if (result.error !== undefined) delivery.inputs = undefined;
    const unreadable = secrets.map(({ value }) => value).find((value) => value instanceof SecretError);
    return {
      script: result.script,
      names: secrets.map(({ name }) => name),
      error: result.error ?? unreadable?.message,
    };
  }

  /** Returns the mask for a space's output. It also learns the values that are delivered later. */
  maskOf(spaceId: string): SecretMask {
    const mask = this.#deliveries.get(spaceId)?.mask ?? new SecretMask();
    mask.add(this.#secrets.forSpace(spaceId).filter(isReadable).map(({ value }) => value));
    return mask;
  }

  /** Repeats the delivery before the next process. A container that has restarted has an empty tmpfs. */
  invalidate(spaceId: string): void {
    const delivery = this.#deliveries.get(spaceId);
    if (delivery !== undefined) delivery.inputs = undefined;
  }

  /** Drops what is known about a space that has stopped. */
  forget(spaceId: string): void {
    this.#deliveries.delete(spaceId);
  }
}

/** Also runs without secrets, to remove those that were delivered before this server started. */
async function install(local: LocalSpace, secrets: readonly ReadableSecret[], mask: SecretMask): Delivery["result"] {
  const { space_id, user_id } = local.space, operation = "deliver your personal secrets";
  const { exitCode, stdout, stderr } = await runScript(outerShell(local), INSTALL_SECRETS, {
    operation,
    args: [user_id, space_id, String(secrets.length)],
    input: secrets.length === 0 ? [] : [new TextEncoder().encode(installationInput(secrets))],
    timeoutMs: HELPER_TIMEOUT_MS,
  });
  if (exitCode === 0) return { script: /^\/[\w./:-]{1,256}$/.exec(stdout.toString().trim())?.[0] };
  return { error: `Cannot ${operation}: ${mask.apply(stderr) || `the script ${describeExit(exitCode)}`}` };
}

/** Renders the standard input of `install_secrets.sh`. */
export function installationInput(secrets: readonly ReadableSecret[]): string {
  // A file is named after its path, so that its link dangles, and is removed, when the secret gets another path.
  const files = secrets.filter(({ file }) => file !== "")
    .map((secret) => ({ ...secret, id: hash("sha256", secret.file).slice(0, 16) }));
  const script = [
    LINK_SECRET,
    ...files.map(({ name, file, id }) => `knot_link ${quoted(name)} ${quoted(file)} ${id}`),
    ...secrets.filter(({ file }) => file === "").map(({ name, value }) => `export ${quoted(`${name}=${value}`)}`),
  ];
  return [...files.map(({ id, value }) => `put_file ${id} ${quoted(value)}`), `finish ${quoted(script.join("\n"))}\n`]
    .join("\n");
}

function isReadable(secret: OpenedSecret): secret is ReadableSecret {
  return typeof secret.value === "string";
}

function quoted(text: string): string {
  return `'${text.replaceAll("'", "'\\''")}'`;
}
