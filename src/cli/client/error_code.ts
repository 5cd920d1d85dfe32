import type { ErrorCode } from "../../base/mod.ts";

/** The JSON body of an error response. Servers before 0.5 send no `code`. */
export interface ErrorResponse {
  readonly error: string;
  readonly code?: ErrorCode;
  readonly fields?: Readonly<Record<string, string>>;
}

/**
 * Returns the code of an error response. For a server before 0.5, it infers the codes that commands branch on from the
 * status and the message. No other part of the CLI may match a server's message text.
 */
export function errorCodeOf(status: number, { error, code, fields = {} }: ErrorResponse): ErrorCode | undefined {
  if (code !== undefined) return code;
  switch (status) {
    case 400:
      return error.includes("is not running") ? "space_not_running" : "invalid_request";
    case 401:
      return Object.hasOwn(fields, "single_sign_on") ? "sso_expired" : "unauthenticated";
    case 403:
      return "permission_denied";
    case 404:
      if (["Route not found", "There is no such route"].includes(error)) return "route_not_found";
      return error.includes("is not running") ? "space_not_running" : "not_found";
    case 405:
      return "method_not_allowed";
    case 412:
      return Object.keys(fields).length > 0 ? "edit_conflict" : "version_expired";
    case 423:
      return error.includes("requires an update") ? "update_required" : "wrong_state";
  }
}
