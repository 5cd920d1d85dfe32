import { Permission, type PermissionNumber, type Principal } from "../accounts/mod.ts";
import { type Kind, KINDS } from "../resources/mod.ts";
import type { IconName } from "./parts/icon.tsx";
import { capitalised } from "./values.ts";

/** One line of the main menu. */
export interface MenuItem {
  readonly path: string;
  readonly label: string;
  readonly icon: IconName;
  /** Who makes and edits its records, where it is a list of them. */
  readonly createdBy?: PermissionNumber;
}

interface MenuRule extends MenuItem {
  /** Who sees it; everybody signed in where absent. */
  readonly permission?: PermissionNumber;
  readonly isFor?: (principal: Principal) => boolean;
  /** Shown in cluster mode alone. */
  readonly clusteredOnly?: boolean;
}

/** Lines of the menu that belong together. */
export interface MenuPart {
  readonly title?: string;
  readonly items: readonly MenuItem[];
}

const { ViewAuditLogs, ViewClusterInfo } = Permission;

/** The list of each kind that has pages, in the part of the menu that it names. */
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

/** Whose work the dashboard shows. */
const MANAGING = [ViewClusterInfo, ...Object.values(KINDS).flatMap(({ permission }: Kind) => permission ?? [])];

/** Whether somebody has pages of spaces. */
export function usesSpaces(principal: Principal): boolean {
  return principal.can(Permission.UseSpaces) || principal.can(Permission.ManageSpaces);
}

/** Whether the first page is that of spaces: for those who manage nothing, and have no dashboard. */
export function beginsWithSpaces(principal: Principal): boolean {
  return usesSpaces(principal) && !MANAGING.some((permission) => principal.can(permission));
}

const MENU: ReadonlyArray<{ readonly title?: string; readonly items: readonly MenuRule[] }> = [
  {
    items: [
      { path: "/", label: "Dashboard", icon: "layout-dashboard", isFor: (principal) => !beginsWithSpaces(principal) },
      { path: "/spaces", label: "Spaces", icon: "box", isFor: usesSpaces, createdBy: Permission.UseSpaces },
      ...listsIn(),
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
        clusteredOnly: true,
      },
      { path: "/audit-log", label: "Audit Log", icon: "scroll-text", permission: ViewAuditLogs },
    ],
  },
];

/** What this visitor finds in the menu, in its order. A page that is not in here refuses the visitor as well. */
export function menuParts(principal: Principal, { clustered }: { clustered: boolean }): MenuPart[] {
  const isShown = ({ permission, isFor, clusteredOnly }: MenuRule) =>
    (permission === undefined || principal.can(permission)) && isFor?.(principal) !== false &&
    (clustered || clusteredOnly !== true);
  return MENU.map((part) => ({ ...part, items: part.items.filter(isShown) })).filter(({ items }) => items.length > 0);
}
