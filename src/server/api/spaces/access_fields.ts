import { z } from "zod";
import { listPorts, type SpacePort } from "../../proxy/mod.ts";
import { type Space, statusOf } from "../../../model/spaces/mod.ts";
import type { ApiDeps } from "../deps.ts";

/** The fields of a space's representation that say who can reach it, and how. */
export const AccessFields = z.object({
  shares: z.array(z.string()),
  shared_groups: z.array(z.string()),
  has_ssh: z.boolean(),
  has_code_server: z.boolean(),
  code_server_url: z.string(),
  tcp_ports: z.record(z.string(), z.string()),
  http_ports: z.record(z.string(), z.string()),
});

/** Returns a space's {@link AccessFields}. */
export function accessFields(deps: ApiDeps, space: Space): z.output<typeof AccessFields> {
  const { node, spaces, webProxy } = deps;
  const isRunning = statusOf(space) === "running";
  const template = node.get("template", space.template_id)?.fields ?? {};
  const shares = spaces.sharing.list(space);
  const ports = isRunning ? listPorts(deps, space, []) : [];
  const editorUrl = template.with_code_server === true ? webProxy?.urlOf(space, "editor") : undefined;
  return {
    shares: shares.filter(({ kind }) => kind === "user").map(({ id }) => id),
    shared_groups: shares.filter(({ kind }) => kind === "group").map(({ id }) => id),
    has_ssh: isRunning && template.with_ssh === true,
    has_code_server: isRunning && editorUrl !== undefined,
    code_server_url: editorUrl ?? "",
    tcp_ports: labelsOf(ports.filter(({ protocol }) => protocol === "tcp")),
    http_ports: labelsOf(ports.filter(({ url }) => url !== undefined)),
  };
}

function labelsOf(ports: readonly SpacePort[]): Record<string, string> {
  return Object.fromEntries(ports.map(({ port, name }) => [port, name || String(port)]));
}
