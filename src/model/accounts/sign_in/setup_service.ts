import { check, type Clock, type Entropy, type Logger } from "../../../base/mod.ts";
import type { Node } from "../../../cluster/node/mod.ts";
import { Permission } from "../access/permission.ts";
import { ClusterSecret } from "../secrets/cluster_secret.ts";
import { ADMIN_ROLE_ID, recordId } from "../../../cluster/records/mod.ts";
import { addressKey, type AttemptLimiter } from "./attempt_limiter.ts";
import type { AuditService } from "../audit/audit_log.ts";
import type { FailedAttempts } from "../credentials/failed_attempts.ts";
import type { Caller, SetupOutcome } from "../contract.ts";
import { BUSY, type Passwords } from "../credentials/password.ts";
import { newSecret, secretsEqual } from "../credentials/secret.ts";
import { servicePasswordField } from "../credentials/service_password.ts";
import type { Sealer } from "../secrets/sealer.ts";
import type { SetupTokenFile } from "./setup_token_file.ts";
import { FirstUser } from "./first_user.ts";

/** An editable starter role with the permissions needed to use spaces. */
export const DEVELOPER = {
  name: "Developer",
  permissions: [
    Permission.UseSpaces,
    Permission.ShareSpaces,
    Permission.UseWebTerminal,
    Permission.UseSSH,
    Permission.UseCodeServer,
    Permission.ViewLogs,
    Permission.RunCommands,
    Permission.CopyFiles,
  ],
};

/** Dependencies of {@link Setup}. */
export interface SetupDeps {
  readonly node: Node;
  readonly clock: Clock;
  readonly entropy: Entropy;
  readonly log: Logger;
  readonly hasher: Passwords;
  readonly sealer: Sealer;
  readonly file: SetupTokenFile;
  readonly addresses: AttemptLimiter;
  readonly failedAttempts: FailedAttempts;
  readonly audit: AuditService;
  /** Time zone of the initial administrator. */
  readonly timezone: string;
  /** Public URL, used in the setup link. */
  readonly url: string;
}

/** Initial setup. Creating the first admin requires a token from the log or the data directory. */
export class Setup {
  readonly #deps: SetupDeps;
  readonly #unsubscribe: () => void;
  #token: string | undefined;
  #files: Promise<void> = Promise.resolve();

  constructor(deps: SetupDeps) {
    this.#deps = deps;
    this.#serialize(() => deps.file.remove()); // A token from an earlier process is no longer valid.
    this.#unsubscribe = deps.node.onStatus(() => this.#follow());
    this.#follow();
  }

  /** Whether the server is waiting for initial setup. */
  get needed(): boolean {
    return this.#deps.node.status().readiness.kind === "setup_needed";
  }

  /** This process's setup token, or "" if setup is not needed. Only for the operator. */
  get token(): string {
    this.#follow(); // Status notifications are throttled, so refresh first.
    return this.#token ?? "";
  }

  /** Verifies the setup token in constant time. */
  checkToken(token: string): boolean {
    return token !== "" && secretsEqual(token, this.token);
  }

  async setUp(
    { token, ...input }: {
      readonly token: string;
      readonly username: string;
      readonly email: string;
      readonly password: string;
    },
    caller: Caller,
  ): Promise<SetupOutcome> {
    const { node, clock, entropy, hasher, addresses, log, timezone, audit, sealer } = this.#deps;
    const early = this.#checkReadiness();
    if (early) return early;
    const address = addressKey(caller.ip);
    const retryAfterSeconds = addresses.take(address);
    if (retryAfterSeconds > 0) {
      this.#deps.failedAttempts.add("rate_limited");
      return { kind: "rate_limited", retryAfterSeconds };
    }
    if (!this.checkToken(token)) {
      this.#deps.failedAttempts.add("setup_token");
      return { kind: "wrong_token" };
    }
    addresses.refund(address);
    const checked = check(FirstUser, input);
    if (!checked.ok) return { kind: "invalid", fields: checked.fields };
    const { password, ...names } = checked.value;
    const hash = await hasher.hash(password);
    if (hash === "busy") return BUSY;
    const userId = recordId(clock.wallMs(), entropy(16));
    const secrets = { password_hash: hash, ...servicePasswordField(sealer, entropy) };
    const fields = { ...names, ...secrets, active: true, preferred_shell: "bash", timezone };
    const outcome = await node.setUp([
      { op: "create", kind: "user", id: userId, fields, sets: { roles: [ADMIN_ROLE_ID], groups: [] } },
      { op: "create", kind: "role", id: recordId(clock.wallMs(), entropy(16)), fields: DEVELOPER },
      new ClusterSecret({ node, entropy }).renewal(), // Created with the cluster, so servers cannot race to create it.
    ]);
    if (outcome.kind === "committed") {
      log.info("Initial administrator created", { userId, ip: caller.ip });
      const properties = { id: userId, ip: caller.ip, user_agent: caller.userAgent };
      const details = "Created the initial administrator";
      audit.record({ actor: names.username, actorType: "User", event: "Setup", details, properties });
      this.#follow();
      return { kind: "set_up", userId };
    }
    const late = this.#checkReadiness(); // Another server or request may have completed setup.
    if (late) return late;
    if (outcome.kind === "storage_failed" || outcome.kind === "unavailable") return outcome;
    return { kind: "unavailable", reason: "Cannot create the initial administrator right now; try again" };
  }

  /** Removes an unused token file and waits for pending file operations. */
  async close(): Promise<void> {
    this.#unsubscribe();
    this.#drop();
    await this.#files;
  }

  #checkReadiness(): SetupOutcome | undefined {
    switch (this.#deps.node.status().readiness.kind) {
      case "ready":
        return { kind: "already_set_up" };
      case "joining":
        return { kind: "joining" };
      case "setup_needed":
        return undefined;
    }
  }

  /** Creates or removes the token to match the node's readiness. */
  #follow(): void {
    const { node, entropy, file, log, url } = this.#deps;
    const { readiness } = node.status();
    if (readiness.kind !== "setup_needed") return this.#drop();
    if (this.#token !== undefined) return;
    const token = newSecret(entropy);
    this.#token = token;
    this.#serialize(() => file.write(token));
    const link = `${url.replace(/\/+$/, "")}/setup?token=${token}`;
    log.info("Setup required: open the link to create the initial administrator", {
      link,
      file: file.path,
      ...(readiness.tried.length === 0 ? {} : { tried: readiness.tried }),
    });
  }

  #drop(): void {
    if (this.#token === undefined) return;
    this.#token = undefined;
    this.#serialize(() => this.#deps.file.remove());
  }

  #serialize(work: () => Promise<void>): void {
    this.#files = this.#files.then(work).catch((error) => {
      this.#deps.log.warn("Cannot write the setup token file: use the link in the log", {
        file: this.#deps.file.path,
        error: String(error),
      });
    });
  }
}
