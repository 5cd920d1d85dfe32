import { BoundedMap, type Clock, type Entropy } from "../../../base/mod.ts";
import { accessEpochOf } from "../access/permission_set.ts";
import type { Node, Write } from "../../../cluster/node/mod.ts";
import { idTimeMs, readFields, recordId, type RecordView } from "../../../cluster/records/mod.ts";
import type { Caller } from "../contract.ts";
import { deleted, type DeleteOutcome } from "../outcome.ts";
import { OwnerIndex } from "../owner_index.ts";
import { newSecret, secretHash } from "../credentials/secret.ts";

const DAY_MS = 24 * 3_600_000;
/** Idle timeout of a session. */
export const SESSION_MS = 14 * DAY_MS;
/** Absolute session lifetime. Servers purge the record a day later. */
const SESSION_AGE_MS_MAX = 30 * DAY_MS;
/** Minimum interval between renewals, to limit writes. */
const RENEW_AFTER_MS = DAY_MS;
/** Maximum sessions per user. A further sign-in revokes the oldest. */
const SESSIONS_OF_USER_MAX = 50;
/** Maximum in-memory sessions while the store is read-only. The oldest is evicted. */
const LOCAL_SESSIONS_MAX = 1_000;
/** Truncation limit. Browsers send about 150 characters. */
const USER_AGENT_CHARACTERS_MAX = 256;

/** A parsed session record. */
export interface StoredSignInSession {
  readonly id: string;
  readonly userId: string;
  readonly ip: string;
  readonly userAgent: string;
  /** Wall clock, milliseconds since the Unix epoch. */
  readonly expiresAtMs: number;
  /** Timestamp prefix of the password that the session is bound to. */
  readonly passwordTimestamp: string;
  /** The user's credential epoch at sign-in; see {@link accessEpochOf}. */
  readonly epoch: string;
}

/**
 * Stores replicated and in-memory sessions.
 *
 * Each session is bound to its password's timestamp. A password change therefore also invalidates sessions opened on a
 * server that had not yet received it.
 */
export class SignInSessionStore {
  readonly #node: Node;
  readonly #clock: Clock;
  readonly #entropy: Entropy;
  readonly #owned: OwnerIndex;
  readonly #local = new BoundedMap<string, StoredSignInSession>(LOCAL_SESSIONS_MAX);
  readonly #ended = new BoundedMap<string, true>(LOCAL_SESSIONS_MAX);
  readonly #renewing = new Set<string>();

  constructor({ node, clock, entropy }: { node: Node; clock: Clock; entropy: Entropy }) {
    this.#node = node;
    this.#clock = clock;
    this.#entropy = entropy;
    this.#owned = new OwnerIndex(node, "session");
  }

