import type { FC } from "hono/jsx";
import { safeOrigin } from "../../../base/mod.ts";
import { isGone } from "../../../cluster/node/mod.ts";
import type { Site } from "../site.ts";

/** Keeps the notice short in a large cluster. */
const MAX_LINKS = 5;

/** Links to the nearest other servers, which `other_servers.js` shows while this one does not respond. */
export const OtherServers: FC<{ site: Site }> = ({ site }) => {
  const links = new Map<string, string>();
  const members = site.node.status().members.filter((member) => !member.self && !isGone(member));
  for (const { metadata, label } of members.toSorted((a, b) => (a.roundTripMs ?? 0) - (b.roundTripMs ?? 0))) {
    const origin = safeOrigin(metadata?.apiEndpoint ?? "", { from: site.url });
    if (origin !== undefined && origin !== new URL(site.url).origin) links.set(origin, label);
  }
  if (links.size === 0) return null;
  return (
    <aside class="notice bad floating" id="other-servers" aria-label="Other servers" popover="manual">
      <p role="alert">This server is not responding. Open this page on another one, where you may have to sign in:</p>
      <div class="row">
        {[...links].slice(0, MAX_LINKS).map(([origin, label]) => (
          <a class="button" href={origin}>{`${new URL(origin).host} (${label})`}</a>
        ))}
      </div>
      <script type="module" src={site.assets.url("other_servers.js")}></script>
    </aside>
  );
};
