import { z } from "zod";
import { AttemptLimiter, type Rejection, SCOPES } from "../../accounts/mod.ts";
import { formatRfc3339, line, list, parseRfc3339 } from "../../../base/mod.ts";
import { readFields } from "../../../cluster/records/mod.ts";
import { defineKind, type ItemOf } from "../definition.ts";
import { textField, wordsField } from "../fields.ts";

/** Keeps a user's token list to one page. */
const TOKENS_OF_USER_MAX = 100;
/** Rate limit for token creation per user, because deleted tokens leave permanent tombstones. */
const CREATION_LIMITS = { burst: 100, refillMs: 900_000 };

const CONSOLE = { kind: "forbidden", reason: "The admin console cannot own tokens: sign in as a user" } as const;
const NOT_FOUND = { kind: "not_found" } as const;

/**
 * Per-user API tokens, also visible to anyone who may manage the user. They expire on a fixed date or 14 days after
 * last use. They survive the user's own password change, but not a reset by another user.
 */
export const token = defineKind({
  records: ["api_token"],
  one: "token",
  many: "tokens",
  icon: "shield",
  permission: undefined,
  fields: {
    name: textField("Name", { rule: line.min(1).max(255), isRequired: true, ignoresEmpty: true }),
    // Upstream's client sends `null` for "unchanged". Treating it as empty would give a renamed token full access.
    scopes: wordsField("Scopes", list(z.enum(SCOPES), SCOPES.length), { ignoresEmpty: true }),
  },
  inputs: {
    expires_after: textField("Expiration date", {
      only: "create",
      ignoresEmpty: true,
      rule: z.string().max(64)
        .refine((text) => endMs(text) > 0, "must be a date or a timestamp, such as 2027-01-31 or 2027-01-31T12:00:00Z"),
    }),
  },
  computed: { expires_after: z.string(), last_used_at: z.string().nullable() },
  columns: ["scopes", "expires_after", "last_used_at", "id"],
  omitted: ["created_at", "updated_at", "in_conflict"],
  example: { name: "prometheus", create: "--set scopes=metrics", edit: "--set name=grafana" },
  rules({ node, clock, accounts: { tokens, access } }) {
    const creationLimiter = new AttemptLimiter(CREATION_LIMITS, () => clock.monotonicMs());
    return {
      find: (id) => tokens.record(id),
      computed(record) {
        const { expires_at, last_used_at } = readFields(record, { expires_at: 0, last_used_at: 0 });
        return {
          expires_after: formatRfc3339(expires_at),
          last_used_at: last_used_at === 0 ? null : formatRfc3339(last_used_at),
        };
      },
      ownedBy: (principal, owner) => access.mayChange(principal, owner) ? tokens.recordsOf(owner) : [],
      isFor: (principal, _token, { fields }) => access.mayChange(principal, String(fields.user_id)),
      access(principal, task, record) {
        if (task === "create") return node.get("user", principal.userId) ? undefined : CONSOLE;
        const owner = String(record?.fields.user_id);
        const may = task === "delete" ? access.mayChange(principal, owner) : principal.userId === owner;
        return may ? undefined : NOT_FOUND;
      },
      validate({ task, principal, given: { expires_after = "" } }): Rejection | undefined {
        if (task !== "create") return undefined;
        if (expires_after !== "" && endMs(expires_after) <= node.agreedWallMs()) {
          return { kind: "invalid", fields: { expires_after: "must be in the future" } };
        }
        if (tokens.recordsOf(principal.userId).length >= TOKENS_OF_USER_MAX) {
          const name = `exceeds the token limit: delete one of your ${TOKENS_OF_USER_MAX} tokens first`;
          return { kind: "invalid", fields: { name } };
        }
        const retryAfterSeconds = creationLimiter.take(principal.userId);
        if (retryAfterSeconds === 0) return undefined;
        return { kind: "rate_limited", reason: "You have created too many tokens", retryAfterSeconds };
      },
      store({ task, principal, given: { expires_after = "", ...values } }) {
        if (task !== "create") return { values };
        const { bearer, token_hash } = tokens.newValue();
        const lifetime = tokens.lifetimeFields(node.get("user", principal.userId)!, endMs(expires_after) || undefined);
        return { values: { ...values, ...lifetime, token_hash }, secret: bearer };
      },
      renewed() {
        const { bearer, token_hash } = tokens.newValue();
        return { values: { token_hash }, secret: bearer };
      },
    };
  },
});

/** An API token as listed. Its value is returned only on creation. */
export type Token = ItemOf<typeof token>;

/** Parses an expiry to Unix milliseconds, or 0 if invalid. A date means the end of that day in UTC. */
function endMs(text: string): number {
  if (/^\d{4}-\d\d-\d\d$/.test(text)) return parseRfc3339(`${text}T23:59:59Z`) ?? 0;
  return /^\d{4}-\d\d-\d\dT/.test(text) ? parseRfc3339(text) ?? 0 : 0;
}
