/**
 * The layers of `src/`, lowest first. A module may import the modules of lower layers, and those that precede it in its
 * own. A layer with a directory is a group. ARCHITECTURE.md shows the same table.
 */
export const LAYERS: readonly { readonly directory?: string; readonly modules: readonly string[] }[] = [
  { modules: ["base", "codec", "channels", "config"] },
  {
    directory: "cluster",
    modules: ["records", "membership", "replication", "core", "storage", "wire", "transport", "node", "links"],
  },
  { directory: "model", modules: ["accounts", "sso", "audit", "templates", "resources", "history", "spaces"] },
  {
    directory: "runtime",
    modules: [
      "drivers",
      "disks",
      "volumes",
      "reconciler",
      "agent",
      "connect",
      "provisioning",
      "prebuilds",
      "editor",
      "moves",
      "snapshots",
      "maintenance",
      "subsystem",
    ],
  },
  { directory: "server", modules: ["http", "ssh_protocol", "ssh", "proxy", "api", "ui"] },
  { directory: "ops", modules: ["admin", "backup", "certificates"] },
  { modules: ["app"] },
  { modules: ["cli"] },
];

/** All modules as paths under `src/`, lowest first. */
export const MODULES: readonly string[] = LAYERS.flatMap(({ directory, modules }) =>
  modules.map((name) => directory ? `${directory}/${name}` : name)
);

/** The modules that the simulator runs unchanged, which therefore use no clock, randomness or I/O. */
export const PURE_MODULES: readonly string[] = [
  "codec",
  "cluster/records",
  "cluster/membership",
  "cluster/replication",
  "cluster/core",
];

/** Modules that may import less than their position allows. */
const RESTRICTED: Readonly<Record<string, readonly string[]>> = {
  ...Object.fromEntries(PURE_MODULES.map((module, index) => [module, ["base", ...PURE_MODULES.slice(0, index)]])),
  // These run inside spaces, where every import costs memory.
  "channels": [],
  "runtime/agent": ["channels"],
  // These know nothing of records or users.
  "cluster/storage": ["base"],
  "cluster/transport": ["base"],
  "cluster/wire": ["base", "codec", "cluster/core"],
  "model/templates": ["base"],
  "runtime/drivers": ["base", "channels", "model/templates"],
  "server/http": ["base"],
  "server/ssh_protocol": ["base", "channels", "runtime/agent"],
};

/** Lists the modules that `module` may import. */
export function allowedImports(module: string): readonly string[] {
  return RESTRICTED[module] ?? MODULES.slice(0, Math.max(0, MODULES.indexOf(module)));
}
