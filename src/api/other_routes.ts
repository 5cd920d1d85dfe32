import { z } from "zod";
import { KINDS } from "../resources/mod.ts";
import { IdleExtension, NewSpace, SpaceChange } from "../spaces/mod.ts";
import { shownSchema } from "./shown.ts";
import { ExecRequest, RunRequest } from "./space_operations.ts";
import { STREAM_ROUTES } from "./streams/descriptions.ts";
import { SHARING_ROUTES } from "./space_sharing.ts";
import { moreOfUserSchema } from "./users.ts";
import { MOVE_ROUTES } from "./space_moves.ts";

/** What the API's document says of one route. */
export interface Described {
  readonly about: string;
  /** Nobody has to sign in. */
  readonly isOpen?: true;
  /** What is sent, as JSON or MessagePack. */
  readonly body?: z.ZodType;
  readonly query?: readonly string[];
  /** The answer in JSON; none where it is empty. */
  readonly answer?: z.ZodType;
  /** Where the answer is no JSON. */
  readonly media?: string;
  /** 200 unless given. */
  readonly statuses?: readonly number[];
}

/** JSON objects, one a line. */
const LINES = "application/x-ndjson";
const ARCHIVE = "application/x-tar";
const text = z.string(), yesNo = z.boolean(), number = z.number();
const done = z.object({ status: yesNo });
const signIn = z.object({ email: text, password: text, totp_code: text.optional() });
const signedIn = z.object({ status: yesNo, token: text, totp_secret: text });
const user = shownSchema(KINDS.users, { isListed: false, more: moreOfUserSchema({ isListed: false }) });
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
  state: text,
  reason: text,
  update_failed: text,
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
});
/** They have such lists of their own. */
const other_servers = z.array(z.object({ hostname: text, url: text }));
const write = ["wait", "copies"];
const session = z.object({ session_id: text, ip: text, user_agent: text, expires_at: text, current: yesNo });

