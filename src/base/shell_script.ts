import { assert } from "./assert.ts";

/**
 * Prepares the text of a `.sh` file for `sh -c`.
 *
 * Comment lines and empty lines are removed, because the script appears in `ps`, and in URLs on a scheduler. Each
 * `${__NAME__}` is replaced with the text of the constant `NAME`, even inside quotes, so that a value which TypeScript
 * also uses is defined once. Constants become code: pass user input as arguments instead.
 *
 * @example
 * import script from "./scripts/wait.sh" with { type: "text" }; // sleep "${__TIMEOUT_S__}"
 * const command = ["sh", "-c", shellScript(script, { TIMEOUT_S: 30 })];
 */
export function shellScript(text: string, constants: Readonly<Record<string, string | number>> = {}): string {
  return text.replace(/^[ \t]*(#.*)?\n/gm, "").trimEnd().replace(/\$\{__(\w+)__\}/g, (_, name: string) => {
    assert(name in constants, `The shell script needs the constant ${name}`);
    return String(constants[name]);
  });
}
