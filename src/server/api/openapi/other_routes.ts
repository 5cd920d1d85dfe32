import { z } from "zod";
import { GitCredentialInput, GitCredentialSummary, KINDS } from "../../../model/resources/mod.ts";
import {
  FILTER_NAMES,
  HOST_STATES,
  IdleExtension,
  NewSpace,
  RebuildRequest,
  ServiceStatus,
  SpaceChange,
} from "../../../model/spaces/mod.ts";
import { responseSchema } from "../response/serializer.ts";
import { ExecRequest, RunRequest } from "../spaces/operations.ts";
import { MEMBER_ROUTES } from "../status/members.ts";
import { SERVER_ROUTES } from "../status/servers.ts";
import { STREAM_ROUTES } from "../streams/descriptions.ts";
import { BULK_ROUTES } from "../spaces/bulk.ts";
import { SHARING_ROUTES } from "../spaces/sharing.ts";
import { extraUserSchema } from "../resources/users.ts";
import { MOVE_ROUTES } from "../spaces/moves.ts";
import { VOLUME_LOSS_ROUTES, VolumeLossBody } from "../spaces/volume_loss.ts";
import { SNAPSHOT_ROUTES } from "../spaces/snapshots.ts";
import { SnapshotSummary } from "../../../runtime/snapshots/mod.ts";

/** The OpenAPI description of a route. */
export interface RouteDescription {
  readonly summary: string;
  /** No authentication is required. */
  readonly isOpen?: true;
  /** Request body schema. */
  readonly body?: z.ZodType;
  readonly query?: readonly string[];
  /** JSON response schema, if there is a body. */
  readonly response?: z.ZodType;
  /** Media type of a non-JSON response. */
  readonly media?: string;
  /** Success statuses. Defaults to 200. */
  readonly statuses?: readonly number[];
}

/** Newline-delimited JSON. */
const LINES = "application/x-ndjson";
const ARCHIVE = "application/x-tar";
const text = z.string(), yesNo = z.boolean(), number = z.number();
const done = z.object({ status: yesNo });
const signIn = z.object({ email: text, password: text, totp_code: text.optional() });
const signedIn = z.object({ status: yesNo, token: text, totp_secret: text });
const user = responseSchema(KINDS.users, { isListed: false, more: extraUserSchema({ isListed: false }) });
const starred = z.object({ starred: z.array(text) });
const used = {
  number_spaces: number,
  number_spaces_deployed: number,
  used_compute_units: number,
  used_storage_units: number,
  used_tunnels: number,
};
const limits = { max_spaces: number, compute_units: number, storage_units: number, max_tunnels: number };
const audit = ["q", "actor", "actor_type", "event", "from", "to", "scope"];
const auditItem = z.object({
  audit_log_id: number,
  node_id: text,
  server: text,
  zone: text,
  actor: text,
  actor_type: text,
  event: text,
  when: text,
  details: text,
  properties: z.record(text, text),
});
const hit = z.object({ id: text, name: text, description: text.optional() });
const hits = Object.fromEntries(Object.keys(KINDS).map((name) => [name, z.array(hit).optional()]));
const issue = z.object({ field: text, message: text, line: number });
const space = z.looseObject({
  space_id: text,
  name: text,
  description: text,
  template_id: text,
  template_name: text,
  user_id: text,
  username: text,
  zone: text,
  is_deployed: yesNo,
  is_pending: yesNo,
  update_available: yesNo,
  update_required: yesNo,
  is_updating: yesNo,
  last_used_at: text.nullable(),
  state: text,
  reason: text,
  update_failed: text,
  services: z.array(ServiceStatus),
  published_ports: z.array(z.object({ host_ip: text, host_port: number, container_port: number, protocol: text })),
  volume_loss: VolumeLossBody,
  quota_warning: text,
  host_state: z.enum(HOST_STATES).describe('Unless it is "reachable", `state` is the last one that the host reported'),
  host_warning: text.describe("Names the host's disk if that is full"),
  ...SnapshotSummary.shape,
});
const customField = z.object({ name: text, value: text });
const deletedSpace = z.object({
  space_id: text,
  name: text,
  description: text,
  user_id: text,
  username: text,
  template_id: text,
  node_hostname: text,
  volumes: z.array(text),
  seconds_left: number,
});
const unusedVolume = z.object({
  name: text,
  engine: text,
  size_bytes: number.nullable(),
  space_id: text,
  space_name: text,
  user_id: text,
  username: text,
  node_hostname: text,
  is_deleted: yesNo,
  seconds_left: number.nullable(),
  reason: text,
  message: text,
});
/** Servers that must be queried separately. */
const other_servers = z.array(z.object({ hostname: text, url: text }));
const write = ["wait", "copies"];
const session = z.object({ session_id: text, ip: text, user_agent: text, expires_at: text, current: yesNo });

