import { z } from "zod";
import type { Fields, Remote } from "../client/remote.ts";
import type { Io } from "../io/io.ts";
import type { BoundedText } from "./bounded_text.ts";

/** The `space` input, which `--space` fills in. */
export const space = z.string().min(1).describe("Name or ID of the space; OWNER--NAME if it is shared with you");

/** What one call of a tool works with. */
export interface ToolContext {
  readonly io: Io;
  readonly remote: Remote;
  /** Receives the result. If the tool throws, the error's message is added. */
  readonly output: BoundedText;
  /** Aborts when the agent cancels the call. */
  readonly signal: AbortSignal;
  /** Tells the agent what a long call is waiting for, if it has asked for progress. */
  readonly reportProgress: (message: string) => void;
}

/** An MCP tool. */
export interface Tool<Shape extends z.ZodRawShape = z.ZodRawShape> {
  readonly name: string;
  readonly description: string;
  /** `destructive` can lose files or end processes. */
  readonly effect: "read" | "additive" | "destructive";
  /** `account` tools see or change which spaces exist, so `--space` omits them. */
  readonly reach: "space" | "account";
  readonly input: Shape;
  run(input: z.infer<z.ZodObject<Shape>>, context: ToolContext): Promise<void>;
}

/** Infers the type of a tool's input from its schema. */
export function defineTool<Shape extends z.ZodRawShape>(tool: Tool<Shape>): Tool {
  return tool as Tool;
}

/** Selects the non-empty fields that are worth a model's context. */
export function pick(record: Fields, names: readonly string[]): Fields {
  return Object.fromEntries(names.map((name) => [name, record[name]]).filter(([, value]) => value !== ""));
}
