/**
 * Pure rules that decide which runtime volume a template's volume refers to.
 *
 * Templates build volume names from values that can change, such as `${{ .user.username }}-home`. If knot used only the
 * rendered name, renaming the user would give the space an empty volume, and a new user with the old name would get the
 * files. A **binding** identifies the volume independently of those values. It has the form `OWNER:USER_ID:KEY`, where
 * the owner says whose volume it is (such as `space` or `user`), and the key is the name with its placeholders
 * unfilled. A binding is mapped to a runtime name once, and only a move or restore changes that mapping.
 */
import { posix } from "node:path";
import { TOOLS_VOLUME } from "../drivers/mod.ts";
import { shortHash } from "../../model/spaces/mod.ts";
import type { JobVolume } from "../../model/templates/mod.ts";

const UUID = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/;
const SUFFIX_LENGTH = 8;
/** Captures the move's sequence number and the binding's hash; see {@link movedVolumeName}. */
const MOVED_NAME = /-m(\d+)-([\da-f]{8})[\da-f]{8}$/;

/** The volumes of one space in one runtime. */
export interface VolumeHolder {
  readonly space_id: string;
  readonly space: { readonly user_id: string };
  /** Runtime names by rendered name. */
  readonly volumes: Readonly<Record<string, string>>;
  /** Runtime names by binding. */
  readonly bindings: Readonly<Record<string, string>>;
  /** Runtime names that the current instance does not mount. */
  readonly dropped: readonly string[];
}

/** Returns a volume's binding. A volume that the image declares belongs to the space, and its key is its mount point. */
export function bindingOf({ owner, key }: { owner: JobVolume["owner"] | "image"; key: string }, userId = ""): string {
  return `${owner}:${owner === "user" ? userId : ""}:${key}`;
}

/** Splits a binding into its parts. */
export function parseBinding(binding: string): { owner: string; userId: string; key: string } {
  const [owner, userId, ...key] = binding.split(":");
  return { owner, userId, key: key.join(":") };
}

/** Returns a fresh name for a move's copy of a volume. A host that has lost its ledger finds the binding by this name. */
export function movedVolumeName(
  binding: string,
  { spaceId, moveId, sequence }: { spaceId: string; moveId: string; sequence: number },
): string {
  return `${spaceId}-m${sequence}-${suffixOf(binding)}${suffixOf(moveId)}`;
}

interface VolumeContext {
  readonly own: VolumeHolder;
  readonly others: readonly VolumeHolder[];
  /** The template contains the name literally, so no user could have chosen it to reach another user's volume. */
  readonly isLiteral: boolean;
  /** The runtime has an unrelated volume of the rendered name. */
  readonly isForeign?: boolean;
  /** Where the job mounts the volume. */
  readonly target?: string;
}

/**
 * Returns the runtime name of a volume: the recorded one, else the rendered name. If that name belongs to another owner,
 * for example a renamed user, the volume gets a suffix instead of that owner's files.
 *
 * A space's new volume that covers a `VOLUME` of the image takes over that volume, so that its files stay in place.
 */
export function resolveVolume(
  volume: JobVolume,
  { own, others, isLiteral, isForeign, target }: VolumeContext,
): string {
  const userId = own.space.user_id;
  const binding = bindingOf(volume, userId);
  const holders = [own, ...others];
  const recorded = (volume.owner === "space" ? [own] : holders).find(({ bindings }) => binding in bindings);
  if (recorded !== undefined) return recorded.bindings[binding];

  const isKnown = Object.hasOwn(own.volumes, volume.name);
  const covered = target && own.bindings[bindingOf({ owner: "image", key: posix.resolve(target) })];
  if (covered && !isKnown && volume.owner === "space") return covered;

  const name = isKnown ? own.volumes[volume.name] : volume.name;
  const canShare = (holder: VolumeHolder) => {
    const owners = Object.keys(holder.bindings).filter((other) => holder.bindings[other] === name).map(parseBinding);
    if (holder === own) return owners.every((other) => other.owner !== "user" || other.userId === userId);
    if (volume.owner === "space") return false;
    if (owners.length === 0) return isLiteral || holder.space.user_id === userId;
    return owners.every((other) => other.owner === volume.owner && (other.owner !== "user" || other.userId === userId));
  };
  const isReserved = name === TOOLS_VOLUME || (isForeign && !isKnown);
  if (!isReserved && holders.filter((holder) => holds(holder, name)).every(canShare)) return name;
  return `${volume.name}-${suffixOf([binding, volume.owner === "space" && own.space_id])}`;
}

