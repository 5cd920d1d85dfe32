/**
 * The protocol state machine of one server, combining membership and replication. Events go in and effects come out.
 * Pure.
 */
export { Core, type CoreOptions } from "./core.ts";
export { type Effect, type Event, type Message, MESSAGES } from "./effect.ts";
export type * from "./member_status.ts";
export type {
  BootId,
  Channel,
  Destination,
  MemberServices,
  MemberSettings,
  MembershipConfig,
  MemberState,
  MemberUpdate,
  MutableMetadata,
  NodeId,
  NodeMetadata,
  Path,
  PeerView,
  Status,
} from "../membership/mod.ts";
export {
  ANNOUNCED_CAPABILITIES,
  type Capability,
  defaultMembershipConfig,
  dialAddress,
  firstReleaseWith,
  hasCapability,
  shareUdp,
} from "../membership/mod.ts";
export type {
  JoinCheck,
  MessageProgress,
  RecordChange,
  StoredRow,
  WriteOptions,
  WriteOutcome,
} from "../replication/mod.ts";
export { RecordTable } from "../replication/mod.ts";
export { STREAM_CHECK_MS } from "./problems.ts";
export { DISK_UNWRITABLE, type Finding, PROBLEM_KINDS, type ProblemCode, type ProblemKind } from "./problem_kinds.ts";
