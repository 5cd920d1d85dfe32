import { z } from "zod";

/** Parses the `prebuild` register. */
export const PrebuildRegister = z.object({
  /** The builder and the host. See `isPrebuildRecord()`. */
  user_id: z.string(),
  node_id: z.string(),
  /** The template's entry that this is a build of; see `prebuildKey()`. */
  key: z.string(),
  /** A hash of the template's settings at the start of the build; see `prebuildSourceHash()`. */
  source_hash: z.string(),
  /** A hash of the rendered job and the IDs of its images, which only the host knows. "" until it has pulled them. */
  inputs_hash: z.string(),
  /** The template's latest build request at the start of the build; "" if it had none. */
  request: z.string(),
  /** `sealed`: the setup has succeeded and the clone is prepared for copying, but the space has yet to stop. */
  phase: z.enum(["building", "sealed", "ready", "failed"]).catch("failed"),
  error: z.string(),
  /** The number of failed builds directly before this one, which determines the delay of the next. */
  failures: z.number(),
  /** When the build became ready or failed, in ms since the epoch. */
  ended_ms: z.number(),
  commit: z.string(),
  /** The URLs of the repository and its submodules. A user must be able to read them all to get a copy. */
  remotes: z.array(z.string()),
  /** The size of the volumes that are copied. */
  bytes: z.number(),
});

/**
 * The register that makes a space a prebuild: a stopped space whose volumes are copied into new spaces on its host.
 *
 * Whoever can alter a prebuild can run code in other users' spaces. Only the host writes this register, and it decides
 * from the register, not from the space's editable fields, which spaces get a copy. For example, after the creation
 * script is edited, `source_hash` no longer matches the template, so the prebuild is not used and the host builds again.
 */
export type PrebuildState = Readonly<z.output<typeof PrebuildRegister>>;

/** Schema of the fields of an ordinary space that concern prebuilds. */
export const PrebuildUseFields = z.object({
  /** The user asked for the whole setup. */
  no_prebuild: z.boolean().optional().catch(undefined),
  /** The first line of the setup output, in which the host says which prebuild it has used, or why none. */
  prebuild_notice: z.string().optional().catch(undefined),
});

/** The fields of an ordinary space that concern prebuilds. */
export type PrebuildUseFields = Readonly<z.output<typeof PrebuildUseFields>>;

/** Returns the rejection of an action that would alter a prebuild or hand it to a user, if the space is one. */
export function rejectIfPrebuild(
  { name, prebuild }: { readonly name: string; readonly prebuild?: PrebuildState },
): { readonly kind: "wrong_state"; readonly code: "operation_conflict"; readonly reason: string } | undefined {
  return prebuild && {
    kind: "wrong_state",
    code: "operation_conflict",
    reason: `Space "${name}" is a prebuild, which its host manages. It can only be read, stopped or deleted. ` +
      "To build it again, run: knot templates prebuild TEMPLATE",
  };
}
