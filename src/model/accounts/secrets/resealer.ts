import { Mutex } from "../../../base/mod.ts";
import { isGone, type MemberStatus, type Node, serverName, settingsOf } from "../../../cluster/node/mod.ts";
import { isLocalKind, type RecordKind, type Value } from "../../../cluster/records/mod.ts";
import { otherMembers } from "../settings/members.ts";
import { ENCRYPTION_RECORD, isLossAccepted, lossKeysOf } from "./census.ts";
import type { ClusterSealer } from "./cluster_sealer.ts";
import { SEALED_KINDS, sealedValuesOf } from "./sealed_fields.ts";
import { SecretError } from "./secret_error.ts";

/** Records that are written concurrently, and so share a commit. Other writes queue behind no more than these. */
const BATCH_RECORDS = 32;
/** Secrets that one step re-encrypts before it reports its progress. */
const STEP_SECRETS = 2_000;

/** The state of a reseal after one step. It is complete when `remaining` is 0 and `waitingFor` is empty. */
export interface ResealProgress {
  /** Replicated secrets that this step re-encrypted. */
  readonly resealed: number;
  /** Replicated secrets that still need a previous key, or are stored in plaintext. */
  readonly remaining: number;
  /** Secrets that none of this server's keys decrypts, and that therefore stay as they are. */
  readonly unreadable: number;
  /** One sentence for each member that holds the reseal up, with the reason. */
  readonly waitingFor: readonly string[];
}

/**
 * Re-encrypts stored secrets with `server.encrypt`, so that the keys in `server.encrypt_previous` can be removed.
 *
 * `knot admin reseal` repeats {@link step} on one server, which rewrites the replicated secrets and then names the key
 * in the {@link ENCRYPTION_RECORD}. Every server with that `encrypt` then rewrites its own local variables and history,
 * and announces {@link isDone}. All rewrites are repairs, so a concurrent edit wins, and any step can be repeated after
 * a crash or on two servers at once.
 */
export class Resealer {
  readonly #node: Node;
  readonly #sealer: ClusterSealer;
  readonly #mutex = new Mutex();
  #hasResealedLocal = false;
  /** An edit from a partitioned server can put another value under an old key into the history. */
  #hasVariableChanged = false;

  constructor(node: Node, sealer: ClusterSealer) {
    this.#node = node;
    this.#sealer = sealer;
  }

  /** Notes that a record has changed, which may give {@link resealLocalSecrets} more work. */
  recordChanged(kind: RecordKind): void {
    if (kind === "template_variable" || kind === "local_variable") this.#hasVariableChanged = true;
  }

  /** Whether a reseal has completed on this server, so that nothing here needs a previous key. */
  get isDone(): boolean {
    return this.#hasResealedLocal && this.#countOutdated("all") === 0;
  }

