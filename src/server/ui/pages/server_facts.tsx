/** The cards of a server's page that describe the server itself. */
import type { Child, FC } from "hono/jsx";
import { formatBytes } from "../../../base/mod.ts";
import { isGone, memberPath, type MemberStatus } from "../../../cluster/node/mod.ts";
import { minimumFreeBytes } from "../../../runtime/drivers/mod.ts";
import type { FactsOutcome, ServerFacts } from "../../../runtime/maintenance/mod.ts";
import { asSentence } from "../form_errors.ts";
import { Card } from "../parts/card.tsx";
import { Moment } from "../parts/moment.tsx";
import { State } from "../parts/state.tsx";
import { capitalised } from "../values.ts";

/** A disk that is used to this percentage is shown as a warning. */
const CROWDED_PERCENT = 90;
const UNKNOWN = <span class="quiet">Unknown</span>;

/** A server's details and disks. What the server did not report is shown as unknown, with the reason. */
export const FactCards: FC<{ member: MemberStatus; isStandalone: boolean; outcome: FactsOutcome; nowMs: number }> = (
  { member, isStandalone, outcome, nowMs },
) => {
  const { metadata, freeMemoryMib } = member, facts = outcome.kind === "known" ? outcome.facts : undefined;
  const ago = (atMs: number | undefined) =>
    atMs === undefined ? undefined : <Moment atMs={atMs} nowMs={nowMs} isPast />;
  const drivers = facts?.drivers.map(({ title }) => title) ??
    (metadata?.services?.drivers ?? metadata?.runtimes)?.map(capitalised);
  const rows: Record<string, Child> = {
    "Version": metadata?.version,
    "Zone": metadata?.zone,
    "URL": metadata?.apiEndpoint,
    "Address": isStandalone ? "None (standalone)" : metadata && (
      <>
        {metadata.address}
        <small>{memberPath(member)}</small>
      </>
    ),
    ...isGone(member) ? { "Last contact": ago(member.lastContactMs) } : { "Started": ago(metadata?.startedAtMs) },
    "Engine": drivers && (drivers.join(", ") || "None available"),
    "Ignored limits": facts && <IgnoredLimits drivers={facts.drivers} />,
    "Free memory": freeMemoryMib === undefined ? undefined : formatBytes(freeMemoryMib * 2 ** 20),
    "Last backup": facts &&
      (facts.lastBackupMs ? ago(facts.lastBackupMs) : <NoBackup isOff={facts.lastBackupMs === null} />),
    "ID": <code>{member.id}</code>,
  };
  return (
    <div class="stack">
      <Card id="details" title="Details">
        <dl class="facts body">
          {Object.entries(rows).map(([label, value]) => (
            <>
              <dt>{label}</dt>
              <dd>{value || UNKNOWN}</dd>
            </>
          ))}
        </dl>
      </Card>
      <Card id="disks" title="Disks">
        {outcome.kind === "known"
          ? <ul class="list">{outcome.facts.disks.map((disk) => <Disk {...disk} />)}</ul>
          : <p class="body quiet">{`Unknown. ${asSentence(outcome.reason)}`}</p>}
      </Card>
    </div>
  );
};

const IgnoredLimits: FC<Pick<ServerFacts, "drivers">> = ({ drivers }) => {
  const ignoring = drivers.filter(({ ignoredLimits }) => ignoredLimits.length > 0);
  return ignoring.length === 0 ? <>None</> : (
    <>
      {ignoring.map(({ title, ignoredLimits }) => <div>{`${title}: ${ignoredLimits.join(", ")}`}</div>)}
      <small>One space can exhaust this host. Enable these cgroup controllers for the engine.</small>
    </>
  );
};

const NoBackup: FC<{ isOff: boolean }> = ({ isOff }) => (
  <>
    <State kind="warn" label={isOff ? "Not scheduled" : "None yet"} />
    <small>{isOff ? "Set server.backup.dir to back up the database." : "If this lasts, see the server's log."}</small>
  </>
);

const Disk: FC<ServerFacts["disks"][number]> = ({ purpose, path, usage }) => {
  const percent = usage && Math.round(100 * (1 - usage.freeBytes / usage.totalBytes));
  return (
    <li>
      <div class="grow">
        <div class="row">
          <span class="grow">{purpose}</span>
          {usage && usage.freeBytes < minimumFreeBytes(usage) && <State kind="bad" label="Full" />}
          {usage ? <span>{`${formatBytes(usage.freeBytes)} of ${formatBytes(usage.totalBytes)} free`}</span> : UNKNOWN}
        </div>
        {percent !== null && (
          <svg class={percent >= CROWDED_PERCENT ? "bar warn" : "bar"} role="img" aria-label={`${percent} % used`}>
            <rect width={`${percent}%`} />
          </svg>
        )}
        <small>{path}</small>
      </div>
    </li>
  );
};
