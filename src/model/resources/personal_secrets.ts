import { z } from "zod";
import { check, formatRfc3339, type Logger, Mutex } from "../../base/mod.ts";
import { hasCapability, serverName } from "../../cluster/node/mod.ts";
import { readFields, recordId, type RecordView, type Write } from "../../cluster/records/mod.ts";
import {
  AttemptLimiter,
  auditEventOf,
  OwnerIndex,
  type Principal,
  type Rejection,
  rejectOnSecretError,
  SecretError,
  updated,
  type UpdateOutcome,
} from "../accounts/mod.ts";
import type { ResourceDeps } from "./deps.ts";
import { PersonalSecretInput } from "./personal_secret_input.ts";

const KIND = "personal_secret";
/** The element of a scope that stands for all of the owner's spaces. The others are IDs of templates and spaces. */
const ALL_SPACES = "all";
const SECRETS_OF_USER_MAX = 50;
/** Every deleted secret leaves a permanent tombstone. */
const CREATION_LIMITS = { burst: 200, refillMs: 900_000 };

const Target = z.object({ id: z.string(), name: z.string() });

/** A secret without its value. `warnings` says why spaces in its scope may not receive it. */
export const PersonalSecretSummary = z.object({
  name: z.string(),
  file: z.string(),
  all_spaces: z.boolean(),
  templates: z.array(Target),
  spaces: z.array(Target),
  updated_at: z.string(),
  warnings: z.array(z.string()),
});
export type PersonalSecretSummary = z.output<typeof PersonalSecretSummary>;

/** Describes which spaces receive a secret, such as "template node, space shop". */
export function describeSecretScope({ all_spaces, templates, spaces }: PersonalSecretSummary): string {
  const named = [...templates.map(({ name }) => `template ${name}`), ...spaces.map(({ name }) => `space ${name}`)];
  return all_spaces ? "all spaces" : named.join(", ") || "no space";
}

/** A secret as a space receives it. `file` is empty for a variable. */
export interface OpenedSecret {
  readonly name: string;
  readonly file: string;
  readonly value: string | SecretError;
}

/** Dependencies of {@link PersonalSecrets}. */
export interface PersonalSecretsDeps extends Pick<ResourceDeps, "node" | "clock" | "entropy"> {
  readonly accounts: Pick<ResourceDeps["accounts"], "audit" | "sealer">;
  readonly log: Logger;
  /** Returns the ID of a template that the caller may see. */
  readonly findTemplate: (principal: Principal, idOrName: string) => string | undefined;
}

/**
 * The variables and files that users give to their own spaces. Values are stored encrypted, and only {@link forSpace}
 * decrypts them.
 *
 * Each secret is a record, so a deletion wins over a concurrent change. Its scope is a set, so a concurrent change does
 * not restore a template or space that was removed from it. If two servers create a name concurrently, the record with
 * the later value counts, and the next change or deletion of that name removes the other.
 *
 * @example
 * await secrets.set(ann, { name: "NPMRC", value: "…", file: "~/.npmrc", templates: ["node"] });
 * secrets.forSpace(spaceId); // [{ name: "NPMRC", file: "~/.npmrc", value: "…" }], if it is Ann's and uses that template
 */
export class PersonalSecrets {
  readonly #deps: PersonalSecretsDeps;
  readonly #owned: OwnerIndex;
  readonly #creations: AttemptLimiter;
  readonly #mutex = new Mutex();
  readonly #unsubscribe: () => void;

  constructor(deps: PersonalSecretsDeps) {
    const { node, clock } = this.#deps = deps;
    this.#owned = new OwnerIndex(node, KIND);
    this.#creations = new AttemptLimiter(CREATION_LIMITS, () => clock.monotonicMs());
    // A user can be deleted through a server that does not know secrets, or concurrently with the creation of one.
    const deleteOrphans = (userId: string) => void this.#deleteIfOrphaned(userId);
    this.#unsubscribe = node.onChange(({ kind, id }) => kind === "user" && deleteOrphans(id));
    this.onChange(deleteOrphans);
    new Set(node.list(KIND).map(({ fields }) => String(fields.user_id))).forEach(deleteOrphans);
  }

