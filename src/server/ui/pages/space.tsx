import type { Context } from "hono";
import type { FC } from "hono/jsx";
import { withheldGrants } from "../../../cluster/records/mod.ts";
import { Permission } from "../../../model/accounts/mod.ts";
import { isDevContainerSpace, type OperationReport, servicesOf } from "../../../model/spaces/mod.ts";
import { Card } from "../parts/card.tsx";
import { Icon } from "../parts/icon.tsx";
import { page } from "../parts/layout.tsx";
import { isPartWanted, liveMs, LiveNews } from "../parts/live.tsx";
import { notableOperations, OperationNotices } from "../parts/operation_notice.tsx";
import { movePath } from "./move_space.tsx";
import { activityCard } from "../parts/space_activity.tsx";
import { IdleNotice } from "../parts/idle_notice.tsx";
import { ConnectCard } from "../parts/space_connect.tsx";
import { DetailsCard, UsageCard } from "../parts/space_details.tsx";
import { egressCard } from "../parts/space_egress.tsx";
import { logCard } from "../parts/space_log.tsx";
import { SchedulerNotice } from "../parts/scheduler_notice.tsx";
import { FullDiskNotice, QuotaWarning, SpaceNotice } from "../parts/space_notice.tsx";
import { portsCard } from "../parts/space_ports.tsx";
import { terminalsCard } from "../parts/space_terminals.tsx";
import { setupCard } from "../parts/space_setup.tsx";
import { Glyph, SpaceButtons } from "../parts/space_row.tsx";
import { distanceText, ImageProgress, signalOf, SpaceState } from "../parts/space_state.tsx";
import type { SignedIn, Site } from "../site.ts";
import type { SpaceProps, SpaceView } from "../space_view.ts";
import { SharingCard } from "./space_sharing.tsx";
import { RecoveryNotice, SnapshotsCard } from "../parts/space_snapshots.tsx";
import { VolumeLossNotice } from "../parts/volume_loss_notice.tsx";
import { ServicesCard } from "../parts/space_services.tsx";
import { WithheldNotice } from "../parts/withheld_grants.tsx";

/** Refresh interval of a running space's log, ports and usage. */
const RUNNING_REFRESH_MS = 2_000;

/** Renders the page of one space: first what matters in its current status, then everything else. */
export async function spacePage(c: Context<SignedIn>, site: Site, view: SpaceView): Promise<Response> {
  const { principal } = c.var;
  const { space } = view;
  const props = { site, principal, view };
  const [operations, terminals, setup, ports, egress, log, activity] = await Promise.all([
    notableOperations(site, space),
    terminalsCard(props),
    setupCard(props),
    portsCard(props),
    egressCard(props),
    logCard(props),
    isPartWanted(c) ? undefined : activityCard(props),
  ]);
  const cards = {
    connect: <ConnectCard {...props} />,
    terminals,
    setup,
    services: <ServicesCard view={view} />,
    egress,
    ports,
    log,
  };
  const leading = leadingCardOf(view);
  const content = (
    <>
      <Head {...props} operations={operations} />
      <div class="split">
        <div class="stack" id="cards" data-live="">
          {cards[leading]}
          {Object.entries(cards).map(([name, card]) => name !== leading && card)}
        </div>
        <div class="stack">
          <DetailsCard {...props} />
          <SnapshotsCard {...props} />
          <UsageCard {...props} />
          <SharingCard view={view} shares={site.spaces.sharing.list(space)} userId={principal.userId} />
          {space.note === "" ? null : (
            <Card id="note" title="Note">
              <div class="body">{space.note.split("\n").map((line) => <p>{line === "" ? "\u00a0" : line}</p>)}</div>
            </Card>
          )}
          {activity}
        </div>
      </div>
    </>
  );
  if (isPartWanted(c)) return await c.html(String(content));
  const scripts = ["live.js", "moments.js", "copy.js"];
  return await page(c, site, { title: space.name, active: "/spaces", scripts }, content);
}

/** Chooses the card that explains a space's status. If there is nothing to explain, the user came to connect. */
function leadingCardOf({ space, derived: { code } }: SpaceView): "setup" | "services" | "log" | "connect" {
  if (/^(setting_up|setup_|rebuild)/.test(code)) return "setup";
  if (code === "degraded" && servicesOf(space).some(({ reason }) => reason !== "")) return "services";
  if (code === "degraded" && isDevContainerSpace(space) && (!space.devcontainer || space.devcontainer.start_error)) {
    return "setup";
  }
  return (code === "failed" || code === "unhealthy") && space.state?.container_id ? "log" : "connect";
}

const Head: FC<SpaceProps & { operations: readonly OperationReport[] }> = ({ site, view, principal, operations }) => {
  const { space, server, template, owner, status } = view;
  const nowMs = site.clock.wallMs();
  const refreshMs = liveMs([view], status === "running" ? RUNNING_REFRESH_MS : undefined);
  return (
    <div class="stack tight" id="state" data-live={refreshMs} data-said={`${space.name}: ${view.derived.label}`}>
      <div class="page-head">
        <Glyph name={template?.name ?? "?"} id={space.template_id} />
        <div class="grow">
          <h1>{space.name}</h1>
          <div class="row">
            <SpaceState view={view} nowMs={nowMs} />
            <span class="quiet">
              <Icon name={signalOf(server)} />{" "}
              {[distanceText(server), `${server.zone}, on ${server.name}`, template?.name ?? "deleted template", owner]
                .filter((text) => text !== "").join(" · ")}
            </span>
            {space.prebuild && <span class="tag">Prebuild</span>}
            {view.can("manage") && !space.prebuild && site.node.status().members.length > 1 && (
              <a href={movePath(space)}>Move…</a>
            )}
          </div>
        </div>
        <LiveNews />
        <SpaceButtons site={site} view={view} isPrimary />
      </div>
      <ImageProgress view={view} />
      <VolumeLossNotice view={view} nowMs={nowMs} />
      <OperationNotices view={view} operations={operations} />
      <RecoveryNotice view={view} />
      {view.can("manage") && <WithheldNotice grants={withheldGrants(site.node.get("space", space.space_id))} />}
      <SpaceNotice view={view} editsTemplates={principal.can(Permission.ManageTemplates)} nowMs={nowMs} />
      <FullDiskNotice view={view} />
      <IdleNotice site={site} space={space} />
      <SchedulerNotice site={site} view={view} />
      {view.can("manage") && <QuotaWarning warning={site.spaces.service.quotaWarning(space.user_id)} />}
    </div>
  );
};
