import { Permission, type PermissionNumber, type Principal } from "../../model/accounts/mod.ts";
import { type Kind, KINDS } from "../../model/resources/mod.ts";
import type { IconName } from "./parts/icon.tsx";
import { capitalised } from "./values.ts";

/** A navigation menu entry. */
export interface MenuItem {
  readonly path: string;
  readonly label: string;
  readonly icon: IconName;
  /** Permission required to create the list's records. */
  readonly createdBy?: PermissionNumber;
}

interface MenuRule extends MenuItem {
  /** Permission required to see the entry, if any. */
  readonly permission?: PermissionNumber;
  readonly isFor?: (principal: Principal) => boolean;
  /** Shown only if the server is in a cluster (true), or only if it is standalone (false). */
  readonly clustered?: boolean;
}

/** A section of the navigation menu. */
export interface MenuSection {
  readonly title?: string;
  readonly items: readonly MenuItem[];
}

const { ViewAuditLogs, ViewClusterInfo } = Permission;

/** Returns the resource lists in a menu section. */
function listsIn(title?: string): MenuRule[] {
  return Object.values(KINDS).flatMap(({ many, icon, menu, permission, readFor }: Kind) =>
    permission === undefined || menu !== title ? [] : {
      path: `/${many}`,
      label: capitalised(many),
      icon,
      permission: readFor === "everybody" ? undefined : permission,
      createdBy: permission,
    }
  );
}

/** Permissions that make the dashboard relevant. */
const MANAGING = [ViewClusterInfo, ...Object.values(KINDS).flatMap(({ permission }: Kind) => permission ?? [])];

/** Checks whether the user can access space pages. */
export function usesSpaces(principal: Principal): boolean {
  return principal.can(Permission.UseSpaces) || principal.can(Permission.ManageSpaces);
}

/** Checks whether the user can open the page of a server. */
export function seesServers(principal: Principal): boolean {
  return principal.can(ViewClusterInfo) && principal.can(Permission.ManageSpaces);
}

/** Checks whether the home page is the space list rather than the dashboard. */
export function beginsWithSpaces(principal: Principal): boolean {
  return usesSpaces(principal) && !MANAGING.some((permission) => principal.can(permission));
}

const MENU: ReadonlyArray<{ readonly title?: string; readonly items: readonly MenuRule[] }> = [
  {
    items: [
      { path: "/", label: "Dashboard", icon: "layout-dashboard", isFor: (principal) => !beginsWithSpaces(principal) },
      { path: "/spaces", label: "Spaces", icon: "box", isFor: usesSpaces, createdBy: Permission.UseSpaces },
      ...listsIn(),
      { path: "/volumes", label: "Unused volumes", icon: "trash-2", isFor: usesSpaces },
      { path: "/cli", label: "Install the CLI", icon: "square-terminal", isFor: usesSpaces },
    ],
  },
  { title: "User Management", items: listsIn("User Management") },
  {
    title: "Cluster",
    items: [
      {
        path: "/cluster-info",
        label: "Cluster Info",
        icon: "waypoints",
        permission: ViewClusterInfo,
        clustered: true,
      },
      { path: "/server", label: "Server", icon: "waypoints", isFor: seesServers, clustered: false },
      { path: "/audit-log", label: "Audit Log", icon: "scroll-text", permission: ViewAuditLogs },
    ],
  },
];

/** Returns the menu sections that the user may access. */
export function menuSections(principal: Principal, { clustered }: { clustered: boolean }): MenuSection[] {
  const isShown = ({ permission, isFor, clustered: required = clustered }: MenuRule) =>
    (permission === undefined || principal.can(permission)) && isFor?.(principal) !== false &&
    required === clustered;
  return MENU.map((part) => ({ ...part, items: part.items.filter(isShown) })).filter(({ items }) => items.length > 0);
}
