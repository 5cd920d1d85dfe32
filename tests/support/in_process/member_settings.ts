import { ANNOUNCED_CAPABILITIES, type MemberSettings, type MemberStatus } from "../../../src/cluster/node/mod.ts";
import { memberStatus } from "./ui_fixture.ts";

/** Returns a current member, with the hostname `knot-NAME`, that announces these settings. */
export function memberWithSettings(
  name: string,
  settings: Partial<MemberSettings> = {},
  more: Partial<MemberStatus> = {},
): MemberStatus {
  const member = memberStatus(name, more);
  const defaults = { totp: false, ssoOnly: false, keys: ["k"], unreadable: 0, hasWrongKey: false, isResealed: false };
  const current = { protocolMax: 5, capabilities: ANNOUNCED_CAPABILITIES, settings: { ...defaults, ...settings } };
  return { ...member, metadata: { ...member.metadata!, ...current } };
}
