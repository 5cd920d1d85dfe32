/**
 * Local administration of users, passwords and cluster membership.
 *
 * The {@link Admin} interface is served over a Unix socket in the data directory, or used directly on the store when
 * the server is stopped. File permissions are the only access control.
 */
export { type Admin, AdminError, type Outcome, type PeerViews, type StoreCheck } from "./admin.ts";
export {
  type ClusterProblem,
  isGone,
  keyFingerprints,
  memberPath,
  type MemberStatus,
  problemJson,
  settingsSummary,
  shareUdp,
} from "../../cluster/node/mod.ts";
export { digestSettings, Inspection } from "./inspection.ts";
export { localAdmin } from "./local_admin.ts";
export { adminRoutes } from "./routes.ts";
export { countSecrets, readRecordRow, type SecretCount } from "./secret_counts.ts";
export { connectAdmin } from "./socket_client.ts";
export { SOCKET_FILE } from "./socket_path.ts";
export { serveAdminSocket } from "./socket_server.ts";
