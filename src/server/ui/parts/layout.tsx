import type { Context } from "hono";
import type { Child, FC } from "hono/jsx";
import { type Principal } from "../../../model/accounts/mod.ts";
import { type Flash, takeFlash } from "../flash.ts";
import { menuSections } from "../menu.ts";
import type { SignedIn, Site } from "../site.ts";
import { Icon } from "./icon.tsx";
import { OtherServers } from "./other_servers.tsx";
import { SignInNotice } from "./sign_in_notice.tsx";

/** Page layout options. */
export interface PageHead {
  /** The document title. Pages render their own `h1`. */
  readonly title: string;
  /** Path of the menu item to mark as current. */
  readonly active?: string;
  /** HTTP status. Defaults to 200. */
  readonly status?: 200 | 401 | 403 | 404 | 409 | 413 | 422 | 429 | 500 | 503 | 507;
  /** Names of style sheets in `static/`, besides the one for all pages. */
  readonly styles?: readonly string[];
  /** Names of scripts in `static/` that the page uses. */
  readonly scripts?: readonly string[];
}

/** Renders a page with the signed-in layout. */
export function page(
  c: Context<SignedIn>,
  site: Site,
  head: PageHead,
  content: Child,
): Response | Promise<Response> {
  const { principal } = c.var;
  const flash = takeFlash(c);
  return documentResponse(
    c,
    head,
    <Document site={site} head={{ ...head, scripts: ["search.js", "double_click.js", ...head.scripts ?? []] }}>
      <a class="skip" href="#main">Skip to content</a>
      <div class="shell">
        <header class="top">
          <Brand site={site} />
          <a class="button plain end" href="/search">
            <Icon name="search" />
            <span class="visually-hidden">Search</span>
          </a>
          <button class="button plain" type="button" popovertarget="side">
            <Icon name="menu" />
            <span class="visually-hidden">Menu</span>
          </button>
        </header>
        <header class="side" id="side" popover="auto">
          <Brand site={site} />
          <a class="button" href="/search">
            <Icon name="search" />
            <span class="grow">Search</span>
            <kbd>Ctrl K</kbd>
          </a>
          <nav aria-label="Main">
            <Menu site={site} principal={principal} active={head.active} />
          </nav>
          <Who site={site} principal={principal} active={head.active} />
        </header>
        <main id="main" tabindex={-1}>
          {site.node.status().store.kind === "refusing" ? <DiskNotice /> : null}
          <SignInNotice site={site} principal={principal} path={head.active} />
          {flash === undefined ? null : <FlashNotice flash={flash} />}
          {content}
        </main>
      </div>
      <OtherServers site={site} />
    </Document>,
  );
}

/** Renders a centered page for unauthenticated users. */
export function publicPage(c: Context, site: Site, head: PageHead, content: Child): Response | Promise<Response> {
  const flash = takeFlash(c);
  return documentResponse(
    c,
    head,
    <Document site={site} head={head}>
      <div class="gate">
        <Strands />
        <main id="main" class="card">
          <Brand site={site} />
          {flash === undefined ? null : <FlashNotice flash={flash} />}
          {content}
        </main>
      </div>
    </Document>,
  );
}

/** Renders a full-window page without navigation. */
export function barePage(c: Context, site: Site, head: PageHead, content: Child): Response | Promise<Response> {
  return documentResponse(
    c,
    head,
    <Document site={site} head={head}>
      {content}
      <OtherServers site={site} />
    </Document>,
  );
}

function documentResponse(c: Context, head: PageHead, document: Child): Response | Promise<Response> {
  return c.html(`<!DOCTYPE html>${document}`, head.status ?? 200);
}

const Document: FC<{ site: Site; head: PageHead; children?: Child }> = ({ site, head, children }) => (
  <html lang="en" data-wall-ms={site.clock.wallMs()}>
    <head>
      <meta charset="utf-8" />
      <meta name="viewport" content="width=device-width, initial-scale=1" />
      <meta name="color-scheme" content="light dark" />
      <title>{`${head.title} · knot`}</title>
      <link rel="icon" href={site.assets.url("icon.svg")} type="image/svg+xml" />
      {["style.css", ...head.styles ?? []].map((name) => <link rel="stylesheet" href={site.assets.url(name)} />)}
      {(head.scripts ?? []).map((name) => <script type="module" src={site.assets.url(name)}></script>)}
    </head>
    <body>{children}</body>
  </html>
);

