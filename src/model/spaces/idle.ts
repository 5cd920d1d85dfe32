/**
 * The two registers of the idle stop. The host writes `idle_warning` shortly before it stops a space, and any server
 * writes `keep_until_ms` to postpone that. Activity itself is never replicated.
 */
import { z } from "zod";
import { auditEventOf, type AuditService, type Principal, updated, type UpdateOutcome } from "../accounts/mod.ts";
import { check } from "../../base/mod.ts";
import type { Node } from "../../cluster/node/mod.ts";
import { authorize } from "./authorize.ts";
import { type Space, statusOf } from "./space.ts";

/** A request to postpone the idle stop, by an hour unless specified and by a day at most. */
export const IdleExtension = z.object({ minutes: z.int().min(1).max(24 * 60).default(60) });

const Registers = z.object({
  /** `since_ms` identifies the run that the warning belongs to. */
  idle_warning: z.object({ since_ms: z.number(), stop_at_ms: z.number() }).optional().catch(undefined),
  keep_until_ms: z.number().catch(0),
});

/** The idle stop of a running space. Times are on the cluster's agreed clock. */
export interface IdleStatus {
  readonly timeoutMinutes: number;
  /** The space is not stopped for idleness before this time. */
  readonly keepUntilMs: number;
  /** Set while the host warns of a stop. */
  readonly stopAtMs: number | undefined;
}

/** Returns undefined unless the space is running and its template has an idle timeout. */
export function idleStatusOf(node: Pick<Node, "get">, space: Space): IdleStatus | undefined {
  const timeoutMinutes = Number(node.get("template", space.template_id)?.fields.idle_timeout_minutes);
  if (!(timeoutMinutes > 0) || statusOf(space) !== "running") return undefined;
  const { idle_warning: warning, keep_until_ms: keepUntilMs } = Registers.parse(
    node.get("space", space.space_id)?.fields ?? {},
  );
  const isCurrent = warning !== undefined && warning.since_ms === space.state?.since_ms &&
    warning.stop_at_ms >= keepUntilMs;
  return { timeoutMinutes, keepUntilMs, stopAtMs: isCurrent ? warning.stop_at_ms : undefined };
}

/** Formats the warning that terminals show. */
export function idleWarningText({ name }: Space, remainingMs: number): string {
  const minutes = Math.round(remainingMs / 60_000);
  const remaining = minutes > 1 ? `${minutes} minutes` : "a minute";
  return `\r\nknot: Space "${name}" is idle and will stop within ${remaining}. Press any key to keep it running.\r\n`;
}

/** Postpones a space's idle stop. Never shortens an earlier extension. `input` is an {@link IdleExtension}. */
export async function extendSpace(
  { node, accounts }: { readonly node: Node; readonly accounts: { readonly audit: AuditService } },
  principal: Principal,
  space: Space,
  input: unknown,
): Promise<UpdateOutcome> {
  const access = authorize(node, principal, space, "operate");
  if (access.kind !== "allowed") return access;
  const request = check(IdleExtension, input);
  if (!request.ok) return { kind: "invalid", fields: request.fields };
  const { space_id: id, name } = space;
  const idle = idleStatusOf(node, space);
  if (idle === undefined) {
    const cause = statusOf(space) === "running" ? "has no idle timeout" : "is not running";
    return {
      kind: "wrong_state",
      code: statusOf(space) === "running" ? "feature_disabled" : "space_not_running",
      reason: `Space "${name}" ${cause}`,
    };
  }
  const { minutes } = request.value;
  const fields = { keep_until_ms: Math.max(idle.keepUntilMs, Math.round(node.agreedWallMs()) + minutes * 60_000) };
  const outcome = updated(await node.write([{ op: "update", kind: "space", id, fields }]));
  if (outcome.kind === "updated") {
    const details = `Postponed the idle stop of space ${name} for ${minutes} min`;
    accounts.audit.record(auditEventOf(principal, { event: "Space Extend", details, properties: { id } }));
  }
  return outcome;
}
