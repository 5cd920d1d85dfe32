import { call, costOf } from "./functions.ts";
import { parseTemplate } from "./parse.ts";
import type { Block, Expression, Invocation, Jump, Program, Step, Variable } from "./syntax.ts";
import { TemplateError } from "./tokens.ts";
import { available, type DataPart, escaped, isTrue, Missing, textOf, type Value, ValueMap } from "./value.ts";

/** Limit of the output, and separately of all values in it. */
export const RENDERED_CHARACTERS_MAX = 256 * 1024;
/** Characters processed, plus {@link EXPRESSION_WORK} per expression: about 20 ms at worst. */
const WORK_MAX = 2_000_000;
const EXPRESSION_WORK = 20;
/** Variables are looked up linearly. */
const VARIABLES_MAX = 100;
/** Bounds recursive templates. */
const CALL_DEPTH_MAX = 20;
const ERRORS_MAX = 20;

/** A message about a line of a template. Lines start at 1; 0 means none in particular. */
export interface LineMessage {
  readonly message: string;
  readonly line: number;
}

/** The output of a template, or its errors. */
export type Rendered =
  | {
    readonly kind: "rendered";
    readonly text: string;
    /** The cost of rendering, roughly in characters processed. */
    readonly work: number;
    /** Maps an offset in `text` to the line of the template that produced it. */
    lineAt(at: number): number;
  }
  | { readonly kind: "broken"; readonly errors: readonly LineMessage[] };

/** The inputs of a template. */
export interface RenderOptions {
  /** The initial value of `.` and `$`. */
  readonly values: ValueMap;
  /** Returns the output for a piece of untrusted data. */
  writeData(part: DataPart): string;
}

/** Renders a template in the language of Go's text/template, in bounded time. */
export function renderTemplate(template: string, options: RenderOptions): Rendered {
  const lineOf = (at: number) => template.slice(0, at).split("\n").length;
  const renderer = new Renderer(template, options);
  try {
    renderer.render();
  } catch (error) {
    if (!(error instanceof TemplateError)) throw error;
    renderer.errors.push(error);
  }
  if (renderer.errors.length > 0) {
    const errors = renderer.errors.map(({ message, at }) => ({ message, line: lineOf(at) }));
    return { kind: "broken", errors };
  }
  return { kind: "rendered", text: renderer.text, work: renderer.work, lineAt: (at) => lineOf(renderer.sourceAt(at)) };
}

class Renderer {
  readonly errors: TemplateError[] = [];
  text = "";
  /** The start of each piece of output, in the output and in the template. */
  readonly #origins: Array<{ readonly at: number; readonly source: number; readonly isVerbatim: boolean }> = [];
  #variables: Array<{ readonly name: string; value: Value }>;
  #definitions: Program["definitions"] = new Map();
  #callDepth = 0;
  #dataLength = 0;
  work = 0;

  constructor(private readonly template: string, private readonly options: RenderOptions) {
    this.#variables = [{ name: "", value: options.values }];
  }

  render(): void {
    const { steps, definitions } = parseTemplate(this.template);
    this.#definitions = definitions;
    this.#run(steps, this.options.values);
  }

