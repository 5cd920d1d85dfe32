import type { Node, Write } from "../../../cluster/node/mod.ts";
import { readFields, type RecordKind } from "../../../cluster/records/mod.ts";
import { passwordHashOf } from "../credentials/imported_password.ts";
import { sealedValuesOf } from "./sealed_fields.ts";

/** Deletion batch size, within the store's commit limit. */
const DELETE_BATCH_SIZE = 500;

/** The secrets exposed by a stolen disk and configuration file. */
export interface Exposure {
  /** Number of password hashes. */
  readonly passwords: number;
  /** Number of TOTP secrets. */
  readonly oneTimeCodes: number;
  /** Number of service passwords. */
  readonly servicePasswords: number;
  /** Number of users' Git keys and Git credentials. */
  readonly gitSecrets: number;
  readonly personalSecrets: number;
  /** Number of snapshot repositories, each with its own password. */
  readonly snapshotPasswords: number;
  /** Names of exposed template variables. */
  readonly variables: readonly string[];
}

/** Estimates the exposure from local records, which may be newer than the stolen server's. */
export function exposureOf(node: Node): Exposure {
  const users = node.list("user");
  const countUsersWith = (field: string) =>
    users.filter((user) => readFields(user, { [field]: "" })[field] !== "").length;
  return {
    passwords: users.filter((user) => passwordHashOf(user) !== "").length,
    oneTimeCodes: countUsersWith("totp_secret"),
    servicePasswords: countUsersWith("service_password"),
    gitSecrets: users.flatMap(sealedValuesOf).filter(({ field }) => field.label.startsWith("Git ")).length,
    personalSecrets: node.count("personal_secret"),
    snapshotPasswords: node.list("snapshot_repository").flatMap(sealedValuesOf).length,
    variables: node.list("template_variable").map((variable) => readFields(variable, { name: "" }).name).sort(),
  };
}

/** Revokes all sessions and API tokens. Returns the number successfully revoked. */
export async function revokeAllCredentials(node: Node): Promise<number> {
  const all = ["session", "api_token"].flatMap((kind: RecordKind) =>
    node.list(kind).map(({ id }): Write => ({ op: "delete", kind, id }))
  );
  let ended = 0;
  for (let from = 0; from < all.length; from += DELETE_BATCH_SIZE) {
    const writes = all.slice(from, from + DELETE_BATCH_SIZE);
    if ((await node.write(writes)).kind === "committed") ended += writes.length;
  }
  return ended;
}
