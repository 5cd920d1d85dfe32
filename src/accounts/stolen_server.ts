import type { Node, Write } from "../node/mod.ts";
import { readFields, type RecordKind } from "../records/mod.ts";
import { passwordHashOf } from "./imported_password.ts";

/** Records deleted by one write: a commit takes a thousand rows. */
const DELETED_AT_ONCE = 500;

/** What a thief can read on a server's disk and in its configuration file. */
export interface Exposure {
  /** Users whose password hash is there. */
  readonly passwords: number;
  /** Users whose one-time-code secret is there. */
  readonly oneTimeCodes: number;
  /** Users whose password for services is there. */
  readonly servicePasswords: number;
  /** Names of the template variables whose value is there. */
  readonly variables: readonly string[];
}

/** As this server knows it: the stolen one may lack the latest. */
export function exposureOf(node: Node): Exposure {
  const users = node.list("user");
  const having = (field: string) => users.filter((user) => readFields(user, { [field]: "" })[field] !== "").length;
  return {
    passwords: users.filter((user) => passwordHashOf(user) !== "").length,
    oneTimeCodes: having("totp_secret"),
    servicePasswords: having("service_password"),
    variables: node.list("template_variable").map((variable) => readFields(variable, { name: "" }).name).sort(),
  };
}

/** Signs everybody out and deletes all API tokens. Answers how many there were; less when the disk refuses. */
export async function endAllSessions(node: Node): Promise<number> {
  const all = ["session", "api_token"].flatMap((kind: RecordKind) =>
    node.list(kind).map(({ id }): Write => ({ op: "delete", kind, id }))
  );
  let ended = 0;
  for (let from = 0; from < all.length; from += DELETED_AT_ONCE) {
    const writes = all.slice(from, from + DELETED_AT_ONCE);
    if ((await node.write(writes)).kind === "committed") ended += writes.length;
  }
  return ended;
}
