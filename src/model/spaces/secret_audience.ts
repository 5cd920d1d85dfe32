import type { PersonalSecrets, PersonalSecretSummary } from "../resources/mod.ts";
import { readShares } from "./shares.ts";

/** Keeps a warning short enough for a response header or a cookie. */
const NAMES_SHOWN_MAX = 3;

/** Warns a user who has just stored a secret that guests can read it, or that no space receives it. */
export function secretAudienceWarnings(
  secrets: PersonalSecrets,
  userId: string,
  secret: PersonalSecretSummary,
): string[] {
  if (!secret.all_spaces && secret.templates.length + secret.spaces.length === 0) {
    return [
      `No space receives the secret ${secret.name}, because its spaces and templates were deleted or transferred`,
    ];
  }
  const shared = secrets.receivers(userId, secret.name).filter((space) => readShares(space).length > 0)
    .map(({ fields }) => String(fields.name)).sort();
  if (shared.length === 0) return [];
  const more = shared.length > NAMES_SHOWN_MAX ? ` and ${shared.length - NAMES_SHOWN_MAX} more` : "";
  return [
    `Guests can read the secret ${secret.name} in your shared spaces: ${
      shared.slice(0, NAMES_SHOWN_MAX).join(", ")
    }${more}`,
  ];
}