/** Routes that do not follow from a kind of record, as the API's document tells of them. */
export const OTHER_ROUTES: Readonly<Record<string, Described>> = {
  "GET /health": { isOpen: true, about: "The process answers", media: "text/plain" },
  "GET /agents/knot_agent_linux_amd64.zip": {
    isOpen: true,
    about: "The archive that upstream's images run at startup",
    media: "application/zip",
  },
  "GET /agents/knot_agent_linux_arm64.zip": {
    isOpen: true,
    about: "The archive that upstream's images run at startup",
    media: "application/zip",
  },
  "GET /healthz": { isOpen: true, about: "The same", media: "text/plain" },
  "GET /readyz": { isOpen: true, about: "The server has data, and its disk takes writes", answer: done },
  "GET /metrics": { about: "For Prometheus", media: "text/plain" },
  "GET /api/openapi.json": { isOpen: true, about: "This document", answer: z.looseObject({ openapi: text }) },
  "POST /api/auth": { isOpen: true, about: "Signs in", body: signIn, answer: signedIn },
  "POST /api/auth/web": {
    isOpen: true,
    about: "Signs in, and sets the session cookie",
    body: signIn,
    answer: signedIn,
  },
  "POST /api/auth/logout": { about: "Signs out", answer: done },
  "GET /api/auth/using-totp": {
    isOpen: true,
    about: "Whether one-time codes are asked for",
    answer: z.object({ using_totp: yesNo }),
  },
  "POST /api/setup": {
    isOpen: true,
    about: "Makes the first admin",
    body: z.object({ token: text, username: text, email: text, password: text }),
    statuses: [201],
    answer: z.object({ status: yesNo, user_id: text }),
  },
  "GET /api/ping": { about: "Who answers", answer: z.object({ status: yesNo, version: text, zone: text }) },
  "GET /api/server-info": {
    about: "What the server is",
    answer: z.object({ version: text, wildcard_domain: text, clustered: yesNo }),
  },
  "GET /api/permissions": {
    about: "The numbers that roles carry",
    answer: z.object({
      count: number,
      permissions: z.array(z.object({ id: number, name: text, group: text, description: text })),
    }),
  },
  "GET /api/icons": { about: "Icons that come with the server", answer: z.array(z.unknown()) },
  "GET /api/cluster-info": {
    about: "The servers",
    query: ["opinions"],
    answer: z.array(z.object({ id: text, address: text, state: text, metadata: z.record(text, text) })),
  },
  "GET /api/users/whoami": { about: "Oneself", answer: user },
  "PUT /api/users/whoami/ssh-public-key": {
    about: "Sets one's own SSH public keys",
    body: z.object({ ssh_public_key: text, github_username: text.optional() }),
  },
  "GET /api/users/whoami/git-key": {
    about: "Returns the public key that the caller's spaces use for Git",
    answer: z.object({ public_key: text }),
  },
  "POST /api/users/whoami/git-key": { about: "Replaces the caller's Git key", answer: z.object({ public_key: text }) },
  "PUT /api/users/whoami/ssh-private-key": {
    about: "Sets one's own SSH private key",
    body: z.object({ ssh_private_key: text }),
  },
  "GET /api/users/preferences/nav": { about: "Pages at the top of one's menu", answer: starred },
  "PUT /api/users/preferences/nav": { about: "Sets them", body: starred, answer: starred },
  "GET /api/users/{id}/permissions": {
    about: "What a user may do",
    answer: z.object({ permissions: z.array(number) }),
  },
  "GET /api/users/{id}/has-permission": {
    about: "Whether a user may do one thing",
    query: ["permission"],
    answer: z.object({ has_permission: yesNo }),
  },
  "POST /api/users/{id}/reset-totp": {
    about: "Takes a user's authenticator away",
    body: z.object({ current_password: text.optional() }),
  },
  "GET /api/users/{id}/quota": {
    about: "A user's limits, with those of their groups",
    answer: z.object({ ...limits, ...used }),
  },
  "POST /api/templates/validate": {
    about: "Checks a job and volumes",
    body: z.object({ platform: text, job: text.optional(), volumes: text.optional(), file: text.optional() }),
    answer: z.object({ valid: yesNo, errors: z.array(issue), warnings: z.array(issue).optional() }),
  },
  "POST /api/templates/import": {
    about: "Makes or updates, by its name, the template in a file of YAML",
    body: text,
    statuses: [200, 201],
    answer: z.object({ status: yesNo, template_id: text, warnings: z.array(issue).optional() }),
  },
  "GET /api/templates/{id}/export": { about: "The file of a template", answer: text },
  "GET /api/templates/{id}/nodes": {
    about: "Servers that can run its spaces now",
    answer: z.array(z.object({ node_id: text, hostname: text, running_spaces: number, total_spaces: number })),
  },
  "GET /api/templates/{id}/zones": {
    about: "Lists the zones that can run a template, each with a URL at which clients can measure their latency",
    answer: z.array(z.object({ zone: text, url: text, round_trip_ms: number.nullable(), is_default: yesNo })),
  },
  ...SHARING_ROUTES,
  "GET /api/spaces": {
    about: "One's own spaces in this zone, or everybody's for those who manage them",
    query: ["user_id", "all_zones", "q", "limit", "cursor"],
    answer: z.object({ count: number, spaces: z.array(space), next_cursor: text.optional() }),
  },
  "POST /api/spaces": {
    about: "Makes a space",
    query: write,
    body: NewSpace,
    statuses: [201],
    answer: z.object({ status: yesNo, space_id: text }),
  },
  "GET /api/spaces/{id}": { about: "Reads a space, by id or name", answer: space },
  "PUT /api/spaces/{id}": { about: "Changes a space", query: write, body: SpaceChange },
  "DELETE /api/spaces/{id}": { about: "Deletes a space that does not run", query: write },
  ...MOVE_ROUTES,
  "POST /api/spaces/{id}/start": { about: "Starts a space", query: write },
  "POST /api/spaces/{id}/setup": { about: "Retries the setup of a running space" },
  "POST /api/spaces/{id}/stop": { about: "Stops it", query: write },
  "POST /api/spaces/{id}/restart": { about: "Restarts it", query: write },
  "POST /api/spaces/{id}/update": { about: "Starts or restarts it from the template as it is now", query: write },
  "POST /api/spaces/{id}/stop-for-user": { about: "Stops all spaces of a user in this zone", query: write },
  "GET /api/spaces/{id}/custom-field/{name}": { about: "What the template asked for", answer: customField },
  "PUT /api/spaces/{id}/custom-field": { about: "Answers it anew", query: write, body: customField },
  "GET /api/spaces/deleted": {
    about: "Deleted spaces whose volumes are still on this server",
    answer: z.object({ count: number, spaces: z.array(deletedSpace), other_servers }),
  },
  "POST /api/spaces/{id}/undelete": {
    about: "Makes a space with the volumes of a deleted one",
    query: write,
    statuses: [201],
    answer: z.object({ status: yesNo, space_id: text }),
  },
  "GET /api/volumes/unused": {
    about: "Volumes on this server that no space uses",
    answer: z.object({ count: number, volumes: z.array(unusedVolume), other_servers }),
  },
  "DELETE /api/volumes/unused/{name}": { about: "Deletes one of them" },
  "GET /api/spaces/{id}/logs": { about: "What it writes", query: ["tail", "follow", "source"], media: LINES },
  "GET /api/spaces/{id}/usage/current": {
    about: "What it takes of its server",
    answer: z.object({
      cpu_percent: number,
      memory_used_bytes: number,
      memory_limit_bytes: number,
      disk_used_bytes: number,
      disk_limit_bytes: number,
    }),
  },
  "GET /proxy/spaces/{id}/terminal/{shell}": { about: "Opens a terminal in it, as a websocket", statuses: [101] },
  ...STREAM_ROUTES,
  "POST /api/spaces/{id}/extend": { about: "Postpones a space's idle stop", body: IdleExtension },
  "POST /api/spaces/{id}/run-command": {
    about: "Runs a command in it, and waits for its end",
    body: RunRequest,
    answer: z.object({ success: yesNo, output: text, error: text }),
  },
  "POST /api/spaces/{id}/exec": {
    about: "Runs a command in it, and tells what it writes",
    body: ExecRequest,
    media: LINES,
  },
  "GET /api/spaces/{id}/files": { about: "Files of it", query: ["path"], media: ARCHIVE },
  "PUT /api/spaces/{id}/files": { about: "Unpacks an archive in it", query: ["path", "owner"] },
  "GET /api/spaces/{id}/volumes": { about: "All that it keeps", media: ARCHIVE },
  "GET /api/sessions": { about: "Where one is signed in", query: ["user_id"], answer: z.array(session) },
  "DELETE /api/sessions/{id}": { about: "Ends a session" },
  "GET /api/audit-logs": {
    about: "Search the audit log of this server, or with scope=cluster of all servers",
    query: ["start", "max-items", ...audit],
    answer: z.object({
      count: number,
      items: z.array(auditItem),
      missing_servers: z.array(z.object({ node_id: text, server: text, reason: text })),
    }),
  },
  "GET /api/audit-logs/export": {
    about: "Export the audit log as CSV or JSON",
    query: ["format", ...audit],
    media: "text/csv",
  },
  "GET /api/search": { about: "Records by text", query: ["q"], answer: z.object({ query: text, ...hits }) },
  "GET /api/events": { about: "Changes as they are made", media: "text/event-stream" },
};
