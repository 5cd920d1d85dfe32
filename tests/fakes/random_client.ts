import assert from "node:assert/strict";
import fc from "fast-check";
import { z } from "zod";

/** A JSON Schema within an OpenAPI document. */
type Schema = Parameters<typeof z.fromJSONSchema>[0] & object;

interface Operation {
  readonly parameters?: ReadonlyArray<{ readonly in: string; readonly name: string }>;
  readonly requestBody?: {
    readonly required?: boolean;
    readonly content: Readonly<Record<string, { readonly schema: Schema }>>;
  };
  /** Empty for public routes. */
  readonly security?: readonly [];
  readonly responses: Readonly<Record<string, { readonly content?: Readonly<Record<string, { schema: Schema }>> }>>;
}

/** The parts of an OpenAPI document that the client uses. */
export interface ApiDocument {
  readonly components?: { readonly schemas?: Readonly<Record<string, Schema>> };
  readonly paths?: Readonly<Record<string, Readonly<Record<string, Operation>>>>;
}

/** A generated request. */
export interface Sent {
  readonly method: string;
  readonly path: string;
  readonly body: unknown;
}

/** Placeholders for IDs and names from earlier responses. */
const KNOWN = /^known (\d+)$/;
const KNOWN_MAX = 2_000;

/**
 * A fuzzer driven by an OpenAPI document. It sends mostly valid requests, reusing values from earlier responses, and
 * fails on any server error or undocumented response.
 */
export class RandomClient {
  readonly #document: ApiDocument;
  readonly #send: (request: Sent) => Promise<Response>;
  readonly #knownValues: string[] = [];
  readonly #schemas = new Map<object, z.ZodType>();

  constructor(document: ApiDocument, send: (request: Sent) => Promise<Response>) {
    this.#document = document;
    this.#send = send;
  }

  /** Sends a deterministic sequence of requests. Returns the response counts by route and status. */
  async run({ count, seed }: { count: number; seed: number }): Promise<ReadonlyMap<string, number>> {
    const counts = new Map<string, number>();
    for (const { route, operation, names, values, body } of fc.sample(this.#requests(), { numRuns: count, seed })) {
      const [method, template] = route.split(" ");
      const texts = new Map(names.map((name, at) => [name, String(this.#knownIn(values[at % values.length]))]));
      const path = template.replace(/\{(\w+)\}/g, (_, name) => encodeURIComponent(texts.get(name) || "x"));
      const query = operation.parameters?.filter((parameter) => parameter.in === "query" && texts.get(parameter.name))
        .map(({ name }) => `${name}=${encodeURIComponent(texts.get(name)!)}`).join("&");
      const request = { method, path: query ? `${path}?${query}` : path, body: this.#knownIn(body) };
      const status = await this.#sendAndCheck(request, operation);
      const key = `${route} ${status}`;
      counts.set(key, (counts.get(key) ?? 0) + 1);
    }
    return counts;
  }

  #requests() {
    const all = Object.entries(this.#document.paths ?? {}).flatMap(([path, operations]) =>
      Object.entries(operations).map(([method, operation]) => ({ route: `${method.toUpperCase()} ${path}`, operation }))
    );
    return fc.constantFrom(...all).chain(({ route, operation }) => {
      const schema = operation.requestBody?.content["application/json"].schema;
      const names = operation.parameters?.map(({ name }) => name) ?? [];
      return fc.record({
        route: fc.constant(route),
        operation: fc.constant(operation),
        names: fc.constant(names),
        values: fc.array(fc.oneof({ weight: 3, arbitrary: known }, fc.string({ maxLength: 12 })), { minLength: 4 }),
        body: schema === undefined
          ? fc.constant(undefined)
          : fc.oneof({ weight: 9, arbitrary: valueOf(schema) }, fc.jsonValue({ maxDepth: 3 })),
      });
    });
  }

  async #sendAndCheck(request: Sent, { responses }: Operation): Promise<number> {
    const response = await this.#send(request);
    const { status } = response;
    const about = `${JSON.stringify(request).slice(0, 1_000)} returned ${status}`;
    if (status >= 500) assert.fail(`${about}: ${await response.text()}`);
    assert.ok(status >= 400 || status in responses, `${about}, which is not documented`);
    const [[media, { schema }] = ["", { schema: {} }]] = Object.entries(
      (responses[status] ?? responses.default).content ?? {},
    );
    if (media !== "application/json") {
      await response.body?.cancel();
      return status;
    }
    const responseBody = await response.json();
    const referenced = this.#document.components?.schemas?.[schema.$ref?.split("/").at(-1) ?? ""];
    const checker = this.#schemas.get(schema) ?? z.fromJSONSchema(referenced ?? schema);
    this.#schemas.set(schema, checker);
    const { error } = checker.safeParse(responseBody);
    assert.equal(error, undefined, `${about} with ${JSON.stringify(responseBody).slice(0, 1_000)}: ${error?.message}`);
    this.#collectValues(responseBody);
    return status;
  }

  /** Collects response values for later requests. */
  #collectValues(responseBody: unknown): void {
    if (typeof responseBody !== "object" || responseBody === null) return;
    for (const [name, value] of Object.entries(responseBody)) {
      if (typeof value === "object") this.#collectValues(value);
      else if (typeof value === "string" && /id$|name$/.test(name) && this.#knownValues.length < KNOWN_MAX) {
        if (!this.#knownValues.includes(value)) this.#knownValues.push(value);
      }
    }
  }

  #knownIn(value: unknown): unknown {
    if (Array.isArray(value)) return value.map((part) => this.#knownIn(part));
    if (typeof value === "object" && value !== null) {
      return Object.fromEntries(Object.entries(value).map(([name, part]) => [name, this.#knownIn(part)]));
    }
    const [, number] = typeof value === "string" ? KNOWN.exec(value) ?? [] : [];
    return number === undefined ? value : this.#knownValues[Number(number) % this.#knownValues.length] ?? "";
  }
}

const known = fc.nat({ max: KNOWN_MAX }).map((number) => `known ${number}`);

/** Generates values that approximately match a schema. */
function valueOf(schema: Schema): fc.Arbitrary<unknown> {
  if (schema.enum !== undefined) return fc.constantFrom(...schema.enum);
  if (schema.anyOf !== undefined) return fc.oneof(...schema.anyOf.map((one) => valueOf(Object(one))));
  const { minimum = 0, maximum = 1_000, minLength = 0, maxLength = 30, maxItems = 3 } = schema;
  switch (schema.type) {
    case "string": {
      const text = schema.pattern === undefined
        ? fc.string({ unit: "grapheme", minLength, maxLength: Math.min(maxLength, minLength + 30) })
        : fc.stringMatching(new RegExp(schema.pattern), { size: "small" });
      return fc.oneof({ weight: 4, arbitrary: text }, known);
    }
    case "integer":
    case "number":
      return fc.integer({ min: minimum, max: Math.min(maximum, Number.MAX_SAFE_INTEGER) });
    case "boolean":
      return fc.boolean();
    case "array":
      return fc.array(valueOf(Object(schema.items)), { maxLength: Math.min(maxItems, 3) });
    case "object": {
      const parts = Object.entries(schema.properties ?? {}).map(([name, part]) => [name, valueOf(Object(part))]);
      return fc.record<Record<string, unknown>>(Object.fromEntries(parts), { requiredKeys: schema.required ?? [] });
    }
    default:
      return fc.jsonValue({ maxDepth: 2 });
  }
}