  #run(steps: readonly Step[], dot: Value): Jump | undefined {
    for (const step of steps) {
      switch (step.kind) {
        case "text":
          this.#write(step.text, { source: step.at, isVerbatim: true });
          break;
        case "write":
          this.#writeValue(this.#evaluate(step.value, dot), step.at);
          break;
        case "assign":
          this.#assign(step.variable, this.#evaluate(step.value, dot), step.at);
          break;
        case "template":
          this.#invoke(step, dot);
          break;
        case "jump":
          return step.to;
        default: {
          const jump = this.#runBlock(step, dot);
          if (jump !== undefined) return jump;
        }
      }
    }
  }

  /** Runs a named template, which sees none of the caller's variables. */
  #invoke({ name, value, at }: Invocation, dot: Value): void {
    const steps = this.#definitions.get(name);
    if (steps === undefined) throw new TemplateError(`template "${name}" is undefined`, at);
    if (++this.#callDepth > CALL_DEPTH_MAX) {
      throw new TemplateError(`more than ${CALL_DEPTH_MAX} nested template calls`, at);
    }
    this.#spend(EXPRESSION_WORK, at);
    const argument = this.#evaluate(value, dot), outer = this.#variables;
    this.#variables = [{ name: "", value: argument }];
    this.#run(steps, argument);
    this.#variables = outer;
    this.#callDepth--;
  }

  /** Maps an offset in the output to an offset in the template. */
  sourceAt(at: number): number {
    const origin = this.#origins.findLast((candidate) => candidate.at <= at);
    return origin === undefined ? 0 : origin.source + (origin.isVerbatim ? at - origin.at : 0);
  }

  #write(text: string, { source, isVerbatim }: { source: number; isVerbatim: boolean }): void {
    this.#spend(text.length + EXPRESSION_WORK, source);
    if (this.text.length + text.length > RENDERED_CHARACTERS_MAX) {
      throw new TemplateError(`the rendered text exceeds ${RENDERED_CHARACTERS_MAX / 1024} KiB`, source);
    }
    this.#origins.push({ at: this.text.length, source, isVerbatim });
    this.text += text;
  }

  #writeValue(value: Value, at: number): void {
    if (value instanceof Missing) return this.#reportMissing(value);
    for (const part of textOf(value, at).parts) {
      this.#dataLength += typeof part === "string" ? 0 : escaped(part.text, part.escapes).length;
      if (this.#dataLength > RENDERED_CHARACTERS_MAX) {
        throw new TemplateError(`the values exceed ${RENDERED_CHARACTERS_MAX / 1024} KiB in total`, at);
      }
      this.#write(typeof part === "string" ? part : this.options.writeData(part), { source: at, isVerbatim: false });
    }
  }

  #reportMissing({ describe, at }: Missing): undefined {
    if (this.errors.length < ERRORS_MAX && !this.#isCommentedOut(at)) {
      this.errors.push(new TemplateError(describe(), at));
    }
  }

  /** Checks whether the offset is on a YAML comment line. */
  #isCommentedOut(at: number): boolean {
    const before = this.template.slice(this.template.lastIndexOf("\n", at) + 1, at);
    this.#spend(before.length, at);
    return before.trimStart().startsWith("#");
  }

  #assign({ name, isNew }: Variable, value: Value, at: number): void {
    this.#spend(EXPRESSION_WORK, at);
    if (isNew) {
      if (this.#variables.length > VARIABLES_MAX) throw new TemplateError(`more than ${VARIABLES_MAX} variables`, at);
      this.#variables.push({ name, value });
      return;
    }
    const variable = this.#variables.findLast((known) => known.name === name && name !== "");
    if (variable === undefined) throw new TemplateError(`variable $${name} is undefined: declare it with ":="`, at);
    variable.value = value;
  }

  #runBlock(block: Block, dot: Value): Jump | undefined {
    const { kind, variables, body, otherwise, at } = block;
    this.#spend(EXPRESSION_WORK, at);
    const outerCount = this.#variables.length, value = this.#evaluate(block.value, dot);
    for (const variable of variables) this.#assign(variable, value, at);
    let jump: Jump | undefined;
    if (kind === "range") jump = this.#runRange(block, { value, dot });
    else jump = isTrue(value) ? this.#run(body, kind === "with" ? value : dot) : this.#run(otherwise, dot);
    this.#variables.length = outerCount;
    return jump;
  }

  #runRange({ variables, body, otherwise, at }: Block, { value, dot }: Scope): Jump | undefined {
    if (value instanceof Missing) return this.#reportMissing(value);
    const outerCount = this.#variables.length;
    let isEmpty = true;
    for (const [key, entry] of entriesOf(value, at)) {
      this.#spend(EXPRESSION_WORK, at);
      isEmpty = false;
      const values = variables.length === 2 ? [key, entry] : [entry];
      variables.forEach(({ name }, index) => this.#assign({ name, isNew: false }, values[index], at));
      const jump = this.#run(body, entry);
      this.#variables.length = outerCount;
      if (jump === "break") break;
    }
    return isEmpty ? this.#run(otherwise, dot) : undefined;
  }

  #evaluate(expression: Expression, dot: Value): Value {
    switch (expression.kind) {
      case "value":
        return expression.value;
      case "dot":
        return dot;
      case "variable": {
        const { name, at } = expression;
        const variable = this.#variables.findLast((known) => known.name === name);
        if (variable === undefined) throw new TemplateError(`variable $${name} is undefined`, at);
        return variable.value;
      }
      case "field":
        return available(this.#field(expression, dot), expression.at);
      case "call": {
        const { called, args, at } = expression;
        const values: Value[] = [];
        for (const input of args) {
          values.push(this.#evaluate(input, dot));
          if (isTrue(values[values.length - 1]) === called.stopsAt) break;
        }
        this.#spend(EXPRESSION_WORK + costOf(called, values), at);
        return available(call(called, values, at), at);
      }
    }
  }

  #field({ of, name, path, at }: Extract<Expression, { kind: "field" }>, dot: Value): Value {
    const group = this.#evaluate(of, dot);
    if (group instanceof Missing) return group;
    const value = group instanceof ValueMap ? group.get(name, { path, at }) : Missing.named(path, at);
    const isOutside = value instanceof Missing && of.kind === "dot" && this.options.values.values.has(name);
    return isOutside ? Missing.named(path, at, () => `$${path}`) : value; // `with` and `range` rebind the dot.
  }

  #spend(work: number, at: number): void {
    this.work += work;
    if (this.work > WORK_MAX) throw new TemplateError("rendering takes too long: simplify the template", at);
  }
}

interface Scope {
  readonly value: Value;
  readonly dot: Value;
}

/** Yields the entries of a map in key order, or the integers below a number. */
function* entriesOf(value: Value, at: number): Generator<[Value, Value]> {
  if (value instanceof ValueMap) {
    for (const [key, entry] of value.sorted) yield [value.keyText(key), available(entry, at)];
  } else if (typeof value === "number") {
    for (let i = 0; i < value; i++) yield [i, i];
  } else {
    throw new TemplateError("range needs a map such as .custom, or a number", at);
  }
}
