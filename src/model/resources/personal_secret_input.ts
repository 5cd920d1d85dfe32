/** The rules for the name, value and path of a personal secret. */
import { posix } from "node:path";
import { z } from "zod";
import { line, list, textOfBytes } from "../../base/mod.ts";

/** Fits private keys and kubeconfigs. All of a user's secrets together stay below Linux's limit for an environment. */
export const SECRET_BYTES_MAX = 16 * 1024;
/** Templates, and likewise spaces, that one secret can name. */
const TARGETS_MAX = 100;

/** Variables that knot sets itself, or that change how a shell, the dynamic loader or the Docker CLI starts. */
const RESERVED_NAME = new RegExp(
  `^(${
    [
      "(KNOT|knot|LD|DOCKER|LC)_.*|BASH(_.*|OPTS|PID)?",
      "PATH|HOME|USER|LOGNAME|SHELL|PWD|OLDPWD|TERM|LANG|TMPDIR|GIT_CONFIG_SYSTEM|SSH_(AUTH_SOCK|CONNECTION|CLIENT|TTY)",
      "_|IFS|ENV|CDPATH|PS[0-4]|E?UID|PPID|OPTIND|SHELLOPTS|SHLVL|LINENO|RANDOM|SECONDS|GROUPS",
    ].join("|")
  })$`,
);

const name = z.string().max(100)
  .regex(/^[A-Za-z_]\w*$/, "must consist of letters, digits and underscores, and not start with a digit")
  .refine((text) => !RESERVED_NAME.test(text), {
    error: ({ input }) => `cannot be ${input}, which is reserved for knot, shells and Docker. Choose another name`,
  });

const value = textOfBytes(SECRET_BYTES_MAX, "16 KiB").min(1)
  .refine((text) => !text.includes("\0"), "must be text. Encode binary data, for example with base64");

const file = line.max(255).refine(
  (path) => path === "" || (/^~?(\/[^/]+)+$/.test(path) && posix.normalize(path) === path),
  "must be the path of a file that starts with ~/ or /, such as ~/.npmrc",
);

/**
 * The input of `PersonalSecrets.set()`. `all_spaces`, `templates` and `spaces` together are the secret's scope: if one of
 * them is given, they replace the stored scope. An empty `file` makes the secret a variable. Only a new secret needs a `value`.
 */
export const PersonalSecretInput = z.strictObject({
  name,
  value: value.optional(),
  file: file.optional(),
  all_spaces: z.boolean().optional(),
  templates: list(line.max(255), TARGETS_MAX).optional(),
  spaces: list(line.max(255), TARGETS_MAX).optional(),
});
export type PersonalSecretInput = z.output<typeof PersonalSecretInput>;
