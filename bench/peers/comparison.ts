/** A table row that compares knot with another program. */
export interface Comparison {
  readonly what: string;
  /** The name of the other program. */
  readonly peer: string;
  readonly ours: number;
  readonly theirs: number;
  readonly unit: string;
  /** The target for `ours / theirs`, if there is one. */
  readonly ratioMax?: number;
}
