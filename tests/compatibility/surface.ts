/** Describes knot's public surface as a flat list of facts, without prose. A release's facts must all stay true. */
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { Command } from "commander";
import type { ApiClient } from "../support/mod.ts";

interface Schema {
  readonly $ref?: string;
  readonly type?: string | string[];
  readonly enum?: unknown[];
  readonly properties?: Record<string, Schema>;
  readonly required?: string[];
  readonly items?: Schema;
  readonly anyOf?: Schema[];
  readonly oneOf?: Schema[];
  readonly allOf?: Schema[];
}

type Body = { readonly content?: Record<string, { schema?: Schema }> };

interface Operation {
  readonly parameters?: { name: string; in: string }[];
  readonly requestBody?: Body;
  readonly responses: Record<string, Body>;
}

interface OpenApi {
  readonly paths: Record<string, Record<string, Operation>>;
  readonly components: { schemas?: Record<string, Schema> };
}

/** Lists the commands and configuration keys of a checkout, and the routes and metrics of a server running it. */
export async function captureSurface(checkout: string, admin: ApiClient): Promise<string[]> {
  const load = (path: string) => import(pathToFileURL(join(checkout, path)).href);
  const facts = [
    ...commandFacts(await captureProgram(await load("src/cli/run_fixture.ts")), "knot"),
    ...configFacts(await load("src/config/mod.ts")),
    ...routeFacts(await admin.get("/api/openapi.json")),
    ...metricFacts(await admin.get("/metrics")),
  ];
  return [...new Set(facts)].sort();
}

/** Intercepts the parser, because releases do not export their command tree, and help omits hidden flags. */
async function captureProgram({ runIn }: typeof import("../../src/cli/run_fixture.ts")): Promise<Command> {
  const { parseAsync } = Command.prototype;
  const programs: Command[] = [];
  Command.prototype.parseAsync = function () {
    programs.push(this);
    return Promise.resolve(this);
  };
  await runIn({}, "--help").finally(() => Command.prototype.parseAsync = parseAsync);
  return programs[0];
}

function* commandFacts(command: Command, path: string): Generator<string> {
  const args = command.registeredArguments;
  for (let count = args.filter(({ required }) => required).length; count <= args.length; count++) {
    yield `${path} with ${count} arguments`;
  }
  for (const { short, long, required, optional, hidden } of command.options) {
    for (const flag of [short, long].filter(Boolean)) {
      yield `${path} has ${flag}`;
      if (hidden && optional) continue; // An ignored upstream flag, which takes upstream's arity once implemented.
      if (!required) yield `${path} ${flag}`;
      if (required || optional) yield `${path} ${flag} VALUE`;
    }
  }
  for (const child of command.commands) {
    for (const name of [child.name(), ...child.aliases()]) yield* commandFacts(child, `${path} ${name}`);
  }
}

function configFacts({ KEY_NAMES, definitionOf }: typeof import("../../src/config/mod.ts")): string[] {
  return KEY_NAMES.map((key) => {
    const { form, flag, environment } = definitionOf(key);
    return `key ${key} ${form} --${flag} ${environment}`;
  });
}

function* metricFacts(exposition: string): Generator<string> {
  for (const [, nameAndType] of exposition.matchAll(/^# TYPE (.+)$/gm)) yield `metric ${nameAndType}`;
  for (const [, name, labels] of exposition.matchAll(/^(\w+)\{(.*)\}/gm)) {
    for (const [, label] of labels.matchAll(/(\w+)="/g)) yield `metric ${name} label ${label}`;
  }
}

function* routeFacts(document: OpenApi): Generator<string> {
  for (const [path, operations] of Object.entries(document.paths)) {
    for (const [method, { parameters = [], requestBody = {}, responses }] of Object.entries(operations)) {
      const route = `${method.toUpperCase()} ${path.replaceAll(/\{\w+\}/g, "{}")}`;
      yield route;
      for (const { name, in: location } of parameters) if (location !== "path") yield `${route} ${location} ${name}`;
      for (const [part, { content = {} }] of Object.entries<Body>({ request: requestBody, ...responses })) {
        for (const mediaType of Object.keys(content)) yield `${route} ${part} ${mediaType}`;
        const schema = content["application/json"]?.schema ?? {};
        yield* schemaFacts(schema, `${route} ${part} $`, { document, isRequest: part === "request" });
      }
    }
  }
}

function* schemaFacts(
  schema: Schema,
  path: string,
  context: { document: OpenApi; isRequest: boolean },
): Generator<string> {
  if (schema.$ref) schema = context.document.components.schemas![schema.$ref.split("/").at(-1)!];
  for (const type of [schema.type ?? []].flat()) yield `${path} ${type}`;
  for (const value of schema.enum ?? []) yield `${path} = ${JSON.stringify(value)}`;
  for (const variant of schema.anyOf ?? schema.oneOf ?? schema.allOf ?? []) yield* schemaFacts(variant, path, context);
  if (schema.items) yield* schemaFacts(schema.items, `${path}[]`, context);
  for (const [name, property] of Object.entries(schema.properties ?? {})) {
    // Clients rely on omitting optional request fields, and on receiving required response fields.
    const isRequired = schema.required?.includes(name) ?? false;
    if (isRequired !== context.isRequest) yield `${path}.${name} ${isRequired ? "required" : "optional"}`;
    yield* schemaFacts(property, `${path}.${name}`, context);
  }
}
