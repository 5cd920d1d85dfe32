import { Hono } from "hono";
import { OPERATOR, Permission } from "../../../model/accounts/mod.ts";
import { LONG_BODY_BYTES_MAX, type Template } from "../../../model/resources/mod.ts";
import { templateUsage } from "../../../model/spaces/mod.ts";
import { zoneChoices } from "../../../model/spaces/mod.ts";
import { respond, setCopiesHeader } from "../response/respond.ts";
import { ApiError } from "../response/api_error.ts";
import { readBody, readText, TEMPLATE_FILE_CHARACTERS_MAX } from "../request/body.ts";
import { type CollectionRouteDeps, collectionRoutes } from "./collection_routes.ts";
import { createAuthMiddleware } from "../auth/auth_middleware.ts";
import type { SignedIn } from "../deps.ts";
import { rejectionError } from "../response/rejection_error.ts";
import { writeOptions } from "../request/write_options.ts";

/** Routes under `/api/templates`. Users can read the templates available to them. */
export function templateRoutes(shared: CollectionRouteDeps): Hono<SignedIn> {
  const { node, spaces, resources: { templates, templateFiles: files } } = shared.deps;
  const auth = createAuthMiddleware(shared.deps, Permission.ManageTemplates);
  const manage = auth.permit(Permission.ManageTemplates);
  const routes = new Hono<SignedIn>();

  routes.post("/validate", manage, async (c) => {
    const body = await readBody(c, LONG_BODY_BYTES_MAX), { file } = Object(body);
    if (typeof file === "string" && file.length > TEMPLATE_FILE_CHARACTERS_MAX) {
      throw new ApiError(413, `A template file can have at most ${TEMPLATE_FILE_CHARACTERS_MAX} characters`);
    }
    const { principal } = c.var;
    const { errors, warnings } =
      await (typeof file === "string" ? files.validateFile(principal, file) : files.validate(principal, body));
    return respond(c, { valid: errors.length === 0, errors, ...(warnings.length > 0 && { warnings }) });
  });
  routes.post("/import", manage, async (c) => {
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
  });
  routes.get("/:id/export", auth.permit(Permission.ManageTemplates, { secret: true }), (c) => {
    const yaml = files.export(c.var.principal, c.req.param("id"));
    if (yaml === undefined) throw new ApiError(404, "No template found with this ID or name");
    // Upstream's client expects an encoded string; other clients can request raw YAML.
    if (!/\byaml\b/i.test(c.req.header("Accept") ?? "")) return respond(c, yaml);
    return c.body(yaml, 200, { "Content-Type": "application/yaml" });
  });
  // Servers that can run a space of the template now.
  routes.get("/:id/zones", auth.signedIn(), (c) => {
    const template = templates.get(c.var.principal, c.req.param("id"));
    if (!template) throw new ApiError(404, "No template found with this ID or name");
    const zones = zoneChoices(shared.deps, spaces.service.hostsFor(c.var.principal, template.id));
    return respond(
      c,
      zones.map(({ zone, url, roundTripMs = null, isDefault }) => ({
        zone,
        url,
        round_trip_ms: roundTripMs,
        is_default: isDefault,
      })),
    );
  });

  routes.get("/:id/nodes", auth.signedIn(), (c) => {
    const { principal } = c.var;
    const template = templates.get(principal, c.req.param("id"));
    if (!template) throw new ApiError(404, "No template found with this ID or name");
    const hosts = spaces.service.hostsFor(principal, template.id);
    return respond(
      c,
      hosts.map(({ node_id, hostname, running_spaces, total_spaces }) => ({
        node_id,
        hostname,
        running_spaces,
        total_spaces,
      })),
    );
  });

  const more = () => {
    const usage = templateUsage(node);
    return ({ id }: Template) => usage.get(id) ?? {};
  };
  const warnings = (template: Template) => files.warnings(OPERATOR, template);
  return routes.route("/", collectionRoutes(templates, shared, { more, warnings }));
}
