import { equalBytes } from "@noble/ciphers/utils.js";
import { type Clock, type Entropy, type Logger, rateLimited, type RateLimitedLogger } from "../../../base/mod.ts";
import { type ByteStream, ExactReader, sendJson } from "../../../channels/mod.ts";
import { INVITATION_HELLO_BYTES, respondToJoiner, type ServerKeys } from "../../wire/mod.ts";
import { EncryptedStream } from "../encrypted_stream.ts";
import type { Invitations } from "./invitations.ts";
import { JoinRequest, type JoinResponse, type JoinSettings, readMessage } from "./messages.ts";
import { tokenKey } from "./token.ts";

const WARNING_INTERVAL_MS = 30_000;

/** The reasons that the holder of a genuine token receives. They name no other machine. */
const REJECTIONS = {
  used: "another machine has used the invitation",
  expired: "the invitation has expired",
  revoked: "the invitation was revoked",
  voided: "the cluster key was rotated after the invitation was created",
} as const;

/** An incoming connection that starts with the header of an invitation. */
export interface JoinerConnection {
  readonly raw: ByteStream;
  /** The socket address of the other end. */
  readonly remote: string;
  /** Lifts the transport's timeout for unauthenticated connections. */
  authenticated(): void;
}

/** Dependencies of an {@link Issuer}. */
export interface IssuerDeps {
  readonly invitations: Invitations;
  readonly keys: ServerKeys;
  /** Returns what a joiner at this address writes into its file. Throws if that is unavailable. */
  readonly settingsFor: (address: string) => JoinSettings;
  /** Checks whether a cluster address leads to a running member. */
  readonly isAddressTaken: (address: string) => boolean;
  /** Tries to reach a joiner's address, and returns the reason if that fails. */
  readonly dialBack: (address: string) => Promise<string | undefined>;
  readonly audit: (event: string, details: string, properties: Record<string, string>) => void;
  readonly clock: Clock;
  readonly entropy: Entropy;
  readonly log: Logger;
}

/** The member's side of a join. It sends one response to the holder of a token, and serves nothing else. */
export class Issuer {
  readonly #deps: IssuerDeps;
  readonly #warnings: RateLimitedLogger;
  /** Only an invitation's first rejection is audited, so that a useless token cannot displace other entries. */
  readonly #rejected = new Set<string>();

  constructor(deps: IssuerDeps) {
    this.#deps = deps;
    this.#warnings = rateLimited(deps.log, { perKeyMs: WARNING_INTERVAL_MS, clock: deps.clock, keysMax: 1 });
  }

  /** Serves one connection and closes it. Never rejects. */
  async serve({ raw, remote, authenticated }: JoinerConnection): Promise<void> {
    const { invitations, keys, clock, entropy } = this.#deps;
    try {
      const reader = new ExactReader(raw), keyOf = (id: string) => invitations.keyOf(id);
      const handshake = respondToJoiner(await reader.read(INVITATION_HELLO_BYTES), { keys, entropy, keyOf });
      if (handshake === undefined) throw new Error("the handshake is not authentic");
      const { id, joinerKey, response, transport } = handshake;
      await raw.write(response);
      const stream = new EncryptedStream(raw, reader, transport, clock);
      const request = await readMessage(stream, JoinRequest);
      if (!equalBytes(tokenKey(request.token), keyOf(id) ?? new Uint8Array())) throw new Error("the token is wrong");
      const outcome = await this.#redeem({ id, joinerKey, remote }, request);
      if (outcome.kind === "rejected") return await sendJson(stream, outcome);
      authenticated();
      await sendJson<JoinResponse>(stream, { ...outcome, dialFailure: await this.#deps.dialBack(request.address) });
    } catch (error) {
      this.#warnings.warn("An attempt to join with an invitation failed", { remote, reason: (error as Error).message });
    } finally {
      raw.reset();
    }
  }

  async #redeem(
    { id, joinerKey, remote }: { id: string; joinerKey: Uint8Array; remote: string },
    { hostname, address }: JoinRequest,
  ): Promise<JoinResponse> {
    const { invitations, settingsFor, isAddressTaken, audit, log } = this.#deps;
    const properties = { invitation_id: id, hostname, address, remote };
    try {
      // The holder of a closed invitation must learn nothing about the members.
      const isOpen = invitations.list().some((one) => one.id === id && one.state === "open");
      if (isOpen && isAddressTaken(address)) {
        const reason =
          `${address} is the address of a running member. Run this on the new server, with that server's ` +
          "own --url and --cluster-advertise-addr. The invitation was not used";
        return { kind: "rejected", reason };
      }
      const settings = settingsFor(address); // If this fails, the invitation stays open.
      const outcome = await invitations.redeem(id, { publicKey: joinerKey, hostname, address });
      if (outcome === "redeemed") {
        audit("Invitation Redeem", `Server ${hostname} received the cluster's keys with invitation ${id}`, properties);
        return { kind: "admitted", settings };
      }
      if (!this.#rejected.has(id)) {
        audit("Invitation Reject", `Rejected server ${hostname}: invitation ${id} is ${outcome}`, properties);
      }
      this.#rejected.add(id);
      return { kind: "rejected", reason: `${REJECTIONS[outcome]}. Create another with "knot cluster invite"` };
    } catch (error) {
      log.error("Cannot redeem an invitation", { invitationId: id, remote, error });
      return { kind: "rejected", reason: "the inviting server has a problem, which its log names. Fix it and retry" };
    }
  }
}
