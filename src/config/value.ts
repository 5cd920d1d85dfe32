import { z } from "zod";
import { findSpoofing, trimLine } from "../base/mod.ts";

/** Messages complete the sentence "<key> must …". */

/** Text of `lengthMin` to `lengthMax` characters, without control characters. */
export function text({ lengthMin = 0, lengthMax = 4096 }: { lengthMin?: number; lengthMax?: number } = {}) {
  const range = lengthMin === 0 ? `at most ${lengthMax}` : `${lengthMin} to ${lengthMax}`;
  return z.string({ error: "be a quoted string" })
    .refine((value) => inRange([...value].length, lengthMin, lengthMax), { error: `have ${range} characters` })
    // deno-lint-ignore no-control-regex -- the pattern rejects control characters
    .refine((value) => !/[\u0000-\u001f\u007f]/.test(value), { error: "not contain control characters" });
}

/** Schema for a path, after `~` expansion. */
export function path(bounds: Parameters<typeof text>[0] = {}) {
  return text(bounds).refine((value) => !isInHome(value), { error: "be an absolute path, because HOME is not set" });
}

/** Checks whether `path` starts with an unexpanded `~`. */
export function isInHome(path: string): boolean {
  return /^~(?:\/|$)/.test(path);
}

/** Schema for a name or address, normalized like `line` in `base`. */
export function label(bounds: Parameters<typeof text>[0] = {}) {
  return text(bounds).overwrite(trimLine).refine((value) => findSpoofing(value) === undefined, {
    error: ({ input }) => `not contain ${findSpoofing(String(input))}`,
  });
}

/** Schema for a {@link label} with a custom check. `problem` returns the text after "must", or undefined. */
export function checkedText(
  problem: (value: string) => string | undefined,
  /** Normalizes the value. */
  spelled: (value: string) => string = (value) => value,
) {
  return label().overwrite(spelled).superRefine((value, context) => {
    const message = problem(value);
    if (message !== undefined) context.addIssue({ code: "custom", message });
  });
}

/** A whole number from `min` to `max`; `unit` names what is counted. */
export function integer({ min, max, unit }: { min: number; max: number; unit: string }) {
  const error = `be a whole number of ${unit} from ${min} to ${max}`;
  return z.number({ error }).int({ error }).min(min, { error }).max(max, { error });
}

/** `true` or `false`. */
export function toggle() {
  return z.boolean({ error: "be true or false" });
}

/** Schema for a case-insensitive choice. */
export function choice<const Choice extends string>(choices: readonly Choice[]) {
  const error = `be one of ${choices.join(", ")}`;
  return z.string({ error }).toLowerCase().pipe(z.enum(choices, { error }));
}

/** Schema for a deduplicated list of at most `lengthMax` items. */
export function list<Item extends z.ZodType<string>>(item: Item, { lengthMax }: { lengthMax: number }) {
  return z.array(item, { error: 'be a list in brackets, such as ["a", "b"]' })
    .max(lengthMax, { error: `have at most ${lengthMax} entries` })
    .transform((values) => [...new Set(values)]);
}

function inRange(value: number, min: number, max: number): boolean {
  return value >= min && value <= max;
}
