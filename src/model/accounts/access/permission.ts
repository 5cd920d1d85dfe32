import type { GRANTING_SCOPES } from "../../../cluster/records/mod.ts";

/** Permission numbers of the REST API, for the features that exist here. Numbers are never reused. */
export const Permission = {
  ManageUsers: 0,
  ManageTemplates: 1,
  ManageSpaces: 2,
  ManageGroups: 4,
  ManageRoles: 5,
  ManageVariables: 6,
  UseSpaces: 7,
  ViewAuditLogs: 9,
  TransferSpaces: 10,
  ShareSpaces: 11,
  ViewClusterInfo: 12,
  UseWebTerminal: 14,
  UseSSH: 15,
  UseCodeServer: 16,
  ViewLogs: 18,
  RunCommands: 19,
  CopyFiles: 20,
  DownloadAuditLogs: 31,
} as const;

/** A {@link Permission}, or a number defined by upstream or a newer version. */
export type PermissionNumber = number;

/** An entry of `GET /api/permissions`. */
export interface PermissionInfo {
  readonly id: PermissionNumber;
  readonly name: string;
  readonly group: string;
  readonly description: string;
  /** The token scope that covers this permission's routes. */
  readonly scope?: (typeof GRANTING_SCOPES)[number];
  /** Only affects the holder's own resources, so a token with another scope may still grant it. */
  readonly isSelfService?: boolean;
}

/** All permissions that this server enforces, in numeric order. */
export const PERMISSIONS: readonly PermissionInfo[] = [
  {
    id: Permission.ManageUsers,
    name: "Manage Users",
    group: "People",
    description: "Create, edit and delete users.",
    scope: "users",
  },
  {
    id: Permission.ManageTemplates,
    name: "Manage Templates",
    group: "Templates",
    description:
      "Create, edit, import and delete templates. Equivalent to root access on every server that runs spaces.",
    scope: "templates",
  },
  {
    id: Permission.ManageSpaces,
    name: "Manage Spaces",
    group: "Spaces",
    description: "View, start, stop, edit and delete any user's spaces.",
  },
  {
    id: Permission.ManageGroups,
    name: "Manage Groups",
    group: "People",
    description: "Create, edit and delete groups.",
    scope: "groups",
  },
  {
    id: Permission.ManageRoles,
    name: "Manage Roles",
    group: "People",
    description: "Create, edit and delete roles.",
    scope: "roles",
  },
  {
    id: Permission.ManageVariables,
    name: "Manage Variables",
    group: "Templates",
    description: "Create, edit and delete template variables.",
    scope: "variables",
  },
  {
    id: Permission.UseSpaces,
    name: "Use Spaces",
    group: "Spaces",
    description: "Create, start, stop and delete your own spaces.",
    scope: "spaces",
    isSelfService: true,
  },
  {
    id: Permission.ViewAuditLogs,
    name: "View Audit Logs",
    group: "Audit",
    description: "View and search the audit log.",
  },
  {
    id: Permission.TransferSpaces,
    name: "Transfer Spaces",
    group: "Spaces",
    description: "Transfer your spaces to another user.",
    scope: "spaces",
  },
  {
    id: Permission.ShareSpaces,
    name: "Share Spaces",
    group: "Spaces",
    description: "Share your spaces with users and groups.",
    scope: "spaces",
    isSelfService: true,
  },
  {
    id: Permission.ViewClusterInfo,
    name: "View Cluster Info",
    group: "Cluster",
    description: "View the cluster's servers and their status.",
    scope: "metrics",
  },
  {
    id: Permission.UseWebTerminal,
    name: "Use Web Terminal",
    group: "Spaces",
    description: "Open a terminal in your spaces from the browser or the CLI.",
    scope: "spaces",
    isSelfService: true,
  },
  {
    id: Permission.UseSSH,
    name: "Use SSH",
    group: "Spaces",
    description: "Connect to your spaces with SSH and desktop editors.",
    scope: "spaces",
    isSelfService: true,
  },
  {
    id: Permission.UseCodeServer,
    name: "Use Code Server",
    group: "Spaces",
    description: "Open your spaces in the browser editor.",
    scope: "spaces",
    isSelfService: true,
  },
  {
    id: Permission.ViewLogs,
    name: "View Logs",
    group: "Spaces",
    description: "Read the logs of your spaces.",
    scope: "spaces",
    isSelfService: true,
  },
  {
    id: Permission.RunCommands,
    name: "Run Commands",
    group: "Spaces",
    description: "Run commands in your spaces through the API or the CLI.",
    scope: "spaces",
    isSelfService: true,
  },
  {
    id: Permission.CopyFiles,
    name: "Copy Files",
    group: "Spaces",
    description: "Copy files to and from your spaces.",
    scope: "spaces",
    isSelfService: true,
  },
  {
    id: Permission.DownloadAuditLogs,
    name: "Download Audit Logs",
    group: "Audit",
    description: "Download the audit log as a file.",
  },
];

/** Returns a permission's display name, or its number if unknown. */
export function permissionName(number: PermissionNumber): string {
  return PERMISSIONS.find(({ id }) => id === number)?.name ?? `number ${number}`;
}

/** Highest permission number: well above upstream's 41, and within every client's integer range. */
export const PERMISSION_NUMBER_MAX = 65_535;
