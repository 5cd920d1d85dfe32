import { z } from "zod";
import {
  authorizedKeysProblem,
  email,
  password,
  PASSWORD_CHARACTERS_MAX,
  Permission,
  username,
} from "../../accounts/mod.ts";
import { formatRfc3339, line, list, normalizeTimezone, suggestTimezone } from "../../../base/mod.ts";
import { readFields } from "../../../cluster/records/mod.ts";
import { defineKind, type ItemOf } from "../definition.ts";
import { choiceField, flagField, quotaFields, recordsField, textField, wordsField } from "../fields.ts";
import { maskRepositoryUrl, repositoryUrl } from "../repository.ts";
import { userRules } from "./user_rules.ts";

/** Bounds the size of a user record. */
const ROLES_MAX = 100;
/** Maximum groups per user. */
const GROUPS_MAX = 1_000;
const SSH_KEY_CHARACTERS_MAX = 16 * 1024;
/** GitHub allows 39 characters, but upstream accepts 255. */
const GITHUB_NAME_CHARACTERS_MAX = 255;
const SERVICE_PASSWORD_CHARACTERS_MAX = 255;
/** Exceeds the number of pages. */
const STARRED_MAX = 100;

/** Manage Spaces and Transfer Spaces, which need the user list to select an owner. */
const CHOOSE_USERS = [2, 10];

/** Fits 1,000 groups, repeated in the form's base, and 16,384 characters of SSH keys at up to nine bytes each. */
const USER_BYTES_MAX = 256 * 1024;

const timezone = line.max(64).overwrite((text) => normalizeTimezone(text) ?? text)
  .refine((text) => normalizeTimezone(text) !== undefined, {
    error: ({ input }) => `must be an IANA time zone, such as ${suggestTimezone(String(input))}`,
  });

const sshPublicKey = z.string().max(SSH_KEY_CHARACTERS_MAX)
  .refine((text) => authorizedKeysProblem(text) === undefined, {
    error: ({ input }) => authorizedKeysProblem(String(input)),
  });

/** Checks only the PEM envelope. Empty means no key. */
const sshPrivateKey = z.string().trim().max(SSH_KEY_CHARACTERS_MAX).refine(
  (text) => text === "" || /^-----BEGIN [A-Z ]*PRIVATE KEY-----\s[^-]+-----END [A-Z ]*PRIVATE KEY-----$/.test(text),
  "must be a private key, including its BEGIN and END lines",
);

/**
 * Users. Managing a user or assigning a role requires all of that user's or role's permissions. Users may change their
 * own password, email and preferences, but cannot delete or deactivate themselves. The last active admin cannot be
 * removed.
 */
export const user = defineKind({
  records: ["user"],
  one: "user",
  many: "users",
  icon: "user",
  hasTile: true,
  menu: "User Management",
  permission: Permission.ManageUsers,
  listedFor: CHOOSE_USERS,
  readFor: "self",
  nameField: "username",
  bodyBytesMax: USER_BYTES_MAX,
  fields: {
    username: textField("Username", { rule: username, isRequired: true }),
    email: textField("Email", { rule: email, isRequired: true }),
    roles: recordsField("Roles", {
      of: "role",
      idsMax: ROLES_MAX,
      hint: "A user without roles can sign in but has no permissions.",
    }),
    groups: recordsField("Groups", { of: "group", idsMax: GROUPS_MAX }),
    // Fail closed if an older version stored no value.
    active: flagField("Active (can sign in)", { default: true, read: (stored) => stored === true }),
    ...quotaFields(
      "0 means unlimited. Group quotas are added to these values.",
    ),
    preferred_shell: choiceField("Shell", ["bash", "zsh", "fish", "sh"]),
    timezone: textField("Time zone", {
      rule: timezone,
      ignoresEmpty: true,
      hint: "An IANA name, such as Europe/London. If empty, new users get the server's time zone and existing " +
        "users keep theirs.",
    }),
    github_username: textField("GitHub username", {
      rule: line.max(GITHUB_NAME_CHARACTERS_MAX),
      hint: "SSH keys are not imported from GitHub.",
    }),
    git_name: textField("Git name", { hint: "The author of commits in spaces. Defaults to the username." }),
    git_email: textField("Git email", { hint: "Defaults to the account's email." }),
    dotfiles_repo: textField("Dotfiles repository", {
      rule: repositoryUrl,
      read: (stored) => typeof stored === "string" ? maskRepositoryUrl(stored) : "",
      hint: "A Git URL. Installed when a space starts.",
    }),
    ssh_public_key: textField("SSH public keys", { control: "code", rule: sshPublicKey, hint: "One key per line." }),
    oidc_subject: textField("SSO subject", {
      rule: z.string().trim().max(255),
      only: "edit",
      hint: "The “sub” claim of the identity that may sign in as this user. Empty disables single sign-on.",
    }),
    /** Pages pinned to the top of the menu, in order. */
    starred: wordsField(
      "Starred",
      list(z.string().max(255), STARRED_MAX).transform((pages) => [...new Set(pages)]),
      { control: "hidden", only: "edit" },
    ),
  },
  inputs: {
    password: textField("Password", {
      rule: password,
      isSecret: true,
      isPrompted: true,
      ignoresEmpty: true,
    }),
    /** Replaces `password` for a user who gets a sign-in link or uses single sign-on. */
    no_password: flagField("Create without a password", { only: "create" }),
    current_password: textField("Current password", {
      rule: z.string().max(PASSWORD_CHARACTERS_MAX),
      isSecret: true,
      isProof: true,
      ignoresEmpty: true,
      only: "edit",
    }),
    service_password: textField("Service password", {
      rule: z.string().max(SERVICE_PASSWORD_CHARACTERS_MAX),
      isSecret: true,
      only: "edit",
    }),
    ssh_private_key: textField("SSH private key", { rule: sshPrivateKey, isSecret: true, only: "edit" }),
  },
  computed: { last_login_at: z.string().nullable(), has_totp: z.boolean() },
  searched: ["email"],
  columns: ["email", "roles", "groups", "active", "last_login_at"],
  omitted: ["starred", "has_totp"],
  example: { name: "ann", create: "--set email=ann@example.com --set roles=Developer", edit: "--set active=no" },
  rules: (deps) => ({
    ...userRules(deps),
    find: (name) => deps.node.findByName("user", "username", name) ?? deps.node.findByName("user", "email", name),
    computed(record) {
      const { last_login_at, totp_secret } = readFields(record, { last_login_at: 0, totp_secret: "" });
      return { last_login_at: last_login_at === 0 ? null : formatRfc3339(last_login_at), has_totp: totp_secret !== "" };
    },
    isFor: (principal, { id }) => id === principal.userId || CHOOSE_USERS.some((number) => principal.can(number)),
  }),
});

/** A user as returned to readers. A quota of 0 is unlimited. */
export type User = ItemOf<typeof user>;
