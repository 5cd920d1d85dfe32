import type { Role } from "../../resources/mod.ts";
import type { OwnPages } from "../own_pages.ts";

/** Overrides for `/roles`. */
export const rolePages: OwnPages<Role> = {
  columns: (_site, _principal, general) =>
    general.map((column) =>
      column.key !== "permissions" ? column : {
        ...column,
        cell: (role) => role.built_in ? "All permissions (built in)" : column.cell?.(role),
      }
    ),
};
