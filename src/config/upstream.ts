/** Unsupported upstream sections. Each is ignored with one warning, so existing files keep working. */
const UPSTREAM_SECTIONS: ReadonlySet<string> = new Set([
  "agent",
  "backup",
  "chat",
  "client",
  "dns",
  "log.output",
  "mcp",
  "plugins",
  "resolver",
  "restore",
  "scaffold",
  "server.agent",
  "server.chat",
  "server.dns",
  "server.files",
  "server.kvm",
  "server.mcp",
  "server.origin",
  "server.registry",
  "server.resolver",
  "server.terminal",
  "server.tunnel",
  "server.ui",
  "ssh",
]);

const OWN_DATABASE = 'records are stored in "server.data_dir"';

/** Unsupported upstream keys and sections, with the alternative if there is one. */
const UPSTREAM_KEYS: ReadonlyMap<string, string> = new Map([
  ["server.agent_path", ""],
  ["server.agent_url", ""],
  ["server.audit", 'set "server.audit_retention" to keep its retention'],
  ["server.audit_file_operations", ""],
  ["server.audit_routing", ""],
  ["server.audit_space_sessions", ""],
  ["server.audit_stream", ""],
  ["server.auth_rate_limit_attempts", ""],
  ["server.auth_rate_limit_block", ""],
  ["server.auth_rate_limit_window", ""],
  ["server.backup.encrypt_key", 'pass --encrypt-key to "knot admin backup"'],
  ["server.badgerdb", OWN_DATABASE],
  ["server.base_image.manifest", ""],
  ["server.base_image.update_enabled", ""],
  ["server.base_image.update_url", ""],
  ["server.cluster.allow_leaf_nodes", ""],
  ["server.cluster.min_cluster_size", ""],
  ["server.core_server", 'list the other servers in "server.cluster.peers"'],
  ["server.disable_proxy", ""],
  ["server.disable_space_create", ""],
  ["server.download_path", ""],
  ["server.enable_leaf_api_tokens", ""],
  ["server.enable_proxy", ""],
  ["server.enabled_backends", ""],
  ["server.html_path", ""],
  ["server.is_core", ""],
  ["server.is_remote", ""],
  ["server.listen_agent", ""],
  ["server.listen_tunnel", ""],
  ["server.location", 'set "server.zone"'],
  ["server.mcp_tool_timeout", ""],
  ["server.mcp_tools_path", ""],
  ["server.memorydb", OWN_DATABASE],
  ["server.mysql", OWN_DATABASE],
  ["server.nameserver", ""],
  ["server.origin_server", ""],
  ["server.package_path", ""],
  ["server.plugins_path", ""],
  ["server.postgres", OWN_DATABASE],
  ["server.private_files_path", ""],
  ["server.public_files_path", ""],
  ["server.redis", OWN_DATABASE],
  ["server.remote_token", ""],
  ["server.script_fs_allowed_paths", ""],
  ["server.script_net_policy", ""],
  ["server.shared_token", 'set "server.cluster.key"'],
  ["server.skills_path", ""],
  ["server.template_path", ""],
  ["server.tls.agent_use_tls", ""],
  ["server.tls.use_tls", 'set "server.tls.cert_file" to enable TLS'],
  ["server.tunnel_domain", ""],
  ["server.tunnel_server", ""],
  ["shell", ""],
]);

/** Unsupported flags of upstream's `knot server`. Each accepts an optional value. */
export const UPSTREAM_FLAGS: readonly string[] = `
  agent-path agent-use-tls allow-leaf-nodes audit-file-operations audit-routing audit-space-sessions audit-stream
  auth-rate-limit-attempts auth-rate-limit-block auth-rate-limit-window
  badgerdb-enabled badgerdb-path
  base-images-manifest base-images-update-enabled base-images-update-url
  chat-api-key chat-base-url chat-enabled chat-max-tokens chat-model chat-openai-api-key chat-openai-base-url
  chat-openai-endpoints chat-provider chat-reasoning-effort chat-system-prompt-file chat-temperature chat-type
  chat-ui-style
  disable-space-create dns-default-ttl dns-enabled dns-listen dns-records download-path
  enable-builtin-icons enable-gravatar enabled-backends files-default-max-buckets files-default-quota-mb files-path
  hide-api-tokens hide-support-links html-path icons
  kvm-base-image-path kvm-cloud-image-path kvm-images-path kvm-resolvers
  listen-agent listen-tunnel logo-invert logo-url
  mcp-disable-builtin-tools mcp-enabled mcp-tool-timeout mcp-tools-path min-cluster-size
  mysql-connection-max-idle mysql-connection-max-lifetime mysql-connection-max-open mysql-database mysql-enabled
  mysql-host mysql-password mysql-port mysql-user
  origin-server origin-token package-path plugins-path
  private-files-path public-files-path
  redis-db redis-enabled redis-hosts redis-key-prefix redis-master-name redis-password
  script-fs-allowed-paths script-net-policy template-path terminal-webgl tunnel-domain tunnel-server use-tls
`.trim().split(/\s+/);

/** Checks whether `key` is an unsupported upstream key or section. */
export function isUpstreamOnly(key: string): boolean {
  return UPSTREAM_SECTIONS.has(key) || UPSTREAM_KEYS.has(key);
}

/** Describes the alternative to an unsupported key, or returns "". */
export function alternativeTo(key: string): string {
  return UPSTREAM_KEYS.get(key) ?? "";
}