  /**
   * Advances the reseal as far as the members allow.
   *
   * @param expectedKey the `encrypt` in the caller's configuration, or "" if it has none. If the server runs with another
   * key, a success would invite the operator to remove the key that it has just used.
   * @throws {SecretError} if a reseal cannot work on this server
   */
  async step(expectedKey = ""): Promise<ResealProgress> {
    const sealer = this.#sealer;
    this.#assertReady();
    if (expectedKey !== "" && !sealer.keyring.encryptsWith(expectedKey)) {
      throw new SecretError("the server runs with another server.encrypt than its configuration has now. Restart it");
    }
    if (!sealer.keyring.isEncrypting) {
      throw new SecretError('server.encrypt is not set. Set it to the output of "knot genkey", and restart the server');
    }
    if (sealer.hasWrongKey) {
      throw new SecretError(
        "this server cannot decrypt most stored secrets. Add the key that encrypted them to server.encrypt_previous, " +
          "or add --accept-loss if that key is lost",
      );
    }
    const withoutKey = sealer.membersWithoutKey();
    if (withoutKey.length > 0) return this.#progress(0, withoutKey.map(describeMissingKey));
    const resealed = await this.#resealRecords(SEALED_KINDS.filter((kind) => !isLocalKind(kind)), STEP_SECRETS);
    if (this.#countOutdated("replicated") > 0) return this.#progress(resealed, []);
    if (!this.#isRequested) {
      // An accepted loss moves to the new key, because the previous one is about to be removed.
      const hasLoss = isLossAccepted(sealer.keyring, this.#node.get(ENCRYPTION_RECORD.kind, ENCRYPTION_RECORD.id));
      await this.#record({ resealed_key: this.#digest, ...hasLoss && { loss_key: this.#lossKey } });
    }
    await this.resealLocalSecrets();
    const unconfirmed = otherMembers(this.#node.status()).flatMap((member) => this.#describeUnconfirmed(member) ?? []);
    return this.#progress(resealed, this.isDone ? unconfirmed : ["this server is still re-encrypting", ...unconfirmed]);
  }

  /** Re-encrypts this server's local variables and history, once a reseal has covered the replicated secrets. */
  async resealLocalSecrets(): Promise<void> {
    await this.#mutex.run(async () => {
      const { keyring } = this.#sealer;
      const isDue = !this.#hasResealedLocal || (this.#hasVariableChanged && keyring.previousCount > 0);
      if (!isDue || !this.#isRequested || this.#countOutdated("replicated") > 0) return;
      this.#hasVariableChanged = false;
      await this.#resealRecords(SEALED_KINDS.filter(isLocalKind), Infinity);
      await this.#node.history.mapSealed((stored) => keyring.reseal(stored));
      this.#hasResealedLocal = true;
    });
  }

  /**
   * Declares that the key of today's unreadable secrets is lost. They stay stored and still fail whatever uses them, but
   * no longer count as evidence of a wrong key, so that users can replace them.
   *
   * @returns false if every server can decrypt every secret. Nothing is recorded then.
   * @throws {SecretError} if another member may have that key
   */
  async acceptLoss(): Promise<boolean> {
    this.#assertReady();
    const status = this.#node.status(), own = this.#sealer.keyring.digests(status.clusterId!);
    const holders = otherMembers(status)
      .filter((member) => !settingsOf(member)?.keys.every((digest) => digest === "" || own.includes(digest)));
    if (holders.length > 0) {
      throw new SecretError(
        `the missing key may be in the configuration of ${holders.map(serverName).join(", ")}. Give all servers the ` +
          "same keys first",
      );
    }
    const hasLoss = this.#sealer.census.all("unreadable") > 0 ||
      otherMembers(status).some((member) => settingsOf(member)!.unreadable > 0);
    if (hasLoss) await this.#record({ loss_accepted_at: this.#node.agreedWallMs(), loss_key: this.#lossKey });
    return hasLoss;
  }

  #assertReady(): void {
    if (this.#sealer.isOffline) throw new SecretError("a member of a cluster must be running. Start the server");
    if (this.#node.status().readiness.kind !== "ready") throw new SecretError("this server has no data yet");
  }

  /** Re-encrypts about `secretsMax` secrets at most, and returns their number. */
  async #resealRecords(kinds: readonly RecordKind[], secretsMax: number): Promise<number> {
    let resealed = 0;
    for (const kind of kinds) {
      const ids = this.#node.ids(kind);
      for (let from = 0; from < ids.length && resealed < secretsMax; from += BATCH_RECORDS) {
        const batch = ids.slice(from, from + BATCH_RECORDS).map((id) => this.#resealRecord(kind, id));
        for (const count of await Promise.all(batch)) resealed += count;
      }
    }
    return resealed;
  }

  /** A record that is edited or deleted meanwhile counts as 0. The next step reads it again. */
  async #resealRecord(kind: RecordKind, id: string): Promise<number> {
    const record = this.#node.get(kind, id);
    const { keyring } = this.#sealer;
    const changes = (record ? sealedValuesOf(record) : []).flatMap(({ stored, isPlaintext, replacedBy }) => {
      const resealed = isPlaintext ? keyring.seal(stored) : keyring.reseal(stored);
      return resealed === undefined ? [] : [replacedBy(resealed)];
    });
    if (record === undefined || changes.length === 0) return 0;
    const { version } = record, fields = Object.fromEntries(changes.flatMap((change) => Object.entries(change)));
    const outcome = await this.#node.write([{ op: "repair", kind, id, fields, version }]);
    if ("reason" in outcome) throw new SecretError(`the ${kind} record ${id} cannot be saved: ${outcome.reason}`);
    return outcome.kind === "committed" ? changes.length : 0;
  }

  async #record(fields: Readonly<Record<string, Value>>): Promise<void> {
    const op = this.#node.get(ENCRYPTION_RECORD.kind, ENCRYPTION_RECORD.id) === undefined ? "create" : "update";
    const outcome = await this.#node.write([{ op, ...ENCRYPTION_RECORD, fields }]);
    if (outcome.kind === "id_used") return await this.#record(fields); // Another server has just created the record.
    if ("reason" in outcome) throw new SecretError(outcome.reason);
  }

  get #digest(): string {
    return this.#sealer.keyring.digests(this.#node.status().clusterId ?? "")[0];
  }

  get #lossKey(): string {
    return lossKeysOf(this.#sealer.keyring)[0];
  }

  get #isRequested(): boolean {
    return this.#node.get(ENCRYPTION_RECORD.kind, ENCRYPTION_RECORD.id)?.fields.resealed_key === this.#digest;
  }

  /** Counts the readable secrets that `encrypt` does not protect. */
  #countOutdated(scope: "all" | "replicated"): number {
    const { census, keyring } = this.#sealer;
    let count = census[scope]("plaintext");
    for (let index = 1; index <= keyring.previousCount; index++) count += census[scope](index);
    return count;
  }

  #progress(resealed: number, waitingFor: readonly string[]): ResealProgress {
    const unreadable = this.#sealer.census.all("unreadable");
    return { resealed, remaining: this.#countOutdated("replicated"), unreadable, waitingFor };
  }

  #describeUnconfirmed(member: MemberStatus): string | undefined {
    const settings = settingsOf(member), name = serverName(member);
    if (settings?.keys[0] !== this.#digest) {
      return `${name} has the new key only in server.encrypt_previous: swap the two there, and restart it`;
    }
    if (settings.isResealed) return undefined;
    return isGone(member) ? `${name} is down: ${START_OR_REMOVE}` : `${name} is still re-encrypting`;
  }
}

const START_OR_REMOVE = 'start it with both keys, or remove it with "knot cluster forget"';

function describeMissingKey(member: MemberStatus): string {
  const name = serverName(member);
  if (isGone(member)) return `${name} is down and has not announced the new key: ${START_OR_REMOVE}`;
  if (settingsOf(member)) return `${name} does not have the new key: add it to its configuration, and restart it`;
  return `${name} has not announced its keys, which requires knot 0.5 or later`;
}
