/**
 * Server configuration. Declares each key with its flag, environment variable, default and schema, and loads them into
 * one frozen object. All errors are reported together. Unsupported upstream settings only produce warnings.
 */
export { type ClusterMode, type HostPort, parseHostPort } from "./address.ts";
export { clusterMode, type KnotConfig } from "./config.ts";
export { type Machine } from "./defaults.ts";
export { type FileOwnership, type ReadFile } from "./file_ownership.ts";
export { addSettings, formatValue, type Settings, type SettingValue } from "./file_edit.ts";
export { lookupPaths, readConfigFile, SYSTEM_FILE } from "./file_source.ts";
export { definitionOf, type Key, KEY_NAMES, type KeyDefinition } from "./keys.ts";
export { CLUSTER_KEY_LENGTH } from "./keys.ts";
export { type ConfigSources, loadConfig, type LoadResult } from "./load.ts";
export { UPSTREAM_FLAGS } from "./upstream.ts";
export { OVERRIDABLE_SETTINGS, sharedSettings } from "./shared_settings.ts";
export { scaffold } from "./scaffold.ts";
export { type Environment, type Flags, readEnvironment, readFlags } from "./text_sources.ts";
export type { BackupConfig } from "./backup_keys.ts";
export type { AcmeConfig } from "./acme_keys.ts";
export type { OidcConfig } from "./oidc_keys.ts";
export type { SnapshotConfig } from "./snapshot_keys.ts";
