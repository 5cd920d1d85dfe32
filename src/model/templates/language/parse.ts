import { closestMatch } from "../../../base/mod.ts";
import { FUNCTIONS } from "./functions.ts";
import type { Block, Expression, Program, Step, Variable } from "./syntax.ts";
import { type Piece, TemplateError, type Token, tokenize } from "./tokens.ts";
import { numberLiteral, stringLiteral } from "./literals.ts";
import { Missing, Text } from "./value.ts";

/** Bounds the recursion of blocks, parentheses and pipelines. */
const NESTING_MAX = 50;

const BLOCKS = ["if", "with", "range"] as const;
const CONSTANTS = ["true", "false", "nil"];

/** Parses a template without evaluating it. @throws {TemplateError} at the first syntax error */
export function parseTemplate(template: string): Program {
  const parser = new Parser(tokenize(template));
  const { steps, terminator } = parser.steps(0);
  if (terminator !== undefined) {
    throw new TemplateError(`"${terminator.word}" without "if", "with" or "range"`, terminator.at);
  }
  return { steps, definitions: parser.definitions };
}

/** An action that ends a list of steps. */
interface Terminator {
  readonly word: "end" | "else";
  readonly rest: Action;
  readonly at: number;
}

class Parser {
  readonly definitions = new Map<string, readonly Step[]>();
  /** The number of enclosing `range` bodies. */
  #loops = 0;
  #next = 0;

  constructor(private readonly pieces: readonly Piece[]) {}

  /** Parses up to the `end` or `else` of the enclosing block. */
  steps(depth: number): { steps: Step[]; terminator?: Terminator } {
    const steps: Step[] = [];
    while (this.#next < this.pieces.length) {
      const piece = this.pieces[this.#next++];
      if (piece.kind === "text") {
        steps.push(piece);
        continue;
      }
      const action = new Action(piece.tokens, piece.at);
      if (depth > NESTING_MAX) throw new TemplateError(`more than ${NESTING_MAX} nested blocks`, piece.at);
      const word = action.word(["end", "else"]);
      if (word !== undefined) return { steps, terminator: { word, rest: action, at: piece.at } };
      if (depth === 0 && action.word(["define"])) this.#define(action.templateName(), action, depth);
      else steps.push(this.#step(action, depth));
    }
    return { steps };
  }

  #step(action: Action, depth: number): Step {
    const word = action.word(BLOCKS);
    if (word !== undefined) return this.#block(word, action, depth + 1);
    const jump = action.word(["break", "continue"]);
    if (jump !== undefined) {
      if (this.#loops === 0) throw new TemplateError(`"${jump}" outside "range"`, action.at);
      action.end();
      return { kind: "jump", to: jump };
    }
    const invocation = action.word(["template", "block"]);
    if (invocation !== undefined) {
      const { at } = action, name = action.templateName();
      const value = action.isAtEnd ? nil(at) : action.pipeline(depth);
      action.end();
      if (invocation === "block") this.#define(name, action, depth);
      return { kind: "template", name, value, at };
    }
    const [variable, ...more] = action.variables();
    if (more.length > 0) throw new TemplateError('only "range" can assign two variables', action.at);
    const value = action.pipeline(depth);
    action.end();
    return variable === undefined
      ? { kind: "write", value, at: action.at }
      : { kind: "assign", variable, value, at: action.at };
  }

  /** Parses the body of `define` or `block`. */
  #define(name: string, action: Action, depth: number): void {
    action.end();
    const loops = this.#loops;
    this.#loops = 0;
    const { steps, terminator } = this.steps(depth + 1);
    this.#loops = loops;
    if (terminator?.word !== "end") throw new TemplateError(`template "${name}" has no "end"`, action.at);
    if (this.definitions.has(name)) throw new TemplateError(`template "${name}" is defined twice`, action.at);
    terminator.rest.end();
    this.definitions.set(name, steps);
  }

  /** Parses a block whose keyword has been consumed. */
  #block(kind: Block["kind"], action: Action, depth: number): Block {
    const variables = action.variables();
    if (variables.length > (kind === "range" ? 2 : 1)) throw new TemplateError("too many variables", action.at);
    const value = action.pipeline(depth);
    action.end();
    if (kind === "range") this.#loops++;
    const { steps: body, terminator } = this.steps(depth);
    if (kind === "range") this.#loops--;
    const otherwise = terminator?.word === "else" ? this.#otherwise(terminator, depth) : [];
    if (terminator === undefined) throw new TemplateError(`"${kind}" has no "end"`, action.at);
    if (terminator.word === "end") terminator.rest.end();
    return { kind, variables, value, body, otherwise, at: action.at };
  }

  /** Parses an `else` branch, including its `end`. */
  #otherwise({ rest, at }: Terminator, depth: number): Step[] {
    const chained = rest.word(BLOCKS); // `else if` shares the `end` of its parent.
    if (chained !== undefined) return [this.#block(chained, rest, depth + 1)];
    rest.end();
    const { steps, terminator } = this.steps(depth);
    if (terminator === undefined) throw new TemplateError('"else" has no "end"', at);
    if (terminator.word === "else") throw new TemplateError('a second "else"', terminator.at);
    terminator.rest.end();
    return steps;
  }
}

/** A cursor on the tokens of one `${{ … }}`. */
class Action {
  #next = 0;

  constructor(private readonly tokens: readonly Token[], readonly at: number) {}

  get #token(): Token | undefined {
    return this.tokens[this.#next];
  }

