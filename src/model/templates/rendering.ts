import type { Finding } from "./job/field.ts";
import { type LineMessage, type Rendered, renderTemplate } from "./language/render.ts";
import type { ValueMap } from "./language/value.ts";
import { Placeholders } from "./placeholders.ts";
import type { YamlBroken } from "./yaml_text.ts";

/** A template source rendered with placeholders instead of values. */
export type Rendering = Extract<Rendered, { kind: "rendered" }> & { readonly placeholders: Placeholders };

/** Renders a template with placeholders. */
export function renderWithPlaceholders(
  template: string,
  values: ValueMap,
): Rendering | Extract<Rendered, { kind: "broken" }> {
  const placeholders = new Placeholders();
  const rendered = renderTemplate(template, { values, writeData: (value) => placeholders.add(value) });
  return rendered.kind === "broken" ? rendered : { ...rendered, placeholders };
}

/** Maps findings in the rendered text to lines of the template, in document order. */
export function locate({ lineAt }: Rendering, findings: readonly Finding[]): LineMessage[] {
  return findings.toSorted((a, b) => a.at - b.at).map(({ at, message }) => ({ message, line: lineAt(at) }));
}

/** Maps a YAML syntax error in the rendered text to a line of the template. */
export function locateYamlError({ text, lineAt, placeholders }: Rendering, { line, reason }: YamlBroken): LineMessage {
  const message = `invalid YAML: ${placeholders.redact(reason)}`;
  if (line === 0) return { message, line };
  const lines = text.split("\n", line);
  const startOf = (index: number) =>
    lines.slice(0, index).reduce((sum, { length }) => sum + length + 1, 0) + lines[index].search(/\S|$/);
  // The parser reports a stray scalar on its own line or on the next one.
  const stray = lines.findIndex((text, index) =>
    index >= line - 2 && /^\$\{\{[^}]*\}\}$/.test(placeholders.redact(text).trim())
  );
  if (stray === -1) return { message, line: lineAt(startOf(lines.length - 1)) };
  return {
    message: 'a value cannot add YAML lines: write them into the template and choose with "if"',
    line: lineAt(startOf(stray)),
  };
}
