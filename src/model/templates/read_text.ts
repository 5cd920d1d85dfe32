import { type TextValidation, validateText, type ValidationOptions } from "./validate_text.ts";
import { readYaml, readYamlTree, type YamlOptions, type YamlText } from "./yaml_text.ts";

/** Parsing options for a template source. The default is plain YAML. */
export interface ReadOptions extends YamlOptions {
  /** Validate it as part of a template. */
  readonly validate?: ValidationOptions;
  /** Return its nodes with their offsets. */
  readonly wantsTree?: boolean;
}

/** A parsed text, with its validation if that was requested. */
export type ReadResult = YamlText & { readonly validation?: TextValidation };

/** Performs one request of the YAML reader, on the main thread or in its worker. */
export function readText(text: string, options: ReadOptions): ReadResult {
  if (options.validate) return { kind: "read", value: undefined, validation: validateText(text, options.validate) };
  return options.wantsTree ? readYamlTree(text) : readYaml(text, options);
}
