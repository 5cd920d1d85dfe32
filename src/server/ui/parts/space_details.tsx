import type { FC } from "hono/jsx";
import { formatBytes } from "../../../base/mod.ts";
import { detailsOf, isDevContainerSpace, lastUseOf, nextStopOf } from "../../../model/spaces/mod.ts";
import { isConnectable, type SpaceProps, type SpaceView } from "../space_view.ts";
import { Card } from "./card.tsx";
import { Moment } from "./moment.tsx";

/** A space's image, persistent directories, published ports and next stop. */
export const DetailsCard: FC<SpaceProps> = (props) => {
  const { space, status, isOutdated } = props.view;
  const image = imageOf(props.view);
  const { directories, ports = [] } = detailsOf(space) ?? {};
  return (
    <Card id="details" title="Details" live>
      <dl class="facts body">
        <dt>Image</dt>
        <dd>
          {isDevContainerSpace(space)
            ? "From devcontainer.json"
            : image === undefined
            ? "Unknown"
            : <code>{image}</code>}
          {isOutdated && <small>after the next update</small>}
        </dd>
        <dt>Persistent</dt>
        <dd>
          {directories?.map((directory) => (
            <div>
              <code>{directory}</code>
            </div>
          )) ?? "Shown once the space runs"}
          {directories?.length === 0 && "No directories"}
          {directories && <small>Files elsewhere are lost when the container is recreated.</small>}
        </dd>
        {ports.length > 0 && <dt>Published</dt>}
        {ports.length > 0 && (
          <dd>
            {ports.map(({ host_ip, host_port, container_port, protocol }) => (
              <div>{`${host_ip || props.view.server.name}:${host_port} → ${container_port}/${protocol}`}</div>
            ))}
          </dd>
        )}
        <dt>Last use</dt>
        <dd>
          <Moment atMs={lastUseOf(space)} nowMs={props.site.clock.wallMs()} never="Never" isPast />
        </dd>
        {status === "running" && <NextStop {...props} />}
      </dl>
    </Card>
  );
};

/** Reads the image from the job's source. Expressions other than custom fields may yield secrets, and appear as "…". */
function imageOf({ template, space }: SpaceView): string | undefined {
  const line = /(?:^|[\s{,])"?image"? *[:=] *["']?([^\n]{1,500})/.exec(template?.job.replace(/^ *#.*/gm, "") ?? "")
    ?.[1];
  return line?.replace(/\$\{\{(.*?)(?:\}\}|$)/g, (_, expression: string) => {
    return space.custom_fields.find(({ name }) => expression.trim() === `.custom.${name}`)?.value ?? "…";
  }).split(/[\s"',}]/)[0];
}

const NextStop: FC<SpaceProps> = ({ site, view: { space, template } }) => {
  const nowMs = site.clock.wallMs();
  const stop = template && nextStopOf(space, template, nowMs);
  const idleMinutes = template?.idle_timeout_minutes ?? 0;
  return (
    <>
      <dt>Next stop</dt>
      <dd>
        {stop && (
          <div>
            <Moment atMs={stop.atMs} nowMs={nowMs} />
            {` (${stop.cause})`}
          </div>
        )}
        {idleMinutes > 0 && <div>{`${stop ? "or after" : "After"} ${idleMinutes} min without activity`}</div>}
        {stop === undefined && idleMinutes === 0 && "Not scheduled"}
      </dd>
    </>
  );
};

/** The CPU and memory usage of a running space. */
export const UsageCard: FC<SpaceProps> = ({ site, principal, view }) => {
  if (!isConnectable(view) || !view.can("usage")) return <section id="usage" data-live=""></section>;
  const { value: usage, error } = site.probes.usage.latest(principal, view.space);
  return (
    <Card id="usage" title="Usage" live>
      {usage === undefined ? <p class="body quiet">{error ?? "Measuring…"}</p> : (
        <dl class="facts body">
          <dt>CPU</dt>
          <dd>{`${Math.round(usage.cpuPercent)}% of one core`}</dd>
          <dt>Memory</dt>
          <dd>
            {formatBytes(usage.memoryBytes)}
            {usage.memoryLimitBytes > 0 && (
              <>
                {` of ${formatBytes(usage.memoryLimitBytes)}`}
                <svg class="bar" aria-hidden="true">
                  <rect width={`${Math.round(100 * usage.memoryBytes / usage.memoryLimitBytes)}%`} />
                </svg>
              </>
            )}
          </dd>
        </dl>
      )}
    </Card>
  );
};
