/** Longer names are truncated to bound the comparison cost. */
const NAME_LENGTH_MAX = 64;

/**
 * Returns the closest candidate for a "did you mean" hint, if any. Ignores case, treats `-` and `_` alike, and accepts
 * prefixes.
 */
export function closestMatch(name: string, candidates: Iterable<string>): string | undefined {
  const target = plain(name);
  let best: { candidate: string; distance: number } | undefined;
  for (const candidate of candidates) {
    const known = plain(candidate);
    const distance = editDistance(target, known);
    const near = distance <= distanceMax(target) || (isPrefix(target, known) && target.length >= 3);
    if (near && (best === undefined || distance < best.distance)) best = { candidate, distance };
  }
  return best?.candidate;
}

function plain(name: string): string {
  return name.slice(0, NAME_LENGTH_MAX).toLowerCase().replaceAll("-", "_");
}

function isPrefix(a: string, b: string): boolean {
  return a.startsWith(b) || b.startsWith(a);
}

/** Allows one edit per three characters; more would match unrelated words. */
function distanceMax(name: string): number {
  return Math.max(1, Math.floor(name.length / 3));
}

/** Returns the optimal string alignment distance: insertions, deletions, substitutions and adjacent transpositions. */
export function editDistance(a: string, b: string): number {
  let beforePrevious: number[] = [];
  let previous = Array.from({ length: b.length + 1 }, (_, column) => column);
  for (let row = 1; row <= a.length; row++) {
    const current = [row];
    for (let column = 1; column <= b.length; column++) {
      const same = a[row - 1] === b[column - 1];
      let cost = Math.min(previous[column] + 1, current[column - 1] + 1, previous[column - 1] + (same ? 0 : 1));
      const swapped = row > 1 && column > 1 && a[row - 1] === b[column - 2] && a[row - 2] === b[column - 1];
      if (swapped) cost = Math.min(cost, beforePrevious[column - 2] + 1);
      current.push(cost);
    }
    beforePrevious = previous;
    previous = current;
  }
  return previous[b.length];
}
