/** The owner of a volume: the space being rendered, that space's user, or all users. */
export type VolumeOwner = "space" | "user" | "everybody";

/** A named volume of a rendered job. */
export interface JobVolume {
  /** The rendered name, which the job's mounts use as their source. Changes when a user or space is renamed. */
  readonly name: string;
  /** Identifies the volume among those of its owner, and survives renames: `{user.username}-home`. */
  readonly key: string;
  readonly owner: VolumeOwner;
  /** The requested capacity, for drivers that need one. */
  readonly sizeBytes?: number;
}

/** Returns the token that represents a template value in volume keys, or undefined if the value represents itself. */
export function identityToken(path: string, templateId: string): string | undefined {
  if (path === "template.name") return `{template.name:${templateId}}`;
  return path === "space.id" || path === "space.name" || path.startsWith("user.") ? `{${path}}` : undefined;
}

/** Derives the owner of a volume from the tokens in its key. */
export function volumeOwner(key: string): VolumeOwner {
  if (key.includes("{space.")) return "space";
  return key.includes("{user.") ? "user" : "everybody";
}

/** Returns a space's cache volume, whose contents can be rebuilt. Moves, exports and snapshots skip it. */
export function cacheVolume(spaceId: string): JobVolume {
  return { name: `${spaceId}.knot-cache`, key: "{space.id}.knot-cache", owner: "space" };
}

/** Recognizes a {@link cacheVolume} by its rendered or runtime name. */
export function isCacheVolume(name: string): boolean {
  return /^[\da-f-]{36}\.knot-cache$/.test(name);
}
