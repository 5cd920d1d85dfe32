import { Option } from "commander";

/**
 * Creates a hidden option for a flag's former spelling, which sets the value of the flag that replaced it.
 *
 * @example command.option("--server <SERVER>").addOption(formerFlag("--node <SERVER>", "server"));
 */
export function formerFlag(flags: string, attribute: string): Option {
  return Object.assign(new Option(flags).hideHelp(), { attributeName: () => attribute });
}
