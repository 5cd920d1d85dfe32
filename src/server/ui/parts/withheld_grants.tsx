import type { FC } from "hono/jsx";
import type { WithheldGrant } from "../../../cluster/records/mod.ts";
import { permissionName } from "../../../model/accounts/mod.ts";

/** Names a grant of each list for users. The default is for Git credentials, whose fields are named by host. */
function describe({ field, grant }: WithheldGrant): string {
  const names: Readonly<Record<string, string>> = {
    permissions: `the permission ${permissionName(Number(grant))}`,
    ssh_public_key: `the SSH key ${grant}`,
    scopes: `“${grant}” access`,
    max_port_visibility: `${grant} web ports`,
    port_visibility: `${grant.split(" ")[1]} access to port ${grant.split(" ")[0]}`,
    custom_fields: `the value of “${grant}”`,
    repo: "the token in the repository URL",
  };
  return names[field] ?? "a Git credential for all spaces";
}

/** A warning that an edit through an older server could not restore revoked access, if there was such an edit. */
export const WithheldNotice: FC<{ grants: readonly WithheldGrant[] | undefined }> = ({ grants = [] }) =>
  grants.length === 0 ? null : (
    <div class="notice warn" role="note">
      <p>
        <strong>Revoked access was not restored.</strong>{" "}
        An edit through a server with an older version of knot included{" "}
        {grants.map(describe).join(", ")}. If that was intended, grant it again. Otherwise, save without changes to
        dismiss this notice.
      </p>
    </div>
  );