/** The read-only warning, shown on every page. */
const DiskNotice: FC = () => (
  <div class="notice bad" role="alert">
    <p>This server is read-only because its disk is not writable. Use another server or contact your administrator.</p>
  </div>
);

const FlashNotice: FC<{ flash: Flash }> = ({ flash: { text, detail, problem } }) => (
  <div class={problem ? "notice bad" : "notice good"} role={problem ? "alert" : "status"}>
    <p>{text}</p>
    {detail === undefined ? null : <p class="small quiet">{detail}</p>}
  </div>
);

const Brand: FC<{ site: Site }> = ({ site }) => (
  <a class="brand" href="/">
    <img src={site.assets.url("icon.svg")} alt="" width="26" height="26" />
    knot
    <span class="tag end">
      <span class="visually-hidden">, zone</span> {site.zone}
    </span>
  </a>
);

/** A decorative background based on the logo. */
const Strands: FC = () => (
  <svg
    class="art"
    width="100%"
    height="100%"
    viewBox="0 0 1440 900"
    preserveAspectRatio="xMidYMid slice"
    aria-hidden="true"
  >
    {[60, 100, 140].map((sway) => (
      <>
        <path d={strand(sway)} />
        <path d={strand(-sway)} />
      </>
    ))}
  </svg>
);

/** Returns a wave path with amplitude `sway`. */
function strand(sway: number): string {
  const swing = `s220 ${-2 * sway} 400 ${-2 * sway}s220 ${2 * sway} 400 ${2 * sway}`;
  return `M-60 ${450 - sway}c180 0 220 ${2 * sway} 400 ${2 * sway}${swing}${swing}`;
}

const Menu: FC<{ site: Site; principal: Principal; active?: string }> = ({ site, principal, active }) => (
  <>
    {menuSections(principal, { clustered: site.node.status().clustered }).map(({ title, items }) => (
      <div class="menu-list">
        {title === undefined ? null : <small>{title}</small>}
        {items.map((item) => (
          <a href={item.path} aria-current={item.path === active ? "page" : undefined}>
            <Icon name={item.icon} />
            {item.label}
            {item.path === "/cluster-info" && active !== item.path ? <Problems site={site} /> : null}
          </a>
        ))}
      </div>
    ))}
  </>
);

/** The menu badge with the number of cluster problems. */
const Problems: FC<{ site: Site }> = ({ site }) => {
  const { length } = site.node.status().problems;
  return length === 0 ? null : (
    <span class="tag warn end">
      {length}
      <span class="visually-hidden">{length === 1 ? " problem" : " problems"}</span>
    </span>
  );
};

const Who: FC<{ site: Site; principal: Principal; active?: string }> = ({ site, principal, active }) => (
  <form class="row" method="post" action="/logout">
    <Initials name={principal.username} />
    <div class="grow">
      <strong>
        <a href="/account" aria-current={active === "/account" ? "page" : undefined}>
          {principal.username}
          <span class="visually-hidden">, my account</span>
        </a>
      </strong>
      <small>{`Version ${site.version}`}</small>
    </div>
    <button class="button plain" type="submit" title="Sign out">
      <Icon name="log-out" />
      <span class="visually-hidden">Sign out</span>
    </button>
  </form>
);

/** The first two letters of a person's name. */
export const Initials: FC<{ name: string }> = ({ name }) => (
  <span class="person" aria-hidden="true">{[...name].slice(0, 2).join("").toUpperCase()}</span>
);

/** A page heading with actions on the right. */
export const PageTitle: FC<{
  title: string;
  /** Breadcrumb link to the parent page. */
  up?: { label: string; path: string };
  /** Summary text below the title. */
  lead?: Child;
  children?: Child;
}> = ({ title, up, lead, children }) => (
  <div class="page-head">
    <div class="grow">
      {up === undefined ? null : <a class="small" href={up.path}>{up.label}</a>}
      <h1>{title}</h1>
      {lead === undefined ? null : <p class="quiet">{lead}</p>}
    </div>
    {children}
  </div>
);
