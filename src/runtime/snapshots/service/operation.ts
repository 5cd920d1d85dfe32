/** What the user operations of this directory share. They work on any server. */

import { posix } from "node:path";
import { z } from "zod";
import { check, type Clock, type Entropy, type ErrorCode } from "../../../base/mod.ts";
import { StreamError } from "../../../channels/mod.ts";
import { mixedVersionError } from "../../../cluster/node/mod.ts";
import {
  auditEventOf,
  type AuditService,
  hasScopedToken,
  type Principal,
  type Rejection,
} from "../../../model/accounts/mod.ts";
import { authorize, findSpace, type Space, type SpaceAction, type SpaceService } from "../../../model/spaces/mod.ts";
import type { CoverageDeps } from "../coverage.ts";
import type { StoreClient } from "../store_client.ts";

/** Dependencies of the user operations. */
export interface OperationDeps extends CoverageDeps {
  readonly service: SpaceService;
  readonly client: StoreClient;
  readonly audit: Pick<AuditService, "record">;
  readonly clock: Clock;
  readonly entropy: Entropy;
}

/** An operation's rejection. `missing`: the space has no such snapshot or file. */
export type SnapshotRejection = Rejection | {
  readonly kind: "missing";
  readonly code: ErrorCode;
  readonly reason: string;
};

/** Thrown by the user operations, most of which pass through many checks and remote calls. */
export class SnapshotError extends Error {
  override readonly name = "SnapshotError";

  constructor(readonly rejection: SnapshotRejection) {
    super("reason" in rejection ? rejection.reason : rejection.kind);
  }

  /** Returns the rejection that an operation's error stands for. Rethrows unexpected errors. */
  static rejectionOf(error: unknown): SnapshotRejection {
    if (error instanceof SnapshotError) return error.rejection;
    if (!(error instanceof StreamError)) throw error;
    const { code, message: reason } = error;
    if (code === "not_found") return { kind: "missing", code: "snapshot_not_found", reason };
    if (code === "file_not_found") return { kind: "missing", code, reason };
    if (code === "wrong_encryption_key") return { kind: "unavailable", code, reason };
    return { kind: "unavailable", ...code === "unreachable" && { code: "server_unreachable" }, reason };
  }
}

/** A snapshot's ID, or `latest`. */
export const snapshotId = z.string().min(1).max(64);

/** An absolute path in a space. */
export const spacePath = z.string().max(4096).regex(
  /^\/[^\0]*$/,
  "must be an absolute path in the space, such as /home/dev/notes.txt",
)
  .overwrite((path) => posix.resolve("/", path));

/** Throws the rejection, if there is one. A string is the reason why the current state does not allow the operation. */
export function rejectIf(rejection: Rejection | string | false | undefined, code?: ErrorCode): void {
  if (rejection) {
    throw new SnapshotError(
      typeof rejection === "string" ? { kind: "wrong_state", ...code && { code }, reason: rejection } : rejection,
    );
  }
}

/** Authorizes an action, and returns the space as it is now. */
export function authorized(
  { node }: OperationDeps,
  principal: Principal,
  { space_id }: Space,
  action: SpaceAction,
): Space {
  const space = findSpace(node, space_id);
  if (space === undefined) throw new SnapshotError({ kind: "not_found" });
  const access = authorize(node, principal, space, action);
  rejectIf(access.kind !== "allowed" && access);
  return space;
}

/**
 * Throws for a scoped token. Programs in spaces and coding agents get such tokens, and must not be able to destroy the
 * history of the files that they work on.
 */
export function rejectScopedToken(principal: Principal, action: string): void {
  const reason = `${action} requires an unscoped token or the web UI`;
  rejectIf(hasScopedToken(principal) && { kind: "forbidden", code: "scope_missing", reason });
}

/** Validates a user's input. */
export function validated<T>(schema: z.ZodType<T>, input: unknown): T {
  const checked = check(schema, input);
  if (!checked.ok) throw new SnapshotError({ kind: "invalid", fields: checked.fields });
  return checked.value;
}

/**
 * Throws unless every member supports snapshots. An older server would start a space without its files, or take it over
 * in the middle of a restore.
 */
export function rejectMixedVersions({ node }: OperationDeps, feature: string): void {
  rejectIf(mixedVersionError(node.status(), "snapshots", feature), "upgrade_required");
}

/** Records an audit event about a space. */
export function auditSpace(
  { audit }: OperationDeps,
  principal: Principal,
  id: string,
  entry: { event: string; details: string },
): void {
  audit.record(auditEventOf(principal, { ...entry, properties: { id } }));
}
