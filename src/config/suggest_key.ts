import { closestMatch } from "../base/mod.ts";
import { KEY_NAMES } from "./keys.ts";

/** All keys and the sections that they are in: those can be misspelled, too. */
const NAMES = [...new Set(KEY_NAMES.flatMap(prefixes))];

/**
 * Suggests a replacement for an unknown key: the same name in another section, else a similar name in this section,
 * else a similar name anywhere.
 */
export function suggestKey(section: string, name: string): string | undefined {
  const sameElsewhere = NAMES.find((known) => lastSegment(known) === name);
  if (sameElsewhere !== undefined) return sameElsewhere;
  const sibling = closestMatch(name, NAMES.filter((known) => sectionOf(known) === section).map(lastSegment));
  if (sibling !== undefined) return sibling;
  const similar = closestMatch(name, NAMES.map(lastSegment));
  return NAMES.find((known) => lastSegment(known) === similar);
}

/** `a.b.c` → `a`, `a.b`, `a.b.c`. */
function prefixes(key: string): string[] {
  const segments = key.split(".");
  return segments.map((_, index) => segments.slice(0, index + 1).join("."));
}

function sectionOf(name: string): string {
  return name.slice(0, Math.max(0, name.lastIndexOf(".")));
}

function lastSegment(name: string): string {
  return name.slice(name.lastIndexOf(".") + 1);
}
