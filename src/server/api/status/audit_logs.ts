import type { Context } from "hono";
import { z } from "zod";
import { type AuditQuery, Permission } from "../../../model/accounts/mod.ts";
import { type AuditScope, AuditView } from "../../../model/audit/mod.ts";
import { parseRfc3339 } from "../../../base/mod.ts";
import { ApiError } from "../response/api_error.ts";
import { auditExport } from "./audit_export.ts";
import type { AuthMiddleware } from "../auth/auth_middleware.ts";
import type { ApiDeps } from "../deps.ts";
import { route } from "../route.ts";

/** The default page size. */
const ITEMS_DEFAULT = 100;
const ITEMS_MAX = 1_000;
/** Longer than any field of an entry. */
const QUERY_CHARACTERS_MAX = 512;

const CONTENT_TYPES = { json: "application/json", csv: "text/csv; charset=utf-8" } as const;

const FILTERS = ["q", "actor", "actor_type", "event", "from", "to", "scope"];
const text = z.string();
const AuditPage = z.object({
  count: z.number(),
  items: z.array(z.object({
    audit_log_id: z.number(),
    node_id: text,
    server: text,
    zone: text,
    actor: text,
    actor_type: text,
    event: text,
    when: text,
    details: text,
    properties: z.record(text, text),
  })),
  missing_servers: z.array(z.object({ node_id: text, server: text, reason: text })),
});

/** Creates the routes under `/api/audit-logs`. */
export function auditLogRoutes(deps: ApiDeps, auth: AuthMiddleware) {
  const view = new AuditView(deps);
  return [
    route("GET /api/audit-logs", {
      access: auth.permit(Permission.ViewAuditLogs),
      summary: "Search the audit log of this server, or with scope=cluster of all servers",
      query: ["start", "max-items", ...FILTERS],
      response: AuditPage,
    }, async (c) => {
      const start = wholeNumber(c, "start", { otherwise: 0, max: Infinity });
      const itemsMax = wholeNumber(c, "max-items", { otherwise: ITEMS_DEFAULT, max: ITEMS_MAX });
      return await view.find(queryOf(c), { scope: scopeOf(c), start, itemsMax });
    }),
    route("GET /api/audit-logs/export", {
      access: auth.permit(Permission.DownloadAuditLogs),
      summary: "Export the audit log as CSV or JSON",
      query: ["format", ...FILTERS],
      media: "text/csv",
    }, async (c) => {
      const [query, scope] = [queryOf(c), scopeOf(c)];
      const format = c.req.query("format") === "json" ? "json" : "csv";
      const headers = {
        "Content-Type": CONTENT_TYPES[format],
        "Content-Disposition": `attachment; filename="audit-logs.${format}"`,
      };
      // Nothing would read or cancel the body, so its channels would stay open.
      if (c.req.method === "HEAD") return c.body(null, 200, headers);
      return c.body(
        auditExport(await view.stream(query, { scope }), { format, scope, clock: deps.clock }),
        200,
        headers,
      );
    }),
  ];
}

function scopeOf(c: Context): AuditScope {
  const scope = c.req.query("scope") || "server";
  if (scope === "server" || scope === "cluster") return scope;
  const rule = 'must be "server" or "cluster"';
  throw new ApiError(400, "invalid_request", `Cannot read the audit log: scope ${rule}`, { fields: { scope: rule } });
}

function queryOf(c: Context): AuditQuery {
  const text = (name: string) => (c.req.query(name) ?? "").slice(0, QUERY_CHARACTERS_MAX);
  return {
    text: text("q"),
    actor: text("actor"),
    actorType: text("actor_type"),
    event: text("event"),
    fromMs: time(c, "from"),
    toMs: time(c, "to"),
  };
}

function time(c: Context, name: "from" | "to"): number | undefined {
  const text = (c.req.query(name) ?? "").replace(/ (?=\d\d:?\d\d$)(?<=:.*)/, "+"); // An unescaped "+" in a URL decodes as a space.
  if (text === "") return undefined;
  const isLastDay = name === "to" && /^\d{4}-\d\d-\d\d$/.test(text); // The end date is inclusive.
  const ms = parseRfc3339(isLastDay ? `${text}T23:59:59.999Z` : text);
  if (ms !== undefined) return ms;
  throw new ApiError(400, "invalid_request", `Cannot read the audit log: ${name} must be a timestamp`, {
    fields: { [name]: "must be a timestamp such as 2026-01-31T12:00:00Z" },
  });
}

function wholeNumber(c: Context, name: string, { otherwise, max }: { otherwise: number; max: number }): number {
  const text = c.req.query(name) ?? "";
  if (text === "") return otherwise;
  if (/^\d{1,9}$/.test(text)) return Math.min(Number(text), max);
  throw new ApiError(400, "invalid_request", `Cannot read the audit log: ${name} must be a whole number`, {
    fields: { [name]: "must be a whole number" },
  });
}
