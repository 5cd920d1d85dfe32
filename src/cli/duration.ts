import { InvalidArgumentError } from "commander";

const SECONDS_PER_UNIT: Readonly<Record<string, number>> = { "": 1, s: 1, m: 60, h: 3_600 };

/** Parses the value of `--timeout`, such as `10m`, into seconds. A bare number is a number of seconds. */
export function parseSeconds(text: string): number {
  const [, amount, unit] = /^(\d{1,9})([smh]?)$/.exec(text) ?? [];
  if (amount === undefined) throw new InvalidArgumentError("Use a duration such as 90s, 10m or 1h.");
  return Number(amount) * SECONDS_PER_UNIT[unit];
}
