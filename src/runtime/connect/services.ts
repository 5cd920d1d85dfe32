/** Reaches the containers of a space's services. They get neither knot's tools nor the space's environment. */
import { detailsOf, servicesOf, type ServiceStatus, type Space } from "../../model/spaces/mod.ts";
import type { InstanceRef } from "../drivers/mod.ts";
import { ConnectError, type ExecRequest, type LocalSpace } from "./connection.ts";
import { launch, type LaunchedProcess } from "./launch.ts";

/** Looks a service up by name. @throws {ConnectError} `rejected` if the space's instance has no such service */
export function requireService(space: Space, name: string): ServiceStatus {
  const services = servicesOf(space), found = services.find((service) => service.name === name);
  if (found !== undefined) return found;
  const hint = services.length > 0 ? `. Its services are: ${services.map(({ name }) => name).join(", ")}` : "";
  const doubt = hint === "" && space.state?.phase !== "running" ? ", or is not running" : "";
  const remedy = detailsOf(space)?.update_available
    ? `. The space is outdated: to get services that its template has gained, run knot spaces update ${space.name}`
    : "";
  throw new ConnectError("rejected", `Space "${space.name}" has no service "${name}"${doubt}${hint}${remedy}`, {
    apiCode: "service_not_found",
  });
}

/** Returns the address of a service's container, or of the space's own if `service` is undefined. */
export function containerOf({ space, instance }: LocalSpace, service: string | undefined): InstanceRef {
  return service === undefined ? instance : { ...instance, service: requireService(space, service).name };
}

/** Starts a command in a service of a running space. @throws {ConnectError | DriverError} */
export async function execInService(
  { space, driver, instance }: LocalSpace,
  service: string,
  request: ExecRequest,
): Promise<LaunchedProcess> {
  const { state, reason } = requireService(space, service);
  if (state === "failed") throw new ConnectError("not_running", `Service "${service}" is not running: ${reason}`);
  const defaults = { spaceId: space.space_id, shell: undefined, environment: [] };
  return await launch((command) => driver.exec({ ...instance, service }, command), request, defaults);
}
