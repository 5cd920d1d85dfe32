/** The modules under `src/`, a closed list, and what each may import. ARCHITECTURE.md gives the reasons. */
export const MODULES: Readonly<Record<string, readonly string[]>> = {
  base: [],
  channels: [],
  codec: ["base"],
  config: ["base"],
  records: ["base", "codec"],
  storage: ["base"],
  membership: ["base", "codec", "records"],
  replication: ["base", "codec", "records", "membership"],
  cluster: ["base", "codec", "records", "membership", "replication"],
  wire: ["base", "codec", "cluster"],
  transport: ["base"],
  node: ["base", "codec", "config", "records", "storage", "cluster", "wire", "transport"],
  links: ["base", "channels", "cluster", "wire", "transport", "node"],
  accounts: ["base", "records", "node"],
  audit: ["base", "channels", "node", "links", "accounts"],
  templates: ["base"],
  resources: ["base", "records", "accounts", "templates", "node"],
  drivers: ["base", "templates"],
  spaces: ["base", "records", "node", "accounts", "templates", "resources", "drivers"],
  connect: ["base", "records", "node", "accounts", "resources", "channels", "agent", "drivers", "spaces", "links"],
  backup: ["base", "config", "records", "storage", "node", "accounts", "templates", "resources", "spaces"],
  certificates: ["base", "config", "web"],
  sso: ["base", "config", "records", "node", "accounts"],
  admin: ["base", "records", "accounts", "resources", "node"],
  web: ["base"],
  editor: ["base", "connect"],
  proxy: ["base", "node", "accounts", "resources", "channels", "spaces", "connect", "editor", "web"],
  api: ["base", "records", "accounts", "resources", "drivers", "spaces", "node", "web", "links", "audit"],
  ui: ["sso", "base", "records", "accounts", "templates", "resources", "spaces", "node", "web", "links", "audit"],
  cli: ["base", "config", "resources", "admin", "backup", "app"],
};

/** The modules that the simulator runs as they ship: no time, no chance, no waiting of their own. */
export const PURE_MODULES: readonly string[] = ["codec", "records", "membership", "replication", "cluster"];

/** The composition root, as the table of imports calls it. */
export const COMPOSITION_ROOT = "app";
