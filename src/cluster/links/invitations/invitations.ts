import { z } from "zod";
import { type Clock, type Entropy, type Logger, Mutex } from "../../../base/mod.ts";
import type { RecordStore } from "../../storage/mod.ts";
import { INVITATION_ID_BYTES, publicKeyText, type ServerKeys } from "../../wire/mod.ts";
import { encodeToken, tokenKey } from "./token.ts";

const TABLE = "invitation";
const SECRET_BYTES = 32;
/** Maximum stored invitations. The oldest one that is no longer open makes room for a new one. */
export const INVITATIONS_MAX = 100;

/** An invitation as operators see it. `voided` means that the cluster key was rotated while it was open. */
export const Invitation = z.object({
  id: z.string(),
  state: z.enum(["open", "used", "expired", "revoked", "voided"]),
  createdAtMs: z.number(),
  expiresAtMs: z.number(),
  usedBy: z.object({ hostname: z.string(), address: z.string() }).optional(),
});
export type Invitation = z.infer<typeof Invitation>;

const Row = Invitation.omit({ state: true }).extend({
  /** The token's hash, in hexadecimal. */
  key: z.hex(),
  clusterKeyId: z.string(),
  /** The public key of the machine that redeemed the invitation. */
  joinerKey: z.string().optional(),
  isRevoked: z.boolean().optional(),
});
type Row = z.infer<typeof Row>;

/** Dependencies of {@link Invitations}. */
export interface InvitationsDeps {
  readonly store: RecordStore;
  readonly keys: ServerKeys;
  readonly clock: Clock;
  readonly entropy: Entropy;
  readonly log: Logger;
}

/**
 * The invitations that this server has issued. They are local rows, and only this server redeems them, which makes
 * single use exact without a quorum. A redeemed invitation is bound to the joiner's public key: that machine may redeem
 * it again until it expires, in case it crashed before it had saved the response.
 *
 * @example
 * const { id, token } = await invitations.create({ lifetimeMs: 3_600_000, clusterId, addresses });
 * await invitations.redeem(id, joiner); // "redeemed"
 * await invitations.redeem(id, anotherJoiner); // "used"
 */
export class Invitations {
  readonly #deps: InvitationsDeps;
  readonly #rows = new Map<string, Row>();
  readonly #mutex = new Mutex();

  private constructor(deps: InvitationsDeps) {
    this.#deps = deps;
  }

  /** Loads the stored invitations. A damaged one is logged and cannot be redeemed. */
  static async open(deps: InvitationsDeps): Promise<Invitations> {
    const invitations = new Invitations(deps);
    const damaged = (row: readonly string[], reason: string) =>
      deps.log.warn("Ignored a damaged invitation", { row: row.join("/"), reason });
    for await (const { key, value } of deps.store.list([TABLE], { damaged })) {
      try {
        invitations.#rows.set(key[1], Row.parse(JSON.parse(new TextDecoder().decode(value))));
      } catch {
        damaged(key, "its contents are invalid");
      }
    }
    return invitations;
  }

  /** Lists the invitations, oldest first. */
  list(): Invitation[] {
    return [...this.#rows.values()].map((row) => this.#describe(row)).sort((a, b) => a.createdAtMs - b.createdAtMs);
  }

  /** Returns the pre-shared key of an invitation in any state. */
  keyOf(id: string): Uint8Array | undefined {
    const row = this.#rows.get(id);
    return row && Uint8Array.fromHex(row.key);
  }

  /** Stores a new invitation. Returns undefined if {@link INVITATIONS_MAX} are open. @throws {StoreError} */
  create(
    { lifetimeMs, clusterId, addresses }: { lifetimeMs: number; clusterId: string; addresses: string[] },
  ): Promise<Invitation & { token: string } | undefined> {
    const { store, keys, clock, entropy } = this.#deps;
    return this.#mutex.run(async () => {
      if (this.#rows.size >= INVITATIONS_MAX) {
        const oldest = this.list().find(({ state }) => state !== "open");
        if (oldest === undefined) return undefined;
        await store.commit([{ key: [TABLE, oldest.id] }]);
        this.#rows.delete(oldest.id);
      }
      const id = entropy(INVITATION_ID_BYTES).toHex(), createdAtMs = Math.floor(clock.wallMs());
      const secret = entropy(SECRET_BYTES).toBase64(), issuerKey = publicKeyText(keys.own.publicKey);
      const { text } = encodeToken({ id, secret, clusterId, issuerKey, addresses });
      const times = { createdAtMs, expiresAtMs: createdAtMs + lifetimeMs };
      const row = { id, ...times, key: tokenKey(text).toHex(), clusterKeyId: keys.cluster.idHex };
      await this.#save(row);
      return { ...this.#describe(row), token: text };
    });
  }

  /** Prevents any further redemption. Returns undefined for an unknown ID. @throws {StoreError} */
  revoke(id: string): Promise<Invitation | undefined> {
    return this.#mutex.run(async () => {
      const row = this.#rows.get(id);
      if (row === undefined) return undefined;
      await this.#save({ ...row, isRevoked: true });
      return this.#describe({ ...row, isRevoked: true });
    });
  }

  /** Durably binds an invitation to a joiner, or returns the state that prevents it. @throws {StoreError} */
  redeem(
    id: string,
    { publicKey, ...usedBy }: { publicKey: Uint8Array; hostname: string; address: string },
  ): Promise<"redeemed" | Exclude<Invitation["state"], "open">> {
    return this.#mutex.run(async () => {
      const row = this.#rows.get(id), joinerKey = publicKeyText(publicKey);
      if (row === undefined) return "expired"; // It made room for a new one during the handshake.
      if ((row.joinerKey ?? joinerKey) !== joinerKey) return "used";
      const validity = this.#validity(row);
      if (validity !== "open") return validity;
      await this.#save({ ...row, joinerKey, usedBy });
      return "redeemed";
    });
  }

  /** Determines the state that an invitation would have if nobody had used it. */
  #validity({ isRevoked, expiresAtMs, clusterKeyId }: Row): Exclude<Invitation["state"], "used"> {
    if (isRevoked) return "revoked";
    if (this.#deps.clock.wallMs() >= expiresAtMs) return "expired";
    return clusterKeyId === this.#deps.keys.cluster.idHex ? "open" : "voided";
  }

  #describe(row: Row): Invitation {
    const { id, createdAtMs, expiresAtMs, usedBy } = row;
    return { id, state: usedBy ? "used" : this.#validity(row), createdAtMs, expiresAtMs, usedBy };
  }

  async #save(row: Row): Promise<void> {
    await this.#deps.store.commit([{ key: [TABLE, row.id], value: new TextEncoder().encode(JSON.stringify(row)) }]);
    this.#rows.set(row.id, row);
  }
}
