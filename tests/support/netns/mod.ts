/**
 * Real servers in network namespaces, connected by a router that can drop and count their traffic. Requires Linux and
 * root; see {@link namespacesUnavailableReason}.
 */
export { changesOfSides, type Healing, SIDES, timeHealing } from "./healing.ts";
export type { LinkRule, Traffic } from "./link_rule.ts";
export { type LabHost, NetworkLab } from "./lab.ts";
export { type MemberChange, memberChanges } from "./member_changes.ts";
export { NamespaceCluster, type ObservedMember } from "./cluster.ts";
export { inNamespace, launcher, launcherThrough, NamespaceServer } from "./server.ts";
export { throughout } from "./throughout.ts";
export { namespacesUnavailableReason } from "./support.ts";
export { delayHost, delayPath, type WanLink } from "./wan.ts";
