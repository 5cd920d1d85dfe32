import { type LogLevel } from "./log_line.ts";
import type { Clock } from "./clock.ts";
import type { Logger } from "./log.ts";

/** A {@link Logger} whose `key`, such as a peer address, selects a separate rate limit. */
export type RateLimitedLogger = {
  [Level in LogLevel]: (message: string, fields?: Readonly<Record<string, unknown>>, key?: string) => void;
};

/** Shared by all keys over the limit, so a flood of unique keys is also limited. */
const OTHER_KEYS = "\0other";

interface Limit {
  quietUntilMs: number;
  suppressed: number;
}

/**
 * Logs at most one line per level, message and key every `perKeyMs`, and reports skipped lines in a `suppressed` field.
 * Keys beyond `keysMax` share one limit per message. Use it for lines that unauthenticated clients can trigger.
 */
export function rateLimited(
  logger: Logger,
  { perKeyMs, clock, keysMax }: { perKeyMs: number; clock: Clock; keysMax: number },
): RateLimitedLogger {
  /** Ordered by last output, which is also expiry order. */
  const limits = new Map<string, Limit>();

  function log(level: LogLevel, message: string, fields: Readonly<Record<string, unknown>> = {}, key = ""): void {
    const nowMs = clock.monotonicMs();
    const id = idWithin(`${level}\0${message}\0`, key, nowMs);
    const limit = limits.get(id) ?? { quietUntilMs: nowMs, suppressed: 0 };
    if (nowMs < limit.quietUntilMs) {
      limit.suppressed++;
      return;
    }
    const { suppressed } = limit;
    limits.delete(id);
    limits.set(id, { quietUntilMs: nowMs + perKeyMs, suppressed: 0 });
    logger[level](message, suppressed > 0 ? { ...fields, suppressed } : fields);
  }
  function idWithin(kind: string, key: string, nowMs: number): string {
    if (limits.has(kind + key) || limits.size < keysMax) return kind + key;
    for (const [id, { quietUntilMs }] of limits) {
      if (nowMs < quietUntilMs) break;
      limits.delete(id);
    }
    return limits.size < keysMax ? kind + key : kind + OTHER_KEYS;
  }
  return {
    debug: (message, fields, key) => log("debug", message, fields, key),
    info: (message, fields, key) => log("info", message, fields, key),
    warn: (message, fields, key) => log("warn", message, fields, key),
    error: (message, fields, key) => log("error", message, fields, key),
  };
}