  /** Calls `listener` with the owner's ID whenever a secret changes or is deleted. Returns an unsubscribe function. */
  onChange(listener: (userId: string) => void): () => void {
    return this.#owned.onChange(listener);
  }

  /** Lists a user's secrets by name. Deleted templates and spaces are left out of their scopes. */
  list(userId: string): PersonalSecretSummary[] {
    const { node, accounts: { sealer } } = this.#deps, secrets = this.#current(userId);
    if (secrets.length === 0) return [];
    const templates = node.list("template"), spaces = node.list("space").filter((one) => one.fields.user_id === userId);
    return secrets.map((secret) => {
      const { name, file, value } = fieldsOf(secret);
      const named = (records: readonly RecordView[]) =>
        records.filter((record) => isNamed(secret, record)).map(({ id, fields }) => ({
          id,
          name: String(fields.name),
        }));
      return {
        name,
        file,
        all_spaces: secret.sets.scope.includes(ALL_SPACES),
        templates: named(templates),
        spaces: named(spaces),
        updated_at: formatRfc3339(secret.updatedAtMs),
        warnings: [
          ...sealer.open(value) === undefined ? [SecretError.unreadableOn(node, `the secret ${name}`).message] : [],
          ...spaces.filter((space) => this.#isInScope(secret, space)).flatMap((space) => this.#oldHost(name, space)),
        ],
      };
    });
  }

  /** Decrypts the secrets that a space receives from its current owner. A prebuild receives none. */
  forSpace(spaceId: string): OpenedSecret[] {
    const { node, accounts: { sealer } } = this.#deps;
    return this.#receivedBy(spaceId).map(fieldsOf).map(({ name, file, value }) => ({
      name,
      file,
      value: sealer.open(value) ?? SecretError.unreadableOn(node, `the secret ${name}`),
    }));
  }

  /** Lists the names of the secrets that a space receives. */
  namesForSpace(spaceId: string): string[] {
    return this.#receivedBy(spaceId).map((secret) => fieldsOf(secret).name);
  }

  /** Lists the spaces that receive one of a user's secrets. */
  receivers(userId: string, name: string): RecordView[] {
    const secret = this.#current(userId).find(({ fields }) => fields.name === name);
    if (secret === undefined) return [];
    return this.#deps.node.list("space").filter((space) =>
      space.fields.user_id === userId && this.#isInScope(secret, space)
    );
  }

  /** Stores or replaces one of the caller's secrets. An omitted value, path or scope keeps the stored one. */
  async set(principal: Principal, input: unknown): Promise<UpdateOutcome> {
    const checked = check(PersonalSecretInput, input);
    if (!checked.ok) return { kind: "invalid", fields: checked.fields };
    if (!this.#deps.accounts.sealer.keyring.isEncrypting) {
      const reason = "Personal secrets require server.encrypt, which is not set. Ask an operator to set it";
      return { kind: "forbidden", code: "feature_disabled", reason };
    }
    return await this.#mutex.run(() => rejectOnSecretError(() => this.#store(principal, checked.value)));
  }

  /** Deletes one of the caller's secrets. */
  async remove(principal: Principal, name: string): Promise<UpdateOutcome> {
    const records = this.#records(principal.userId).filter(({ fields }) => fields.name === name);
    if (records.length === 0) return { kind: "not_found" };
    return await this.#write(principal, records.map(deletion), { event: "Secret Delete", verb: "Deleted", name });
  }

  /** Returns the writes that take a space out of the scopes that name it, for its transfer. */
  writesToExclude(spaceId: string): Write[] {
    const space = this.#deps.node.get("space", spaceId);
    if (space === undefined) return [];
    return this.#records(String(space.fields.user_id)).filter((secret) => isNamed(secret, space)).map((
      { id, sets: { scope } },
    ) => ({ op: "update", kind: KIND, id, sets: { scope: scope.filter((one) => !idsOf(space).includes(one)) } }));
  }

  close(): void {
    this.#unsubscribe();
    this.#owned.close();
  }

  async #store(principal: Principal, input: PersonalSecretInput): Promise<UpdateOutcome> {
    const { clock, entropy, accounts: { sealer } } = this.#deps, { userId } = principal, { name, value } = input;
    const current = this.#current(userId), stored = current.find(({ fields }) => fields.name === name);
    if (!stored && value === undefined) return { kind: "invalid", fields: { value: "is required for a new secret" } };
    const scope = this.#scopeOf(principal, input, stored);
    if ("kind" in scope) return scope;
    const file = input.file ?? (stored ? fieldsOf(stored).file : "");
    const rejection = this.#rejectTakenPath(current.filter((other) => other !== stored), { file, scope }) ??
      (stored ? undefined : this.#rejectCreation(userId, current.length));
    if (rejection !== undefined) return rejection;
    // A kept value is not written again, which would undo a concurrent rotation on another server.
    const fields = { user_id: userId, name, file, ...value !== undefined && { value: sealer.seal(value) } };
    const id = stored?.id ?? recordId(clock.wallMs(), entropy(16));
    const superseded = this.#records(userId).filter((record) => record.fields.name === name && record.id !== id);
    const writes: Write[] = [{ op: stored ? "update" : "create", kind: KIND, id, fields, sets: { scope } }];
    return await this.#write(principal, [...writes, ...superseded.map(deletion)], {
      event: stored ? "Secret Update" : "Secret Create",
      verb: value === undefined ? "Changed the scope or path of" : stored ? "Replaced" : "Stored",
      name,
    });
  }

  /** Two secrets may have one path, such as `~/.npmrc`, as long as their scopes do not overlap. */
  #rejectTakenPath(
    others: readonly RecordView[],
    { file, scope }: { readonly file: string; readonly scope: readonly string[] },
  ): Rejection | undefined {
    const covers = (wide: readonly string[], narrow: readonly string[]) =>
      narrow.some((id) =>
        [ALL_SPACES, id, this.#deps.node.get("space", id)?.fields.template_id].some((one) => wide.includes(String(one)))
      );
    const other = others.find(({ fields, sets }) =>
      file !== "" && fields.file === file && (covers(scope, sets.scope) || covers(sets.scope, scope))
    );
    return other && { kind: "invalid", fields: { file: `is already the path of your secret ${other.fields.name}` } };
  }

  #rejectCreation(userId: string, count: number): Rejection | undefined {
    if (count >= SECRETS_OF_USER_MAX) {
      const reason = `A user can store at most ${SECRETS_OF_USER_MAX} secrets. Delete one first`;
      return { kind: "over_limit", code: "limit_reached", reason };
    }
    const retryAfterSeconds = this.#creations.take(userId);
    if (retryAfterSeconds === 0) return undefined;
    return { kind: "rate_limited", reason: "You have created too many secrets", retryAfterSeconds };
  }

  #scopeOf(principal: Principal, input: PersonalSecretInput, stored?: RecordView): readonly string[] | Rejection {
    const { node, findTemplate } = this.#deps, { all_spaces, templates = [], spaces = [] } = input;
    if (stored && (all_spaces ?? input.templates ?? input.spaces) === undefined) return stored.sets.scope;
    const invalid = (field: string, text: string): Rejection => ({ kind: "invalid", fields: { [field]: text } });
    const isNarrow = templates.length + spaces.length > 0;
    if (all_spaces) {
      return isNarrow ? invalid("all_spaces", "cannot be combined with templates or spaces") : [ALL_SPACES];
    }
    if (!isNarrow) return invalid("spaces", "must include a space, unless you choose a template or all spaces");
    const scope = new Set<string>();
    for (const name of templates) {
      const id = findTemplate(principal, name);
      if (id === undefined) return invalid("templates", `includes "${name}", which is not a template`);
      scope.add(id);
    }
    for (const name of spaces) {
      const space = node.get("space", name) ?? node.findByName("space", "name", name, principal.userId);
      if (space?.fields.user_id !== principal.userId) {
        return invalid("spaces", `includes "${name}", which is not one of your spaces`);
      }
      scope.add(space.id);
    }
    return [...scope];
  }

  async #write(
    principal: Principal,
    writes: readonly Write[],
    { event, verb, name }: Record<"event" | "verb" | "name", string>,
  ): Promise<UpdateOutcome> {
    const { node, accounts: { audit } } = this.#deps, outcome = updated(await node.write(writes));
    if (outcome.kind === "updated") {
      const details = `${verb} the secret ${name} of user ${principal.username}`;
      audit.record(auditEventOf(principal, { event, details, properties: { id: principal.userId, name } }));
    }
    return outcome;
  }

  async #deleteIfOrphaned(userId: string): Promise<void> {
    const { node, log } = this.#deps;
    if (!node.isKnown("user", userId) || node.get("user", userId) !== undefined) return;
    await this.#mutex.run(async () => {
      const writes = this.#records(userId).map(deletion), outcome = writes.length > 0 && await node.write(writes);
      if (outcome && outcome.kind !== "committed") throw new Error(outcome.kind);
    }).catch((error) => log.warn("Cannot delete the secrets of a deleted user until a restart", { userId, error }));
  }

  #records(userId: string): RecordView[] {
    return this.#owned.of(userId).flatMap((id) => this.#deps.node.get(KIND, id) ?? []);
  }

  /** Returns the record that counts for each name, sorted by name. */
  #current(userId: string): RecordView[] {
    const records = this.#records(userId).sort((a, b) => a.timestampOf("value") < b.timestampOf("value") ? -1 : 1);
    return [...new Map(records.map((record) => [String(record.fields.name), record]))]
      .sort(([a], [b]) => a < b ? -1 : 1).map(([, record]) => record);
  }

  /** A record whose newer version could not be stored may have been deleted, so it is withheld. */
  #receivedBy(spaceId: string): RecordView[] {
    const { node } = this.#deps, space = node.get("space", spaceId);
    if (space === undefined) return [];
    return this.#current(String(space.fields.user_id))
      .filter((secret) => !node.isStale(KIND, secret.id) && this.#isInScope(secret, space));
  }

  #isInScope(secret: RecordView, space: RecordView): boolean {
    if (space.fields.prebuild) return false;
    const template = this.#deps.node.get("template", String(space.fields.template_id));
    return secret.sets.scope.includes(ALL_SPACES) || isNamed(secret, space) || isNamed(secret, template);
  }

  #oldHost(name: string, { fields }: RecordView): string[] {
    const host = this.#deps.node.status().members.find(({ id }) => id === fields.node_id);
    if (host?.metadata === undefined || host.self || hasCapability(host.metadata, "personal_secrets")) return [];
    return [
      `Space "${fields.name}" does not receive the secret ${name}, because its server ${serverName(host)} runs knot ` +
      `${host.metadata.version}. Move the space, or ask an operator to upgrade that server`,
    ];
  }
}

function fieldsOf(secret: RecordView): { name: string; file: string; value: string } {
  return readFields(secret, { name: "", file: "", value: "" });
}

/** Checks whether a secret's scope names a template or space. */
function isNamed({ sets: { scope } }: RecordView, record: RecordView | undefined): boolean {
  return record !== undefined && idsOf(record).some((id) => scope.includes(id));
}

/** An undeleted template or space has a new ID, and gets the secrets that name one of its former IDs. */
function idsOf({ id, fields }: RecordView): string[] {
  return [id, ...[fields.former_ids ?? []].flat().map(String)];
}

function deletion({ id }: RecordView): Write {
  return { op: "delete", kind: KIND, id };
}
