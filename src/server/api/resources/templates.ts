import type { Context } from "hono";
import { z } from "zod";
import { OPERATOR, Permission } from "../../../model/accounts/mod.ts";
import { LONG_BODY_BYTES_MAX, type Template } from "../../../model/resources/mod.ts";
import { PrebuildReport, prebuildReport, templateUsage, zoneChoices } from "../../../model/spaces/mod.ts";
import { respond, setCopiesHeader } from "../response/respond.ts";
import { ApiError } from "../response/api_error.ts";
import { readBody, readText, TEMPLATE_FILE_CHARACTERS_MAX } from "../request/body.ts";
import { type CollectionRouteDeps, collectionRoutes } from "./collection_routes.ts";
import { createAuthMiddleware } from "../auth/auth_middleware.ts";
import type { SignedIn } from "../deps.ts";
import { rejectionError } from "../response/rejection_error.ts";
import { WRITE_QUERY, writeOptions } from "../request/write_options.ts";
import { route } from "../route.ts";

const text = z.string(), number = z.number();
const Issues = z.array(z.object({ field: text, message: text, line: number }));

/** Routes under `/api/templates`. Users can read the templates available to them. */
export function templateRoutes(shared: CollectionRouteDeps) {
  const { node, spaces, resources: { templates, templateFiles: files } } = shared.deps;
  const auth = createAuthMiddleware(shared.deps, Permission.ManageTemplates);
  const manage = auth.permit(Permission.ManageTemplates);
  const found = (c: Context<SignedIn>) => {
    const template = templates.get(c.var.principal, c.req.param("id") ?? "");
    if (!template) throw new ApiError(404, "not_found", "No template found with this ID or name");
    return template;
  };
  const hostsFor = (c: Context<SignedIn>) => spaces.service.hostsFor(c.var.principal, found(c).id);
  const more = () => {
    const usage = templateUsage(node);
    return ({ id }: Template) => usage.get(id) ?? {};
  };

  return [
    route("POST /api/templates/validate", {
      access: manage,
      summary: "Validate a job and its volumes",
      body: z.object({ platform: text, job: text.optional(), volumes: text.optional(), file: text.optional() }),
      response: z.object({ valid: z.boolean(), errors: Issues, warnings: Issues.optional() }),
    }, async (c) => {
      const body = await readBody(c, LONG_BODY_BYTES_MAX), { file } = Object(body);
      if (typeof file === "string" && file.length > TEMPLATE_FILE_CHARACTERS_MAX) {
        throw new ApiError(
          413,
          "body_too_large",
          `A template file can have at most ${TEMPLATE_FILE_CHARACTERS_MAX} characters`,
        );
      }
      const { principal } = c.var;
      const { errors, warnings } =
        await (typeof file === "string" ? files.validateFile(principal, file) : files.validate(principal, body));
      return { valid: errors.length === 0, errors, ...(warnings.length > 0 && { warnings }) };
    }),
    route("POST /api/templates/import", {
      access: manage,
      summary: "Create or update a template from a YAML file",
      query: WRITE_QUERY,
      body: text,
      statuses: [200, 201],
      response: z.object({ status: z.boolean(), template_id: text, warnings: Issues.optional() }),
    }, async (c) => {
      const write = writeOptions(c);
      const outcome = await files.import(c.var.principal, await readText(c, TEMPLATE_FILE_CHARACTERS_MAX), write);
      if (outcome.kind !== "created" && outcome.kind !== "updated") throw rejectionError(outcome, "template");
      setCopiesHeader(c, outcome);
      const { id, warnings } = outcome;
      return respond(
        c,
        { status: true, template_id: id, ...(warnings.length > 0 && { warnings }) },
        outcome.kind === "created" ? 201 : 200,
      );
    }),
    route("GET /api/templates/:id/export", {
      access: auth.permit(Permission.ManageTemplates, { secret: true }),
      summary: "Export a template",
      response: text,
    }, (c) => {
      const yaml = files.export(c.var.principal, c.req.param("id"));
      if (yaml === undefined) throw new ApiError(404, "not_found", "No template found with this ID or name");
      // Upstream's client expects an encoded string; other clients can request raw YAML.
      if (!/\byaml\b/i.test(c.req.header("Accept") ?? "")) return yaml;
      return c.body(yaml, 200, { "Content-Type": "application/yaml" });
    }),
    route("GET /api/templates/:id/zones", {
      access: auth.signedIn(),
      summary: "List the zones that can run a template, each with a URL at which clients can measure their latency",
      response: z.array(z.object({ zone: text, url: text, round_trip_ms: number.nullable(), is_default: z.boolean() })),
    }, (c) =>
      zoneChoices(shared.deps, hostsFor(c)).map(({ zone, url, roundTripMs = null, isDefault }) => (
        { zone, url, round_trip_ms: roundTripMs, is_default: isDefault }
      ))),
    route("GET /api/templates/:id/nodes", {
      access: auth.signedIn(),
      summary: "List the servers that can run a template",
      response: z.array(z.object({ node_id: text, hostname: text, running_spaces: number, total_spaces: number })),
    }, (c) =>
      hostsFor(c).map(({ node_id, hostname, running_spaces, total_spaces }) => (
        { node_id, hostname, running_spaces, total_spaces }
      ))),
    route("GET /api/templates/:id/prebuilds", {
      access: manage,
      summary: "List the state of each of a template's prebuilds on each live host",
      response: z.object({ prebuilds: z.array(PrebuildReport) }),
    }, (c) => ({ prebuilds: spaces.service.prebuilds.states(found(c).id).map(prebuildReport) })),
    route("POST /api/templates/:id/prebuilds", {
      access: manage,
      summary: "Ask every host to build a template's prebuilds again",
      response: z.object({ status: z.boolean() }),
    }, async (c) => {
      const outcome = await spaces.service.prebuilds.request(c.var.principal, found(c).id);
      if (outcome.kind !== "updated") throw rejectionError(outcome, "template");
      return { status: true };
    }),
    ...collectionRoutes(templates, shared, { more, warnings: (template) => files.warnings(OPERATOR, template) }),
  ];
}