/** OpenAPI descriptions of the routes that are not derived from a resource kind. */
export const OTHER_ROUTES: Readonly<Record<string, RouteDescription>> = {
  "GET /health": { isOpen: true, summary: "Check liveness", media: "text/plain" },
  "GET /agents/knot_agent_linux_amd64.zip": {
    isOpen: true,
    summary: "The archive that upstream's images run at startup",
    media: "application/zip",
  },
  "GET /agents/knot_agent_linux_arm64.zip": {
    isOpen: true,
    summary: "The archive that upstream's images run at startup",
    media: "application/zip",
  },
  "GET /healthz": { isOpen: true, summary: "Check liveness (alias of /health)", media: "text/plain" },
  "GET /readyz": {
    isOpen: true,
    summary: "Check readiness: the server has data and its disk is writable",
    response: done,
  },
  "GET /metrics": { summary: "Get Prometheus metrics", media: "text/plain" },
  "GET /api/openapi.json": {
    isOpen: true,
    summary: "Get the OpenAPI document",
    response: z.looseObject({ openapi: text }),
  },
  "POST /api/auth": { isOpen: true, summary: "Sign in", body: signIn, response: signedIn },
  "POST /api/auth/web": {
    isOpen: true,
    summary: "Sign in and set the session cookie",
    body: signIn,
    response: signedIn,
  },
  "POST /api/auth/logout": { summary: "Sign out", response: done },
  "GET /api/auth/using-totp": {
    isOpen: true,
    summary: "Check whether two-factor authentication is required",
    response: z.object({ using_totp: yesNo, using_sso: yesNo.optional() }),
  },
  "POST /api/setup": {
    isOpen: true,
    summary: "Create the initial administrator",
    body: z.object({ token: text, username: text, email: text, password: text }),
    statuses: [201],
    response: z.object({ status: yesNo, user_id: text }),
  },
  "GET /api/ping": {
    summary: "Get the server's version and zone",
    response: z.object({ status: yesNo, version: text, zone: text }),
  },
  ...MEMBER_ROUTES,
  ...SERVER_ROUTES,
  "GET /api/server-info": {
    summary: "Get server information",
    response: z.object({ version: text, wildcard_domain: text, clustered: yesNo }),
  },
  "GET /api/permissions": {
    summary: "List permissions",
    response: z.object({
      count: number,
      permissions: z.array(z.object({ id: number, name: text, group: text, description: text })),
    }),
  },
  "GET /api/icons": { summary: "List built-in icons", response: z.array(z.unknown()) },
  "GET /api/cluster-info": {
    summary: "List cluster members",
    query: ["opinions"],
    response: z.array(z.object({ id: text, address: text, state: text, metadata: z.record(text, text) })),
  },
  "GET /api/cluster-info/problems": {
    summary: "List the cluster's problems, errors first",
    response: z.object({
      problems: z.array(
        z.object({ code: text, severity: text, node_id: text, server: text, message: text, remedy: text }),
      ),
    }),
  },
  "GET /api/users/whoami": { summary: "Get the current user", response: user },
  "PUT /api/users/whoami/ssh-public-key": {
    summary: "Set the current user's SSH public keys",
    body: z.object({ ssh_public_key: text, github_username: text.optional() }),
  },
  "GET /api/users/whoami/git-key": {
    summary: "Get the public key that the caller's spaces use for Git",
    response: z.object({ public_key: text }),
  },
  "POST /api/users/whoami/git-key": {
    summary: "Replace the caller's Git key",
    response: z.object({ public_key: text }),
  },
  "GET /api/users/whoami/service-password": {
    summary: "Get the caller's service password, which is empty if they have none",
    response: z.object({ service_password: text }),
  },
  "POST /api/users/whoami/service-password": {
    summary: "Replace the caller's service password with a random one",
    response: z.object({ service_password: text }),
  },
  "GET /api/users/whoami/git-credentials": {
    summary: "List the caller's HTTPS Git credentials, without their tokens",
    response: z.object({ credentials: z.array(GitCredentialSummary) }),
  },
  "POST /api/users/whoami/git-credentials": {
    summary: "Store or replace the caller's credential for a Git host",
    body: GitCredentialInput,
  },
  "DELETE /api/users/whoami/git-credentials/{id}": { summary: "Remove a Git credential, whose ID is its host" },
  "PUT /api/users/whoami/ssh-private-key": {
    summary: "Set the current user's SSH private key",
    body: z.object({ ssh_private_key: text }),
  },
  "GET /api/users/preferences/nav": { summary: "Get the current user's starred pages", response: starred },
  "PUT /api/users/preferences/nav": {
    summary: "Set the current user's starred pages",
    body: starred,
    response: starred,
  },
  "GET /api/users/{id}/permissions": {
    summary: "List a user's permissions",
    response: z.object({ permissions: z.array(number) }),
  },
  "GET /api/users/{id}/has-permission": {
    summary: "Check whether a user has a permission",
    query: ["permission"],
    response: z.object({ has_permission: yesNo }),
  },
  "POST /api/users/{id}/reset-totp": {
    summary: "Reset a user's two-factor authentication",
    body: z.object({ current_password: text.optional() }),
  },
  "GET /api/users/{id}/quota": {
    summary: "Get a user's quota, including group quotas",
    response: z.object({ ...limits, ...used }),
  },
  "POST /api/templates/validate": {
    summary: "Validate a job and its volumes",
    body: z.object({ platform: text, job: text.optional(), volumes: text.optional(), file: text.optional() }),
    response: z.object({ valid: yesNo, errors: z.array(issue), warnings: z.array(issue).optional() }),
  },
  "POST /api/templates/import": {
    summary: "Create or update a template from a YAML file",
    body: text,
    statuses: [200, 201],
    response: z.object({ status: yesNo, template_id: text, warnings: z.array(issue).optional() }),
  },
  "GET /api/templates/{id}/export": { summary: "Export a template", response: text },
  "GET /api/templates/{id}/nodes": {
    summary: "List the servers that can run a template",
    response: z.array(z.object({ node_id: text, hostname: text, running_spaces: number, total_spaces: number })),
  },
  "GET /api/templates/{id}/zones": {
    summary: "List the zones that can run a template, each with a URL at which clients can measure their latency",
    response: z.array(z.object({ zone: text, url: text, round_trip_ms: number.nullable(), is_default: yesNo })),
  },
  ...SHARING_ROUTES,
  "GET /api/spaces": {
    summary: "List your spaces in this zone, or all users' spaces with Manage Spaces; filters search all zones",
    query: ["user_id", "all_zones", "q", ...FILTER_NAMES, "limit", "cursor"],
    response: z.object({ count: number, spaces: z.array(space), next_cursor: text.optional() }),
  },
  "POST /api/spaces": {
    summary: "Create a space",
    query: write,
    body: NewSpace,
    statuses: [201],
    response: z.object({ status: yesNo, space_id: text }),
  },
  "GET /api/spaces/{id}": { summary: "Get a space by ID or name", response: space },
  "PUT /api/spaces/{id}": { summary: "Update a space", query: write, body: SpaceChange },
  "DELETE /api/spaces/{id}": { summary: "Delete a stopped space", query: write },
  ...BULK_ROUTES,
  ...MOVE_ROUTES,
  ...VOLUME_LOSS_ROUTES,
  ...SNAPSHOT_ROUTES,
  "POST /api/spaces/{id}/start": {
    summary: "Start a space; 423 if its template requires an update first",
    query: write,
  },
  "POST /api/spaces/{id}/setup": { summary: "Retry the setup of a running space" },
  "POST /api/spaces/{id}/rebuild": { summary: "Rebuild the dev container of a running space", body: RebuildRequest },
  "POST /api/spaces/{id}/stop": { summary: "Stop a space", query: write },
  "POST /api/spaces/{id}/restart": { summary: "Restart a space", query: write },
  "POST /api/spaces/{id}/update": {
    summary: "Start or restart a space with the latest version of its template",
    query: write,
  },
  "POST /api/spaces/{id}/stop-for-user": { summary: "Stop all of a user's spaces in this zone", query: write },
  "GET /api/spaces/{id}/custom-field/{name}": { summary: "Get the value of a custom field", response: customField },
  "PUT /api/spaces/{id}/custom-field": { summary: "Set the value of a custom field", query: write, body: customField },
  "GET /api/spaces/deleted": {
    summary: "List deleted spaces whose volumes are still on this server",
    response: z.object({ count: number, spaces: z.array(deletedSpace), other_servers }),
  },
  "POST /api/spaces/{id}/undelete": {
    summary: "Restore a deleted space from its volumes",
    query: write,
    statuses: [201],
    response: z.object({ status: yesNo, space_id: text }),
  },
  "GET /api/volumes/unused": {
    summary: "List unused volumes on this server",
    response: z.object({ count: number, volumes: z.array(unusedVolume), other_servers }),
  },
  "GET /api/volumes/unused/{name}/download": {
    summary: "Download an unused volume as tar",
    media: "application/octet-stream",
  },
  "DELETE /api/volumes/unused/{name}": { summary: "Delete an unused volume" },
  "GET /api/spaces/{id}/logs": {
    summary: "Get a space's logs",
    query: ["tail", "follow", "source", "service"],
    media: LINES,
  },
  "GET /api/spaces/{id}/usage/current": {
    summary: "Get a space's resource usage",
    response: z.object({
      cpu_percent: number,
      memory_used_bytes: number,
      memory_limit_bytes: number,
      disk_used_bytes: number,
      disk_limit_bytes: number,
    }),
  },
  "GET /proxy/spaces/{id}/terminal/{shell}": { summary: "Open a terminal over WebSocket", statuses: [101] },
  ...STREAM_ROUTES,
  "POST /api/spaces/{id}/extend": { summary: "Postpone a space's idle stop", body: IdleExtension },
  "POST /api/spaces/{id}/run-command": {
    summary: "Run a command and wait for it to exit",
    body: RunRequest,
    response: z.object({ success: yesNo, output: text, error: text }),
  },
  "POST /api/spaces/{id}/exec": {
    summary: "Run a command and stream its output",
    body: ExecRequest,
    media: LINES,
  },
  "GET /api/spaces/{id}/files": { summary: "Download files as a tar archive", query: ["path"], media: ARCHIVE },
  "PUT /api/spaces/{id}/files": { summary: "Upload and extract a tar archive", query: ["path", "owner"] },
  "GET /api/spaces/{id}/volumes": { summary: "Export a space's volumes", media: ARCHIVE },
  "GET /api/sessions": { summary: "List your sessions", query: ["user_id"], response: z.array(session) },
  "DELETE /api/sessions/{id}": { summary: "Revoke a session" },
  "GET /api/audit-logs": {
    summary: "Search the audit log of this server, or with scope=cluster of all servers",
    query: ["start", "max-items", ...audit],
    response: z.object({
      count: number,
      items: z.array(auditItem),
      missing_servers: z.array(z.object({ node_id: text, server: text, reason: text })),
    }),
  },
  "GET /api/audit-logs/export": {
    summary: "Export the audit log as CSV or JSON",
    query: ["format", ...audit],
    media: "text/csv",
  },
  "GET /api/search": { summary: "Search records", query: ["q"], response: z.object({ query: text, ...hits }) },
  "GET /api/events": { summary: "Stream change events", media: "text/event-stream" },
};
