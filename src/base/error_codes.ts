/**
 * The `code` of every API error, with its meaning. Programs branch on the code, because messages get reworded and one
 * HTTP status covers many causes: a start fails with 423 both for `space_running` and for `update_required`.
 *
 * A released code is never removed or given another meaning. The OpenAPI document lists these codes, and a test keeps
 * the table in `docs/api.md` equal to them.
 */
export const ERROR_CODES = {
  // The request
  invalid_request: "A field, parameter or header is invalid; `fields` names it where possible",
  malformed_body: "The body is incomplete, or is not valid JSON, MessagePack or UTF-8",
  unsupported_media_type: "The route does not accept this `Content-Type`",
  body_too_large: "The body exceeds a limit",
  body_timeout: "The body did not arrive in time",
  invalid_handshake: "The WebSocket handshake is invalid",
  route_not_found: "This server has no such route",
  method_not_allowed: "The route has no such method; see `Allow`",
  rate_limited: "The caller exceeded a rate limit; see `Retry-After`",

  // Authentication and permissions
  unauthenticated: "The token or sign-in session is missing, expired or revoked",
  invalid_credentials: "The email, password, TOTP code or setup token is wrong",
  sso_required: "The user must sign in with single sign-on",
  sso_expired: "The user's credentials are suspended until their next single sign-on",
  cross_site_request: "Another site sent a request with the user's cookie",
  permission_denied: "The caller lacks a permission, or may not do this to the object",
  scope_missing: "The token's scopes do not cover the request",
  template_restricted: "The template is restricted to groups that exclude the space's owner or recipient",
  feature_disabled: "The template or the server's configuration does not enable this",
  last_admin: "The last active admin cannot be deleted",
  built_in: "The record is built in, and cannot be changed or deleted",

  // Records
  not_found: "The object that the path names does not exist, or the caller may not see it",
  custom_field_not_found: "The space's template has no such custom field",
  name_taken: "Another record has this name",
  edit_conflict: "The object has changed since the version that the request names; `fields` says where",
  version_expired: "The server no longer has the version in `If-Match`; read the record again",
  concurrent_updates: "The record kept changing during the update; retry",
  idempotency_key_reused: "The `Idempotency-Key` was used with another body",
  record_deleted: "The record is deleted, and must be undeleted first",
  confirmation_required: "The revert changes access; repeat it with the `current_version` of its preview",
  in_use: "Other records still use this one",
  quota_exceeded: "The owner's quota of spaces, compute units or storage units would be exceeded",
  limit_reached: "A fixed limit on the number of such objects is reached",

  // Spaces
  space_not_running: "The space or its service is not running",
  space_running: "The space is already running, or must be stopped first",
  update_required: "The template requires an update of the space before it starts",
  start_blocked: "The space may not start, for example because its owner is deactivated",
  outside_schedule: "The template's schedule does not allow a start now",
  no_host_available: "No server, or not the requested one, can run the template now",
  no_dev_container: "The space has no dev container",
  service_not_found: "The space has no such service",
  no_files: "The space has no volumes, or has not received its files yet",
  no_volume_loss: "The space reports no lost volumes",
  created_not_started: "The fork was created, but may not start",
  host_reachable: "The space's host is reachable, so the space needs no recovery",
  already_recovered: "Another space has already replaced this one",
  operation_conflict: "An operation in progress, such as a move or a restore, excludes the request",
  operation_not_found: "No such operation was requested, or none is in progress",
  not_cancellable: "The operation has ended, or has passed its commit point",
  snapshot_not_found: "The space has no such snapshot",
  file_not_found: "The space or the snapshot has no such file or directory",
  file_too_large: "The file exceeds the limit of this route; use the archive routes or SFTP",
  wrong_state: "The object's state excludes the request, for a reason that has no code of its own",
  wrong_server: "Another server must handle the request; see `Knot-Server`",
  space_unreachable: "The space's host, its container engine or its agent does not respond; retry",
  connection_refused: "Nothing listens on that port of the space",
  command_failed: "The command exited with an error; see `exit_code`",
  command_timeout: "The command was stopped at its timeout",
  output_too_large: "The command was stopped because of its output; use the `exec` route",
  rejected_by_space: "The command or file operation cannot be done in the space; a retry fails again",

  // Servers
  server_starting: "The server is starting; retry",
  server_stopping: "The server is stopping; use another one",
  server_joining: "The server is still joining its cluster; retry",
  server_unreachable: "Another server that the request needs does not respond",
  setup_required: "The server has no initial administrator yet",
  already_set_up: "The server already has its initial administrator",
  upgrade_required: "A member runs a release that lacks this feature",
  stale_access: "The server could not store a change of access rules, so it cannot decide; use another one",
  wrong_encryption_key: "The server's `server.encrypt` does not fit a stored secret; use another one",
  overloaded: "Too many requests or streams are waiting; see `Retry-After`",
  storage_failed: "The server's disk is full or not responding, and nothing was saved",
  outcome_unknown: "The change may or may not have been applied; check before you repeat it",
  unavailable: "A temporary failure that has no code of its own; retry",
  internal_error: "A bug; the server's log has the details",
} as const;

/** One of {@link ERROR_CODES}. */
export type ErrorCode = keyof typeof ERROR_CODES;
