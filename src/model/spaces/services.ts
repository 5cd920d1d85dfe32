import { z } from "zod";

/** Schema of a service's status, as it is stored and as the API returns it. */
export const ServiceStatus = z.object({
  name: z.string(),
  image: z.string(),
  /** `starting` lasts until the first health check passes. A `failed` service is restarted automatically. */
  state: z.enum(["starting", "running", "unhealthy", "failed", "stopped"]),
  /** Why the service is unhealthy, has failed or is in a crash loop; otherwise "". */
  reason: z.string(),
});

/** The status of one of a space's services. */
export type ServiceStatus = z.output<typeof ServiceStatus>;

/** The `services` register, which the host writes while the space runs. */
export const ServicesRegister = z.object({ container_id: z.string(), list: z.array(ServiceStatus) });

/** The value of the `services` register. */
export type ServicesRegister = z.output<typeof ServicesRegister>;

/** Returns the services of a space's current instance. */
export function servicesOf({ services, state }: {
  readonly services?: ServicesRegister;
  readonly state: { readonly container_id: string; readonly phase: string } | undefined;
}): readonly ServiceStatus[] {
  if (services === undefined || services.container_id !== state?.container_id) return [];
  return state.phase === "running"
    ? services.list
    : services.list.map((service) => ({ ...service, state: "stopped", reason: "" }));
}
