import { Buffer } from "node:buffer";
import type { Context } from "hono";
import type { Child, FC } from "hono/jsx";
import { systemEntropy } from "../../../base/mod.ts";
import { outdatedMembers } from "../../../cluster/node/mod.ts";
import {
  authorize,
  currentReasonOf,
  isFrozenByMove,
  SHELLS,
  type Space,
  type SpaceStatus,
  STATUSES,
  statusOf,
} from "../../../model/spaces/mod.ts";
import { takeFlash } from "../flash.ts";
import { Icon } from "../parts/icon.tsx";
import { barePage } from "../parts/layout.tsx";
import { toneOf } from "../parts/space_state.tsx";
import { State } from "../parts/state.tsx";
import { asSentence } from "../form_errors.ts";
import { allowOwnStyles } from "../security_headers.ts";
import type { SignedIn, Site } from "../site.ts";
import { webAddress } from "../space_view.ts";
import { forbiddenPage } from "./forbidden.tsx";
import { notFoundPage } from "./not_found.tsx";

/** A space stops within seconds; then the page offers to start it. */
const REFRESH_S = "1";

/** Keys that a phone lacks: label and accessible name. */
const KEYS = [
  ["Esc", "Escape"],
  ["Tab", "Tab"],
  ["Ctrl", "Control"],
  ["↑", "Up"],
  ["↓", "Down"],
  ["←", "Left"],
  ["→", "Right"],
] as const;

/** Renders the full-window terminal that `static/terminal.js` drives, or the reason why it is unavailable. */
export async function terminalPage(c: Context<SignedIn>, site: Site): Promise<Response> {
  const { principal } = c.var;
  const space = site.spaces.service.get(principal, c.req.param("id") ?? "");
  if (space === undefined) {
    return await notFoundPage(c, site, "You have no space of this name. It may have been renamed or deleted.");
  }
  const access = authorize(site.node, principal, space, "terminal");
  if ("reason" in access) return await forbiddenPage(c, site, asSentence(access.reason));
  const status = statusOf(space);
  if (status !== "running" && status !== "starting") return await offPage(c, site, { space, status });
  // A host that runs knot 0.2 accepts no forwarded connections.
  const host = outdatedMembers(site.node.status(), "links").find(({ id, self }) => id === space.node_id && !self)
    ?.metadata;
  if (host === undefined) return await openPage(c, site, { space, status });
  const address = webAddress(host.apiEndpoint);
  return await noTerminal(c, site, space, {
    status,
    content: (
      <>
        <p>{`This space runs on ${host.hostname}, and its terminal can be opened there.`}</p>
        {address === ""
          ? null
          : <a class="button primary" href={`${address}/spaces/${space.space_id}/terminal`}>Open it there</a>}
      </>
    ),
  });
}

function offPage(c: Context, site: Site, { space, status }: { space: Space; status: SpaceStatus }) {
  const isBusy = status === "stopping" || isFrozenByMove(space);
  if (isBusy) c.header("Refresh", REFRESH_S);
  const flash = takeFlash(c);
  const reason = currentReasonOf(site.node, space);
  return noTerminal(c, site, space, {
    status,
    content: (
      <>
        {flash === undefined ? null : <p class="notice bad" role="alert">{flash.text}</p>}
        <p>{reason === "" ? "Start the space to open a terminal." : asSentence(reason)}</p>
        {isBusy ? null : (
          <form method="post" action={`/spaces/${space.space_id}/start`}>
            <button class="button primary" type="submit" autofocus>Start</button>
          </form>
        )}
      </>
    ),
  });
}

/** 409 tells the script of an open terminal to reload the page. */
function noTerminal(
  c: Context,
  site: Site,
  space: Space,
  { status, content }: { status: SpaceStatus; content: Child },
) {
  const head = { title: `Terminal of ${space.name}`, status: 409, styles: ["terminal.css"] } as const;
  const main = (
    <main class="screen full" id="main">
      <Head space={space}>
        <State kind={toneOf(STATUSES[status])} label={STATUSES[status].label} />
      </Head>
      <div class="body stack tight">{content}</div>
    </main>
  );
  return barePage(c, site, head, main);
}

function openPage(c: Context, site: Site, { space, status }: { space: Space; status: "running" | "starting" }) {
  const nonce = Buffer.from(systemEntropy(16)).toString("hex");
  allowOwnStyles(c, nonce);
  const head = {
    title: `Terminal of ${space.name}`,
    styles: ["vendor/xterm.css", "terminal.css"],
    scripts: ["terminal.js"],
  };
  const content = (
    <main class="screen full" id="main" nonce={nonce} data-terminal={`/proxy/spaces/${space.space_id}/terminal`}>
      <Head space={space}>
        <span id="state" role="status">
          <State kind={toneOf(STATUSES[status])} label={STATUSES[status].label} />
        </span>
        <span class="quiet wide">
          <span id="distance"></span>
          {space.zone}
        </span>
        <div class="row end">
          <select id="shell" class="wide" aria-label="Shell">
            {SHELLS.map((name) => <option>{name}</option>)}
          </select>
          <button class="button plain" type="button" id="find" title="Search (Ctrl Shift F)">
            <Icon name="search" />
            <span class="visually-hidden">Search</span>
          </button>
          <button class="button plain" type="button" id="enlarge" title="Full screen">
            <Icon name="maximize" />
            <span class="visually-hidden">Full screen</span>
          </button>
        </div>
      </Head>
      <div class="around">
        <button class="button skip" type="button" id="aloud" aria-pressed="false">
          Screen reader mode
        </button>
        <form class="row find" id="search" role="search" hidden>
          <input type="search" aria-label="Search in the terminal" autocomplete="off" />
          <button class="button" type="submit">Next</button>
          <button class="button" type="button" id="previous">Previous</button>
        </form>
        <div id="terminal"></div>
        <noscript>
          <p class="body">
            {`The browser terminal requires JavaScript. Use the CLI instead: knot spaces shell ${space.name}`}
          </p>
        </noscript>
      </div>
      <div class="card-head touch" role="toolbar" aria-label="Special keys">
        {KEYS.map(([label, name]) => (
          <button class="button" type="button" aria-label={name} data-key={name}>{label}</button>
        ))}
      </div>
    </main>
  );
  return barePage(c, site, head, content);
}

const Head: FC<{ space: Space; children?: Child }> = ({ space: { name, space_id }, children }) => (
  <>
    <h1 class="visually-hidden">{`Terminal of ${name}`}</h1>
    <header class="card-head">
      <a class="button plain" href={`/spaces/${space_id}`} title="Back">
        <Icon name="arrow-left" />
        <span class="visually-hidden">{`Back to ${name}`}</span>
      </a>
      <strong>{name}</strong>
      {children}
    </header>
  </>
);