  get isAtEnd(): boolean {
    return this.#token === undefined;
  }

  templateName(): string {
    const token = this.tokens[this.#next++];
    if (token?.kind !== "text") throw new TemplateError("expected the name of a template in quotes", this.at);
    return stringLiteral(token);
  }

  /** Consumes the next token if it is one of these words. */
  word<W extends string>(words: readonly W[]): W | undefined {
    const found = this.#token?.kind === "word" ? words.find((word) => word === this.#token?.source) : undefined;
    if (found !== undefined) this.#next++;
    return found;
  }

  /** Consumes `$a :=`, `$a =` or `$a, $b :=`, if present. */
  variables(): Variable[] {
    const signs = this.tokens.slice(this.#next, this.#next + 4).map(({ kind, source }) =>
      kind === "sign" ? source : kind
    );
    const count = /^variable (?:=|:=)/.test(signs.join(" "))
      ? 1
      : /^variable , variable :?=/.test(signs.join(" "))
      ? 2
      : 0;
    if (count === 0) return [];
    const isNew = signs[count * 2 - 1] === ":=";
    const names = this.tokens.slice(this.#next, this.#next + count * 2).filter(({ kind }) => kind === "variable");
    this.#next += count * 2;
    return names.map(({ source }) => ({ name: source.slice(1), isNew }));
  }

  /** `a b | c d` */
  pipeline(depth: number): Expression {
    let value = this.#command(depth);
    for (let pipes = depth + 1; this.#takes("|"); pipes++) value = this.#command(pipes, value);
    return value;
  }

  /** @throws {TemplateError} if tokens remain */
  end(): void {
    const token = this.#token;
    if (token !== undefined) throw new TemplateError(`unexpected ${JSON.stringify(token.source)}`, token.at);
  }

  /** Parses a value, or a call whose last argument may be `piped`. */
  #command(depth: number, piped?: Expression): Expression {
    const first = this.#token;
    if (depth > NESTING_MAX) throw new TemplateError(`more than ${NESTING_MAX} nested expressions`, this.at);
    if (first?.kind !== "word" || CONSTANTS.includes(first.source)) {
      const value = this.#operand(depth);
      if (piped !== undefined) throw new TemplateError('"|" must be followed by a function', first?.at ?? this.at);
      return value;
    }
    const { source: name, at } = first;
    const called = FUNCTIONS.get(name);
    if (called === undefined) throw new TemplateError(unknownFunction(name), at);
    this.#next++;
    const args: Expression[] = [];
    while (this.#token !== undefined && !["|", ")"].includes(this.#token.source)) args.push(this.#operand(depth));
    if (piped !== undefined) args.push(piped);
    const { argsMin, argsMax = Infinity, usage } = called;
    if (args.length < argsMin || args.length > argsMax) {
      throw new TemplateError(`wrong number of arguments for ${name}, expected a call like (${usage})`, at);
    }
    return { kind: "call", called, args, at };
  }

  /** Parses a value and its chain of fields. */
  #operand(depth: number): Expression {
    const start = this.#token;
    if (start === undefined) throw new TemplateError("a value is missing", this.at);
    let value = this.#simple(start, depth), path = start.kind === "sign" ? "(…)" : start.source, fields = 0;
    for (let token = this.#token; token?.kind === "field" && token.isAdjacent; token = this.#token) {
      if (++fields > NESTING_MAX) throw new TemplateError(`more than ${NESTING_MAX} chained fields`, start.at);
      this.#next++;
      path += token.source;
      value = { kind: "field", of: value, name: token.source.slice(1), path, at: start.at };
    }
    return value;
  }

  #simple(token: Token, depth: number): Expression {
    const { kind, source, at } = token;
    this.#next++;
    switch (kind) {
      case "text":
        return { kind: "value", value: new Text([stringLiteral(token)]) };
      case "number":
        return { kind: "value", value: numberLiteral(token) };
      case "dot":
        return { kind: "dot" };
      case "field":
        return { kind: "field", of: { kind: "dot" }, name: source.slice(1), path: source, at };
      case "variable":
        return { kind: "variable", name: source.slice(1), at };
      case "word": {
        if (CONSTANTS.includes(source)) return source === "nil" ? nil(at) : { kind: "value", value: source === "true" };
        const called = FUNCTIONS.get(source);
        if (called?.argsMin === 0) return { kind: "call", called, args: [], at };
        throw new TemplateError(
          called ? `"${source}" needs parentheses here, as in (${called.usage})` : unknownFunction(source),
          at,
        );
      }
      case "sign": {
        if (source !== "(") throw new TemplateError(`unexpected "${source}"`, at);
        const value = this.pipeline(depth + 1);
        if (!this.#takes(")")) throw new TemplateError('"(" has no ")"', at);
        return value;
      }
    }
  }

  #takes(sign: string): boolean {
    const isNext = this.#token?.kind === "sign" && this.#token.source === sign;
    if (isNext) this.#next++;
    return isNext;
  }
}

function nil(at: number): Expression {
  return {
    kind: "value",
    value: new Missing(() => 'the value is nil; pass one to a template with (template "name" .)', at),
  };
}

function unknownFunction(name: string): string {
  const suggestion = closestMatch(name, FUNCTIONS.keys());
  return `unknown function "${name.slice(0, 40)}"${
    suggestion === undefined ? ": strings need quotes, and values start with a dot" : `, did you mean "${suggestion}"?`
  }`;
}
