/** Compares the settings that members announce. No value is elected as the right one, because any server may be wrong. */

import { isLoopback } from "../../base/mod.ts";
import { type Finding, hasCapability, type MemberSettings, type MemberStatus, type ProblemCode } from "../core/mod.ts";
import { isGone, serverName } from "./member_path.ts";

/** The problems that the checks of this file find. */
export const SETTINGS_PROBLEMS: readonly ProblemCode[] = [
  "wrong_encrypt_key",
  "unreadable_secrets",
  "settings_differ",
  "duplicate_url",
  "loopback_url",
];

/** Further servers are only counted, so that a message stays short in a large cluster. */
const NAMES_LISTED_MAX = 3;

type Members = { readonly members: readonly MemberStatus[] };
type MemberCheck = (member: MemberStatus) => Finding[];

/** Reads one setting for comparison. Returns undefined if the member's value cannot be compared with `own`. */
type SettingReader = (settings: MemberSettings, own: MemberSettings | undefined) => string | boolean | undefined;

/** A member with the wrong key has a problem of its own, and must not make the others look different. */
const COMPARED: Readonly<Record<string, SettingReader>> = {
  "server.totp.enabled": ({ totp }) => totp,
  "server.oidc.sso_only": ({ ssoOnly }) => ssoOnly,
  "server.oidc policy": ({ oidc }, own) => oidc?.secretId === own?.oidc?.secretId ? oidc?.digest : undefined,
  "server.encrypt": ({ keys, hasWrongKey }) => hasWrongKey ? undefined : keys[0],
  "server.encrypt_previous": ({ keys, hasWrongKey }) =>
    hasWrongKey || keys.length === 0 ? undefined : keys.slice(1).toSorted().join(),
};

/** Returns a member's last known settings, or undefined if it runs knot 0.4 or has not announced any. */
export function settingsOf({ metadata }: Pick<MemberStatus, "metadata">): MemberSettings | undefined {
  return hasCapability(metadata, "compared_settings") ? metadata?.settings : undefined;
}

/** Summarizes how a member's settings compare with those of the others. */
export function settingsSummary(
  member: Pick<MemberStatus, "id" | "metadata">,
  problems: ReadonlyArray<{ readonly nodeId: string; readonly code: ProblemCode }>,
): "same" | "different" | "unknown" {
  if (settingsOf(member) === undefined) return "unknown";
  const codes = problems.filter(({ nodeId }) => nodeId === member.id).map(({ code }) => code);
  return codes.includes("settings_differ") || codes.includes("wrong_encrypt_key") ? "different" : "same";
}

/** Finds members that cannot decrypt stored secrets. */
export function checkSecrets(): MemberCheck {
  return (member) => {
    const { unreadable = 0, hasWrongKey } = settingsOf(member) ?? {};
    if (unreadable === 0) return [];
    const detail = `its server.encrypt cannot decrypt ${unreadable} stored ${unreadable === 1 ? "secret" : "secrets"}`;
    return [{ code: hasWrongKey ? "wrong_encrypt_key" : "unreadable_secrets", detail }];
  };
}

/**
 * Finds settings that differ, also on members that are down. Reports the members that deviate from the most common
 * value, or all of them if there is no such value.
 */
export function checkSettings({ members }: Members): MemberCheck {
  const known = members.filter((member) => settingsOf(member) !== undefined);
  const own = known.find(({ self }) => self)?.metadata?.settings;
  const findings = new Map<string, Finding[]>();
  for (const [name, read] of Object.entries(COMPARED)) {
    const byValue = Map.groupBy(known, (member) => read(settingsOf(member)!, own));
    byValue.delete(undefined);
    for (const [value, group] of byValue) {
      const others = [...byValue.values()].filter((other) => other !== group);
      if (others.every(({ length }) => length < group.length)) continue;
      const detail = typeof value === "boolean"
        ? `its ${name} is ${value}, but ${!value} on ${listNames(others.flat())}`
        : `its ${name} differs from that of ${listNames(others.flat())}`;
      for (const { id } of group) findings.set(id, [...findings.get(id) ?? [], { code: "settings_differ", detail }]);
    }
  }
  return ({ id }) => findings.get(id) ?? [];
}

/** Finds live members whose `server.url` does not lead users and the CLI to that member. */
export function checkUrls({ members }: Members): MemberCheck {
  const urlOf = (member: MemberStatus) => isGone(member) ? "" : member.metadata?.apiEndpoint ?? "";
  const byUrl = Map.groupBy(members, urlOf);
  const isRemote = members.length > 1 &&
    members.some(({ metadata }) => metadata !== undefined && !hasLoopbackHost(metadata.address));
  return (member) => {
    const url = urlOf(member), others = byUrl.get(url)!.filter(({ id }) => id !== member.id);
    if (url === "") return [];
    if (isRemote && hasLoopbackHost(url)) return [{ code: "loopback_url", detail: `its server.url is ${url}` }];
    if (others.length === 0) return [];
    return [{ code: "duplicate_url", detail: `its server.url, ${url}, is also that of ${listNames(others)}` }];
  };
}

/** @param address a URL or `host:port` */
function hasLoopbackHost(address: string): boolean {
  return isLoopback(URL.parse(address.includes("://") ? address : `http://${address}`)?.hostname ?? "");
}

function listNames(members: readonly MemberStatus[]): string {
  const names = members.slice(0, NAMES_LISTED_MAX).map(serverName).join(", ");
  return members.length > NAMES_LISTED_MAX ? `${names} and ${members.length - NAMES_LISTED_MAX} more` : names;
}