/**
 * Returns the bindings for volumes that a space knows by name only, such as those of an earlier release. Each of the
 * template's volumes is matched with the first of these that gives exactly one candidate:
 *
 * 1. The volume that the latest move created for it.
 * 2. The volume with its rendered name.
 * 3. A mounted volume whose name fits its key, such as `bob-home` for `{user.username}-home`. This finds the volume of
 *    a user or space that has been renamed.
 *
 * @param isSameSpec the template is unchanged since the volumes were mounted
 */
export function identifyVolumes(
  volumes: readonly JobVolume[],
  { own, others, isSameSpec }: { own: VolumeHolder; others: readonly VolumeHolder[]; isSameSpec: boolean },
): Record<string, string> {
  const userId = own.space.user_id;
  const bindings = { ...own.bindings };
  const bindWhere = (matches: (volume: JobVolume, rendered: string, name: string) => boolean) => {
    for (const volume of volumes.filter((volume) => !(bindingOf(volume, userId) in bindings))) {
      const candidates = Object.entries(own.volumes)
        .filter(([rendered, name]) => !Object.values(bindings).includes(name) && matches(volume, rendered, name));
      if (candidates.length === 1) bindings[bindingOf(volume, userId)] = candidates[0][1];
    }
  };
  const isPrivate = (name: string) => !others.some((other) => other.space.user_id !== userId && holds(other, name));
  bindWhere((volume, _, name) => name === latestMovedCopy(own, bindingOf(volume, userId)));
  bindWhere((volume, rendered, name) => rendered === volume.name && !own.dropped.includes(name));
  // Each binding removes a candidate, which can make another match unique.
  for (const _ of volumes) {
    bindWhere(({ key }, rendered, name) =>
      !own.dropped.includes(name) && fitsKey(rendered, key) && (isSameSpec || isPrivate(name))
    );
  }
  return bindings;
}

/** Checks whether a space has, or once had, a volume. */
export function holds({ volumes }: Pick<VolumeHolder, "volumes">, name: string): boolean {
  return Object.values(volumes).includes(name);
}

/** Finds the volume that the latest move to this host created for a binding. */
export function latestMovedCopy(
  { volumes, dropped }: Pick<VolumeHolder, "volumes" | "dropped">,
  binding: string,
): string | undefined {
  const sequenceOf = (name: string) => Number(MOVED_NAME.exec(name)?.[1]);
  return Object.values(volumes)
    .filter((name) => MOVED_NAME.exec(name)?.[2] === suffixOf(binding) && !dropped.includes(name))
    .sort((a, b) => sequenceOf(b) - sequenceOf(a)).at(0);
}

/** Returns the sequence number of the move of a space that created a volume, or 0 for any other volume. */
export function moveSequenceOf(spaceId: string, name: string): number {
  return name.startsWith(spaceId) ? Number(MOVED_NAME.exec(name)?.[1] ?? 0) : 0;
}

function suffixOf(value: unknown): string {
  return shortHash(value).slice(0, SUFFIX_LENGTH);
}

function fitsKey(name: string, key: string): boolean {
  if (UUID.test(name) !== (/\.id\}/.test(key) || UUID.test(key.replace(/\{.*?\}/g, "")))) return false;
  const pattern = key.split(/\{.*?\}/).map((literal) => literal.replace(/\W/g, "\\$&")).join(".+");
  return new RegExp(`^${pattern}(-[\\da-f]{${SUFFIX_LENGTH}})?$`).test(name);
}
