import type { Context } from "hono";
import type { Child } from "hono/jsx";
import type { IconName } from "../parts/icon.tsx";
import { page, type PageHead, PageTitle } from "../parts/layout.tsx";
import type { SignedIn, Site } from "../site.ts";

/** A page of My account. The search matches its label and its `keywords`. */
interface AccountSection {
  readonly path: string;
  readonly label: string;
  readonly icon: IconName;
  readonly keywords: string;
}

/** The sections of My account, in the order of their navigation. */
export const ACCOUNT_SECTIONS = [
  {
    path: "/account",
    label: "Profile",
    icon: "user",
    keywords: "settings preferences email shell time zone timezone dotfiles git name github",
  },
  {
    path: "/account/security",
    label: "Password and sign-in",
    icon: "shield",
    keywords: "change password security two-factor 2fa mfa totp authenticator recovery codes single sign-on sso",
  },
  { path: "/account/ssh-keys", label: "SSH keys", icon: "square-terminal", keywords: "add public key" },
  { path: "/account/tokens", label: "API tokens", icon: "braces", keywords: "new token create token scopes" },
  { path: "/account/sessions", label: "Sessions", icon: "log-out", keywords: "browsers devices sign out revoke" },
  { path: "/account/git-key", label: "Git key", icon: "waypoints", keywords: "private repository deploy key" },
  {
    path: "/account/git-credentials",
    label: "Git credentials",
    icon: "scroll-text",
    keywords: "private repository https access token",
  },
  {
    path: "/account/secrets",
    label: "Secrets",
    icon: "shield",
    keywords: "personal api key environment variable file",
  },
  { path: "/account/service-password", label: "Service password", icon: "box", keywords: "database" },
] as const satisfies readonly AccountSection[];

/** Renders the section at `path` beside the navigation of My account. */
export function accountSectionPage(
  c: Context<SignedIn>,
  site: Site,
  { path, ...head }: Pick<PageHead, "status" | "scripts"> & { path: typeof ACCOUNT_SECTIONS[number]["path"] },
  content: Child,
): Response | Promise<Response> {
  const { label } = ACCOUNT_SECTIONS.find((section) => section.path === path)!;
  const body = (
    <>
      <PageTitle title="My account" lead={`Signed in as ${c.var.principal.username}.`} />
      <div class="sections">
        <nav class="menu-list" aria-label="My account">
          {ACCOUNT_SECTIONS.map((section) => (
            <a href={section.path} aria-current={section.path === path ? "page" : undefined}>{section.label}</a>
          ))}
        </nav>
        <div class="stack narrow">{content}</div>
      </div>
    </>
  );
  return page(c, site, { ...head, title: `${label} · My account`, active: "/account", styles: ["account.css"] }, body);
}
