/** The `egress` field, which templates and spaces share. */
import { z } from "zod";
import type { Rejection } from "../accounts/mod.ts";
import { printable } from "../../base/mod.ts";
import { mixedVersionError, type Node } from "../../cluster/node/mod.ts";
import { type EgressPolicy, parseEgressEntry } from "../templates/mod.ts";
import type { Field } from "./definition.ts";

/** Each entry adds rules to the gateway of every space that it applies to. */
const ENTRIES_MAX = 200;
const QUOTED_CHARACTERS_MAX = 64;
const SHAPE = 'must be "open", "none" or a list of names and ranges';

/** Schema of a policy in responses. */
export const Egress = z.union([z.enum(["open", "none"]), z.array(z.string())]);

/** Schema of a stored policy. A value that this release cannot read allows nothing. */
export const StoredEgress = Egress.default("open").transform((policy) => policy.length === 0 ? "none" : policy)
  .catch("none");

/** Schema of a policy in requests. A list may also be one string, with commas or white space between its entries. */
export const EgressInput = z.union([z.string(), z.array(z.string())], SHAPE).transform((given, context) => {
  const reject = (message: string) => {
    context.addIssue({ code: "custom", message });
    return z.NEVER;
  };
  const words = typeof given === "string" ? given.split(/[\s,]+/).filter(Boolean) : given;
  // An empty string is more likely an unset shell variable than a decision.
  if (words.length === 0) return typeof given === "string" ? reject(SHAPE) : "none";
  const keyword = (["open", "none"] as const).find((word) => words.length === 1 && words[0].toLowerCase() === word);
  if (keyword !== undefined) return keyword;
  const texts = new Set<string>();
  for (const word of words) {
    const entry = parseEgressEntry(word);
    if (entry.kind === "invalid") {
      return reject(`cannot contain "${printable(word.slice(0, QUOTED_CHARACTERS_MAX))}", which ${entry.problem}`);
    }
    if (texts.add(entry.text).size > ENTRIES_MAX) return reject(`can have at most ${ENTRIES_MAX} entries`);
  }
  return [...texts];
}).describe('"open", "none", or a list such as ["internet"] or ["pypi.org", "github.com:22", "10.1.0.0/16"]');

/** The definition of the template's field. */
export const egressField: Field<z.output<typeof Egress>> = {
  control: "line",
  label: "Outbound access",
  hint: "“open”, “none”, or the names and ranges that spaces may reach. “internet” stands for everything public.",
  rule: EgressInput,
  default: "open",
  read: (stored) => StoredEgress.parse(stored),
  shown: Egress,
};

/** Rejects a restriction while any member would ignore it. */
export function checkEgressSupport(node: Pick<Node, "status">, policy: EgressPolicy = "open"): Rejection | undefined {
  const reason = policy !== "open" && mixedVersionError(node.status(), "egress", "Restricting outbound access");
  return reason ? { kind: "wrong_state", code: "upgrade_required", reason } : undefined;
}
