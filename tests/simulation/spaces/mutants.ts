import type { Mutant } from "../mutant_list.ts";

const PLAN = "src/runtime/reconciler/plan.ts", RECONCILER = "src/runtime/reconciler/reconciler.ts";

function mutant(name: string, file: string, pattern: RegExp, replacement: string): Mutant {
  return { name: `spaces: ${name}`, simulator: "spaces", patches: [{ file, pattern, replacement }] };
}

/** Reconciliation bugs that the spaces simulator must detect. */
export const SPACE_MUTANTS: readonly Mutant[] = [
  mutant("a surplus container is kept", PLAN, /if \(surplus !== undefined\) return .*;/, ""),
  mutant("a manually started container keeps running", PLAN, /if \(active\) return \{ kind: "stop", instance \};/, ""),
  mutant("a new request is ignored", PLAN, /if \(desired\.request !== .*\) return acceptRequest.*;/, ""),
  mutant("a crash loop never fails", PLAN, /if \(crashes < CRASHES_MAX\)/, "if (crashes < Infinity)"),
  mutant("an update keeps the old container", PLAN, /!isStable;/, "true;"),
  mutant(
    "other servers' containers are managed",
    "src/runtime/drivers/docker/labels.ts",
    /!isMember\(creator\)/,
    "true",
  ),
  mutant("a deleted space keeps its container", RECONCILER, /await executor\.release\(.*;/, ""),
  mutant(
    "a former member's containers are not adopted",
    "src/runtime/reconciler/adoption.ts",
    /if \(space\.node_id !== nodeId\) await .*;/,
    "",
  ),
  mutant(
    "a failing start is retried indefinitely",
    RECONCILER,
    /const isFinal = isPermanent \|\| .*;/,
    "const isFinal = isPermanent;",
  ),
  mutant(
    "a killed probe counts as a missing clone",
    "src/runtime/drivers/script.ts",
    /const answer = await scriptOutput\(.*\);/,
    "const answer = await scriptOutput(start, `if ${condition}; then echo yes; else echo no; fi`, options)" +
      '.catch(() => "no");',
  ),
  mutant("a failed step is not retried", RECONCILER, /this\.#queue\.addAfter\(spaceId, Math\.min.*;/, ""),
  mutant("there is no periodic resync", RECONCILER, /(?<=#isResyncDue = false;\n {4})this\.#resyncs\.addAfter.*;/, ""),
];
