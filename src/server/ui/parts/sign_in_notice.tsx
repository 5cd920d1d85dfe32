import type { FC } from "hono/jsx";
import type { Principal } from "../../../model/accounts/mod.ts";
import { asSentence } from "../form_errors.ts";
import type { Site } from "../site.ts";
import { Moment } from "./moment.tsx";

/**
 * Warns that the user's single sign-on expires soon. The user pages also name the servers that do not enforce that.
 * `path` is that of the current menu item.
 */
export const SignInNotice: FC<{ site: Site; principal: Principal; path?: string }> = ({ site, principal, path }) => {
  const { signInAge } = site.accounts;
  const dueAtMs = signInAge.dueAtMs(principal.userId);
  const outdated = path === "/users" ? signInAge.outdatedMembers() : undefined;
  return (
    <>
      {dueAtMs !== undefined && (
        <div class="notice warn" role="status">
          <p>
            Your single sign-on expires <Moment atMs={dueAtMs} nowMs={site.node.agreedWallMs()} />.{" "}
            <a href={`/auth/oidc/login?next=${encodeURIComponent(path ?? "/")}`}>Sign in again</a>{" "}
            to keep using your sign-in sessions, API tokens and SSH keys.
          </p>
        </div>
      )}
      {outdated !== undefined && <p class="notice bad" role="alert">{asSentence(outdated)}</p>}
    </>
  );
};
