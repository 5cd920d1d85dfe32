import { printable } from "../../base/mod.ts";
import { remoteOf } from "../client/remote.ts";
import { CommandFailure } from "../failure.ts";
import type { Io } from "../io/io.ts";
import type { SpaceDetails } from "./space.ts";

/** Formats the services of a space for `knot spaces show`. */
export function serviceRows({ services = [] }: SpaceDetails): string[][] {
  return services.map((
    { name, image, state, reason },
  ) => ["service:", printable(`${name} (${image}) ${state}${reason && `: ${reason}`}`)]);
}

/** Rejects `--service` on an older server, which would ignore it and use the space's own container. */
export async function checkServiceSupport(
  io: Io,
  { space, service, errorPrefix }: { readonly space: string; readonly service?: string; readonly errorPrefix: string },
): Promise<void> {
  if (
    service === undefined || "services" in await remoteOf(io).request("GET /api/spaces/:id", { id: space, errorPrefix })
  ) return;
  throw new CommandFailure(`${errorPrefix}: the server does not support services. Upgrade it, or use another server`);
}