  /** Builds an unsaved session. Commit its `writes` or pass it to {@link keepLocal}. */
  prepare(user: RecordView, caller: Caller): PreparedSession {
    const token = newSecret(this.#entropy);
    const session: StoredSignInSession = {
      id: recordId(this.#clock.wallMs(), this.#entropy(16)),
      userId: user.id,
      ip: caller.ip,
      userAgent: caller.userAgent.slice(0, USER_AGENT_CHARACTERS_MAX),
      expiresAtMs: this.#clock.wallMs() + SESSION_MS,
      passwordTimestamp: user.timestampOf("password_hash"),
      epoch: accessEpochOf(user),
    };
    const tokenHash = secretHash(token)!;
    const create: Write = {
      op: "create",
      kind: "session",
      id: session.id,
      fields: {
        user_id: session.userId,
        token_hash: tokenHash,
        ip: session.ip,
        user_agent: session.userAgent,
        expires_at: session.expiresAtMs,
        password_stamp: session.passwordTimestamp,
        epoch: session.epoch,
      },
    };
    return { token, tokenHash, session, writes: [create] };
  }

  /** Keeps a session in memory until restart, so sign-in works while the store is read-only. */
  keepLocal({ session, tokenHash }: PreparedSession): void {
    this.#local.set(tokenHash, session);
  }

  /** Finds an unexpired session by token hash. */
  findHashed(hash: string): StoredSignInSession | undefined {
    const record = this.#node.findByName("session", "token_hash", hash);
    const session = record ? readSession(record) : this.#local.peek(hash);
    return session && this.#isOpen(session) ? session : undefined;
  }

  /** Returns the token hash of a stored or local session. */
  hashOf(id: string): string | undefined {
    const stored = this.#node.get("session", id)?.fields.token_hash;
    return typeof stored === "string" ? stored : [...this.#local].find(([, local]) => local.id === id)?.[0];
  }

  /** Finds an unexpired session by ID. */
  get(id: string): StoredSignInSession | undefined {
    const record = this.#node.get("session", id);
    const session = record ? readSession(record) : [...this.#local.values()].find((local) => local.id === id);
    return session && this.#isOpen(session) ? session : undefined;
  }

  /** Lists a user's sessions that have neither expired nor ended with a password change or reset, newest first. */
  of(userId: string): StoredSignInSession[] {
    const stored = this.#owned.of(userId).map((id) => this.#node.get("session", id)).filter((record) =>
      record !== undefined
    );
    const local = [...this.#local.values()].filter((session) => session.userId === userId);
    const user = this.#node.get("user", userId);
    return [...stored.map(readSession), ...local].reverse()
      .filter((session) => this.#isOpen(session) && user !== undefined && isSessionValid(session, user));
  }

  /** Extends the session's expiry in the background. On failure, the next request retries. */
  renew(session: StoredSignInSession): void {
    const now = this.#clock.wallMs();
    if (session.expiresAtMs - now > SESSION_MS - RENEW_AFTER_MS || this.#renewing.has(session.id)) return;
    this.#renewing.add(session.id);
    this.#node.write([{ op: "update", kind: "session", id: session.id, fields: { expires_at: now + SESSION_MS } }])
      .then(() => this.#renewing.delete(session.id));
  }

  /** Rebinds a session to the password that was just set through it. */
  async rebind(sessionId: string, user: RecordView): Promise<void> {
    const timestamp = user.timestampOf("password_hash");
    await this.#node.write([{ op: "update", kind: "session", id: sessionId, fields: { password_stamp: timestamp } }]);
    for (const [hash, session] of [...this.#local]) {
      if (session.id === sessionId) this.#local.set(hash, { ...session, passwordTimestamp: timestamp });
    }
  }

  /** Revokes a session. Signing out takes effect on this server even if the store is read-only. */
  async end(sessionId: string, { isOwn }: { isOwn: boolean }): Promise<DeleteOutcome> {
    const isOver = this.#endLocal((session) => session.id === sessionId) || isOwn;
    if (isOwn) this.#ended.set(sessionId, true);
    const outcome = deleted(await this.#node.write([{ op: "delete", kind: "session", id: sessionId }]));
    return isOver && outcome.kind !== "deleted" ? { kind: "deleted", copies: 1, members: 1 } : outcome;
  }

  /** Revokes a user's sessions except `but`. Best effort: authentication also rejects outdated sessions. */
  async endAllOf(userId: string, { but }: { but?: string } = {}): Promise<void> {
    this.#endLocal((session) => session.userId === userId && session.id !== but);
    const ids = this.#owned.of(userId).filter((id) => id !== but);
    await Promise.all(ids.map((id) => this.#node.write([{ op: "delete", kind: "session", id }])));
  }

  /** Revokes the user's oldest sessions above the limit. */
  async trim(userId: string): Promise<void> {
    const surplus = this.#owned.of(userId).slice(0, -SESSIONS_OF_USER_MAX);
    await Promise.all(surplus.map((id) => this.#node.write([{ op: "delete", kind: "session", id }])));
  }

  close(): void {
    this.#owned.close();
  }

  #isOpen({ id, expiresAtMs }: StoredSignInSession): boolean {
    const nowMs = this.#clock.wallMs();
    return isWithinLifetime(id, nowMs) && expiresAtMs > nowMs && !this.#ended.peek(id);
  }

  #endLocal(ends: (session: StoredSignInSession) => boolean): boolean {
    const hashes = [...this.#local].filter(([, session]) => ends(session)).map(([hash]) => hash);
    for (const hash of hashes) this.#local.delete(hash);
    return hashes.length > 0;
  }
}

/** Checks that the session matches the user's current password and credential epoch. */
export function isSessionValid(session: StoredSignInSession, user: RecordView): boolean {
  const { passwordTimestamp } = session;
  return passwordTimestamp !== "" && user.timestampOf("password_hash").startsWith(passwordTimestamp) &&
    session.epoch === accessEpochOf(user);
}

/** Checks the absolute session lifetime, using the creation time in the ID. */
export function isWithinLifetime(id: string, wallMs: number): boolean {
  const ageMs = wallMs - (idTimeMs(id) ?? 0);
  return ageMs < SESSION_AGE_MS_MAX && ageMs >= -DAY_MS; // Reject creation times in the future.
}

/** An unsaved session and its token. */
export interface PreparedSession {
  readonly token: string;
  readonly tokenHash: string;
  readonly session: StoredSignInSession;
  readonly writes: readonly Write[];
}

function readSession(record: RecordView): StoredSignInSession {
  const fields = readFields(record, { user_id: "", ip: "", user_agent: "", expires_at: 0, epoch: "" });
  const password = record.fields.password_stamp;
  return {
    id: record.id,
    userId: fields.user_id,
    ip: fields.ip,
    userAgent: fields.user_agent,
    expiresAtMs: fields.expires_at,
    // knot 0.1 stored only the milliseconds.
    passwordTimestamp: typeof password === "number" ? password.toString(16).padStart(12, "0") : String(password),
    epoch: fields.epoch,
  };
}
