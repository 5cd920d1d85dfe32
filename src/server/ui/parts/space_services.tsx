import type { FC } from "hono/jsx";
import { servicesOf, type ServiceStatus } from "../../../model/spaces/mod.ts";
import { asSentence } from "../form_errors.ts";
import type { SpaceView } from "../space_view.ts";
import { Card } from "./card.tsx";
import { State } from "./state.tsx";
import { Table } from "./table.tsx";

const STYLES = {
  starting: { kind: "busy", label: "Starting" },
  running: { kind: "good", label: "Running" },
  unhealthy: { kind: "warn", label: "Unhealthy" },
  failed: { kind: "bad", label: "Failed" },
  stopped: { kind: "off", label: "Stopped" },
} as const;
const CRASH_LOOP = { kind: "warn", label: "Restarting" } as const;

/** Returns the path of a service's page. */
export function servicePagePath({ path }: SpaceView, { name }: ServiceStatus): string {
  return `${path}/services/${name}`;
}

/** A service's state, and the reason for it. */
export const ServiceState: FC<{ service: ServiceStatus }> = ({ service: { state, reason } }) => (
  <div>
    <State {...reason !== "" && (state === "running" || state === "starting") ? CRASH_LOOP : STYLES[state]} />
    {reason !== "" && <p class="small quiet">{asSentence(reason)}</p>}
  </div>
);

/** The services of a space, if it has any. */
export const ServicesCard: FC<{ view: SpaceView }> = ({ view }) => {
  const services = servicesOf(view.space);
  // A live page can only update elements that it already has.
  if (services.length === 0) return <section id="services" data-live="" hidden></section>;
  return (
    <Card id="services" title="Services" more="select one for its log and commands" live>
      {Table({
        label: "Services",
        rows: services,
        columns: [
          { label: "Name", cell: (service) => <a href={servicePagePath(view, service)}>{service.name}</a> },
          { label: "Image", breakable: true, cell: ({ image }) => <code>{image}</code> },
          { label: "State", breakable: true, cell: (service) => <ServiceState service={service} /> },
        ],
      })}
    </Card>
  );
};
