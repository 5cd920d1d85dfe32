import { z } from "zod";
import { ApiError } from "../response/api_error.ts";
import type { Readiness } from "../../../cluster/node/mod.ts";
import type { AuthMiddleware } from "../auth/auth_middleware.ts";
import type { ApiDeps } from "../deps.ts";
import { route } from "../route.ts";

/** Maximum number of peers listed in a readiness message. */
const TRIED_MAX = 3;
const NUMBERS = new Intl.NumberFormat("en");

/** Liveness (`/health`, `/healthz`) and readiness (`/readyz`) probes. */
export function healthRoutes({ node }: ApiDeps, auth: AuthMiddleware) {
  const liveness = { access: auth.open, media: "text/plain" };
  return [
    route("GET /health", { ...liveness, summary: "Check liveness" }, (c) => c.text("OK")),
    route("GET /healthz", { ...liveness, summary: "Check liveness (alias of /health)" }, (c) => c.text("OK")),
    route("GET /readyz", {
      access: auth.open,
      summary: "Check readiness: the server has data and its disk is writable",
      response: z.object({ status: z.boolean() }),
    }, () => {
      const { readiness, store } = node.status();
      switch (readiness.kind) {
        case "ready":
          if (store.kind === "refusing") {
            const problem = store.isStalled ? "is not responding" : "is not writable";
            throw new ApiError(
              503,
              "storage_failed",
              `This server's disk ${problem}. Reads continue; see the server log for the cause`,
              {
                retryAfterSeconds: 5,
              },
            );
          }
          return { status: true };
        case "joining":
          throw new ApiError(503, "server_joining", joiningText(readiness), { retryAfterSeconds: 1 });
        case "setup_needed":
          throw new ApiError(
            503,
            "setup_required",
            withAttempts("This server is waiting for initial setup; the setup link is in its log", readiness.tried),
            { retryAfterSeconds: 5 },
          );
      }
    }),
  ];
}

function joiningText({ progress, tried }: Extract<Readiness, { kind: "joining" }>): string {
  const text = "This server is still joining its cluster";
  if (progress === undefined) return withAttempts(text, tried);
  const received = NUMBERS.format(progress.received);
  if (progress.expected === undefined) return `${text}: ${received} records so far`;
  return `${text}: ${received} of ${NUMBERS.format(progress.expected)} records`;
}

/** Appends the results of join attempts, which can reveal a wrong key rather than a missing cluster. */
function withAttempts(text: string, tried: Extract<Readiness, { kind: "joining" }>["tried"]): string {
  const reason = tried.slice(0, TRIED_MAX).map(({ address, result }) => `${address}: ${result}`).join("; ");
  return reason === "" ? text : `${text}. ${reason}`;
}
