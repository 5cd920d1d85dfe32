import type { ContentfulStatusCode } from "hono/utils/http-status";
import { z } from "zod";
import { ERROR_CODES, type ErrorCode, type FieldErrors } from "../../../base/mod.ts";

const CODE_LIST = Object.entries(ERROR_CODES).map(([code, meaning]) => `- \`${code}\`: ${meaning}`).join("\n");

/** The body of every error response. */
export const ErrorBody = z.object({
  error: z.string().describe("A message for users, which may be reworded"),
  // An extensible enum, because generated clients would fail to parse a code that a later release adds.
  code: z.string().meta({
    description: `The cause, for programs. Later releases may add codes.\n\n${CODE_LIST}`,
    "x-extensible-enum": Object.keys(ERROR_CODES),
  }),
  fields: z.record(z.string(), z.string()).optional().describe("Validation errors by field"),
}).meta({ id: "Error" });

/** An HTTP error. Handlers throw it, and the error handler sends its {@link ApiError.body}. */
export class ApiError extends Error {
  override readonly name = "ApiError";
  readonly status: ContentfulStatusCode;
  readonly code: ErrorCode;
  readonly fields: FieldErrors | undefined;
  readonly retryAfterSeconds: number | undefined;
  /** Another server that can handle the request. */
  readonly server: string | undefined;

  constructor(
    status: ContentfulStatusCode,
    code: ErrorCode,
    message: string,
    { fields, retryAfterSeconds, server }: { fields?: FieldErrors; retryAfterSeconds?: number; server?: string } = {},
  ) {
    super(message);
    this.status = status;
    this.code = code;
    this.fields = fields;
    this.retryAfterSeconds = retryAfterSeconds;
    this.server = server;
  }

  get body(): z.output<typeof ErrorBody> {
    return { error: this.message, code: this.code, ...(this.fields && { fields: this.fields }) };
  }
}
