/**
 * Ties a user's password to the last reset by an admin, so that a change which used the old password cannot undo it.
 *
 * Each reset starts an epoch, whose random ID is in `ssh_key_epoch`, and keeps its hash in `password_reset`. A user's own
 * change notes its epoch in `password_epoch`. If a merge combines a reset with a later change from an older epoch, the
 * hash in `password_reset` applies. A password that knot 0.4 wrote has no epoch, and is valid.
 *
 * The old password also suffices to link single sign-on. Such a link notes its epoch in `oidc_epoch`, and ends with that
 * epoch unless the admin could see it at the time of the reset.
 */
import type { RecordState, RecordView, Value } from "./record.ts";
import { isRepairTimestamp } from "./timestamp.ts";
import { readRegister } from "./value.ts";

/** A hash that no password matches. An empty one would enable the password that was imported from upstream knot. */
export const NO_PASSWORD = "!";
/** The end of a salted hash is random, and so identifies it. */
const HASH_END_LENGTH = 16;

/** Returns the fields of a password that an admin sets. `epoch` is a new random ID. */
export function passwordResetFields(user: RecordView, hash: string, epoch: string): Record<string, Value> {
  const password_reset = { epoch, hash, oidc_key: user.fields.oidc_key ?? "" };
  return { password_hash: hash, ssh_key_epoch: epoch, password_reset };
}

/** Returns the fields of a user's own change. `user` is the version against which the old password was checked. */
export function passwordChangeFields(user: RecordView, hash: string): Record<string, Value> {
  const epoch = user.fields.ssh_key_epoch ?? "";
  return { password_hash: hash, password_epoch: { epoch, hash_end: hash.slice(-HASH_END_LENGTH) } };
}

/** Returns the value of `oidc_epoch` for a link that a user makes with their password. An admin's link has `null`. */
export function linkEpoch(user: RecordView | undefined, oidc_key: string): Value {
  return { epoch: user?.fields.ssh_key_epoch ?? "", oidc_key };
}

/** Returns the values that a user's registers must have after the last reset, if the stored ones differ. */
export function correctedByReset(user: RecordState): Record<string, Value> {
  if (!user.fields.has("password_epoch") && !user.fields.has("password_reset")) return {};
  const epoch = readRegister(user, "ssh_key_epoch") ?? "", stored = Object(readRegister(user, "password_reset"));
  // A reset through knot 0.4 starts an epoch without writing `password_reset`.
  const reset = stored.epoch === epoch ? stored : undefined;
  const key = readRegister(user, "oidc_key"), link = Object(readRegister(user, "oidc_epoch"));
  const isUnseenLink = reset && key && link.oidc_key === key && link.epoch !== epoch && reset.oidc_key !== key;
  return { ...correctedPassword(user, { epoch, reset }), ...isUnseenLink && { oidc_key: "", oidc_subject: "" } };
}

function correctedPassword(
  user: RecordState,
  { epoch, reset }: { readonly epoch: Value; readonly reset: Record<string, Value> | undefined },
): Record<string, Value> {
  const hash = String(readRegister(user, "password_hash")), change = Object(readRegister(user, "password_epoch"));
  const isOutdated = change.hash_end === hash.slice(-HASH_END_LENGTH) && change.epoch !== epoch;
  // A repaired hash is only a copy of the one in `password_reset`, which may have advanced since.
  if (isOutdated || isRepairTimestamp(user.fields.get("password_hash")?.timestamp ?? "")) {
    const valid = reset?.hash ?? NO_PASSWORD;
    return valid === hash ? {} : { password_hash: valid };
  }
  // The reset follows the changes of its own epoch, or a merge could bring back the admin's temporary password.
  return reset !== undefined && reset.hash !== hash ? { password_reset: { ...reset, hash } } : {};
}
