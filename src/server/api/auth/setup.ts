import { z } from "zod";
import { ApiError } from "../response/api_error.ts";
import { readBody } from "../request/body.ts";
import { callerOf } from "../../http/mod.ts";
import type { AuthMiddleware } from "./auth_middleware.ts";
import type { ApiDeps } from "../deps.ts";
import { rejectionError } from "../response/rejection_error.ts";
import { route } from "../route.ts";

/** Non-strings become empty, so that the service reports the error. */
const text = z.string().catch("");
const SetupRequest = z.object({ token: text, username: text, email: text, password: text });

/** `POST /api/setup`: creates the initial administrator, given the setup token. */
export function setupRoutes(deps: ApiDeps, auth: AuthMiddleware) {
  return [route("POST /api/setup", {
    access: auth.open,
    summary: "Create the initial administrator",
    body: z.object({ token: z.string(), username: z.string(), email: z.string(), password: z.string() }),
    statuses: [201],
    response: z.object({ status: z.boolean(), user_id: z.string() }),
  }, async (c) => {
    const body = SetupRequest.safeParse(await readBody(c));
    if (!body.success) {
      throw new ApiError(
        400,
        "invalid_request",
        "Cannot set up the server: token, username, email and password are required",
      );
    }
    const outcome = await deps.accounts.setup.setUp(body.data, callerOf(c));
    switch (outcome.kind) {
      case "set_up":
        return { status: true, user_id: outcome.userId };
      case "already_set_up":
        throw new ApiError(409, "already_set_up", "This server is already set up");
      case "wrong_token":
        throw new ApiError(
          403,
          "invalid_credentials",
          "Invalid setup token: find it in the server log or in the setup-token file in the data directory",
        );
      case "joining":
        throw new ApiError(503, "server_joining", "This server is still joining its cluster", { retryAfterSeconds: 2 });
      case "rate_limited":
        throw new ApiError(429, "rate_limited", "Too many failed sign-in attempts; try again later", outcome);
      default:
        throw rejectionError(outcome, "setup");
    }
  })];
}
