/** Removes fields from a space's record in a transfer, so that the new owner inherits nothing personal. */
import type { Node, Value } from "../../cluster/node/mod.ts";
import { splitRepositoryUrl } from "../resources/mod.ts";
import { setupInputs } from "./setup.ts";
import { NEVER_RUN } from "./setup_state.ts";
import type { Space } from "./space.ts";

/** Far more transfers than happen between two starts. */
const FORMER_OWNERS_MAX = 10;

/** Matches the names of custom fields that hold credentials, such as `GITHUB_TOKEN` and `apiKey`. */
const CREDENTIAL_NAME =
  /token|secret|passw|passphrase|credential|(?:key|auth)(?![a-z])|(?:^|_)(?:pass|pwd?|pat)(?:_|$)/i;
/** Matches a URL with a user part, a private key, and the tokens of common services. */
const CREDENTIAL_VALUE = /:\/\/[^/\s]+@|PRIVATE KEY-----|^(?:gh[a-z]_|github_pat_|glpat-|knot_|npm_|sk-|xox.-)\S{16}/;

/**
 * Returns the fields that a transfer writes besides the owner and the name.
 *
 * @param volumes the template's volume definition
 */
export function handoverFields(
  node: Pick<Node, "get">,
  space: Space,
  { recipientId, volumes }: { readonly recipientId: string; readonly volumes: string },
): Record<string, Value> {
  const { setup, snapshot_state } = space;
  const owner = { user_id: space.user_id, dotfiles_repo: splitRepositoryUrl(setupInputs(node, space).dotfiles).url };
  return {
    port_visibility: {},
    port_settings: {},
    repo: splitRepositoryUrl(space.clone_url).url,
    custom_fields: withoutPersonalValues(node, space, volumes),
    // The host removes the dotfiles of these users.
    former_owners: [...space.former_owners, owner].filter(({ user_id }) => user_id !== recipientId)
      .slice(-FORMER_OWNERS_MAX),
    // An error can quote the output of the owner's scripts. See also `awaitsHandover()`.
    setup: { ...NEVER_RUN, request: setup.request, directory: setup.directory, completed: setup.completed },
    // The new owner's history is empty, so a snapshot is due after the handover.
    ...snapshot_state && { snapshot_state: { ...snapshot_state, at_ms: 0, saved_stop_ms: 0, error: "", failures: 0 } },
  };
}

/** Checks whether a space has been transferred, and its host has yet to remove the former owner's files. */
export function awaitsHandover({ former_owners, setup }: Pick<Space, "former_owners" | "setup">): boolean {
  return former_owners.length > 0 && setup.start === "";
}

/**
 * Empties the values that are credentials or that identify the owner. The others configure the space, which may not
 * start without them. A value that names a volume always stays, or the space would lose its files.
 */
function withoutPersonalValues(node: Pick<Node, "get">, space: Space, volumes: string): Space["custom_fields"] {
  const { email, git_email, git_name, github_username } = node.get("user", space.user_id)?.fields ?? {};
  const identities = [email, git_email, git_name, github_username], volumeWords = new Set(volumes.split(/\W+/));
  return space.custom_fields.map(({ name, value }) => {
    const isPersonal = CREDENTIAL_NAME.test(name) || CREDENTIAL_VALUE.test(value) || identities.includes(value);
    const namesVolume = volumeWords.has("custom") && volumeWords.has(name);
    return { name, value: isPersonal && !namesVolume ? "" : value };
  });
}
