/**
 * Classifies every field of every replicated kind by whether it grants access, and by what keeps a merge from undoing
 * its revocation. `revocations.ts` derives its behavior from this table, and a test fails if a field is missing from it.
 */
import {
  CUSTOM_FIELD_LIST,
  EGRESS_LIST,
  GIT_CREDENTIAL,
  type GrantList,
  PERMISSION_LIST,
  PORT_VISIBILITY_MAP,
  REPOSITORY_URL,
  SCOPE_LIST,
  SSH_KEY_LIST,
  VISIBILITY,
} from "./grant_lists.ts";
import type { RecordKind } from "./record.ts";

/** The fields of a kind by class. Names are separated by white space, and a final `*` matches any suffix. */
export interface AccessFields {
  /** Registers that hold several grants. An edit of one grant rewrites them all, so removals are recorded separately. */
  readonly lists?: Readonly<Record<string, GrantList>>;
  /** Registers that name a used one-time credential. Their values are recorded too, so that none is overwritten. */
  readonly spent?: string;
  /** Sets of grants. Each element has its own register, which only an edit of that element writes. */
  readonly sets?: string;
  /** Registers that hold one grant or credential. An unchanged value is never written, so every write is deliberate. */
  readonly values?: string;
  /** Registers that count only if they were written since the user's last reset, and the epochs of those resets. */
  readonly epochs?: string;
  /** Fields that grant no access. Quotas and schedules limit consumption, and are among them. */
  readonly other: string;
}

const QUOTAS = "max_spaces compute_units storage_units max_tunnels";

/** The classification of each replicated kind. Local kinds are never merged, and need none. */
export const ACCESS_FIELDS: Readonly<Record<RecordKind, AccessFields>> = {
  user: {
    lists: { "ssh_public_key": SSH_KEY_LIST, "git_credential_*": GIT_CREDENTIAL },
    spent: "recovery_code_*",
    sets: "roles groups oidc_granted",
    values: `active email oidc_subject oidc_key sso_login_at totp_secret totp_step service_password ssh_private_key
      imported_password_hash sign_in_link`,
    epochs: "access_epoch ssh_key_epoch ssh_keys_enabled password_hash password_epoch password_reset oidc_epoch",
    // No SSH keys are imported from GitHub, so `github_username` is only a label.
    other: `username ${QUOTAS} quota_groups preferred_shell timezone github_username git_name git_email dotfiles_repo
      starred last_login_at oidc_email oidc_created checklist_dismissed`,
  },
  role: { lists: { permissions: PERMISSION_LIST }, other: "name former_ids" },
  group: { other: `name former_ids ${QUOTAS}` },
  template: {
    lists: { max_port_visibility: VISIBILITY, egress: EGRESS_LIST },
    sets: "groups zones",
    // A job is one document. History flags an edit of it that loses a merge.
    values: `active with_terminal with_code_server with_ssh with_run_command run_command_enforced job volumes
      on_create_script on_start_script prebuilds`,
    other: `name description platform icon_url with_vscode_tunnel port_host_header allow_node_migration
      disable_user_activity disable_snapshots require_update compute_units storage_units max_uptime max_uptime_unit
      idle_timeout_minutes schedule_enabled schedule auto_start custom_fields ports startup_script_id health_check_type
      health_check_config health_check_skip_ssl_verify health_check_timeout health_check_interval
      health_check_max_failures health_check_auto_restart shutdown_script_id setup_timeout_seconds former_ids
      egress_edit_*`,
  },
  template_variable: {
    sets: "zones",
    values: "value protected protected_value",
    other: "name restricted local former_ids",
  },
  session: { values: "user_id token_hash expires_at", epochs: "password_stamp epoch", other: "ip user_agent" },
  api_token: {
    lists: { scopes: SCOPE_LIST },
    values: "user_id token_hash expires_at end_is_fixed",
    epochs: "epoch",
    other: "name last_used_at",
  },
  cluster: {
    sets: "members",
    values: "key secret proposal_*",
    other: "was_enabled resealed_key loss_accepted_at loss_key is_cordoned hostname prebuild_request prebuild_errors",
  },
  space: {
    lists: {
      port_visibility: PORT_VISIBILITY_MAP,
      custom_fields: CUSTOM_FIELD_LIST,
      repo: REPOSITORY_URL,
      egress: EGRESS_LIST,
    },
    sets: "shares",
    values: "user_id template_id node_id prebuild",
    other: `name description note shell icon_url branch zone wanted state details services port_settings last_used_ms
      no_prebuild prebuild_notice offline egress_edit_*
      idle_warning keep_until_ms setup setup_request setup_cancelled rebuild devcontainer former_owners former_ids
      upstream_container_id upstream_paths volume_data volume_loss volume_loss_dismissed volume_replacement
      move move_state move_cancelled move_proven aborted_transfers
      snapshot_request snapshot_state snapshot_cancelled snapshot_excludes restore restore_cancelled
      restore_state seed is_seeded recovered_as`,
  },
  personal_secret: { sets: "scope", values: "user_id value", other: "name file" },
  lost_edit: { other: "record_id fields" },
  snapshot_repository: {
    values: "user_id password",
    other: "server_id storage_id location subject name saved_at_ms is_complete bytes damage is_discarded is_backed_up",
  },
};

/** Checks whether `names`, in the notation of {@link AccessFields}, includes a field. */
export function namesField(names: string | undefined, field: string): boolean {
  return names?.split(/\s+/).some((name) =>
    name.endsWith("*") ? field.startsWith(name.slice(0, -1)) : name === field
  ) ??
    false;
}

/** Returns the format of a field that holds several grants, or undefined for any other field. */
export function grantListOf(kind: RecordKind, field: string): GrantList | undefined {
  return Object.entries(ACCESS_FIELDS[kind]?.lists ?? {}).find(([name]) => namesField(name, field))?.[1];
}

/** Checks whether a kind has a field that holds several grants. */
export function hasGrantLists(kind: RecordKind): boolean {
  return ACCESS_FIELDS[kind]?.lists !== undefined;
}
