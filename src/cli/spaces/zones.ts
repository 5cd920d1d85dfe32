import { Command } from "commander";
import { latencyText, measureZones, nearestZone, PROBE_TIMEOUT_MS } from "../../../static/zone_latency.js";
import { printable } from "../../base/mod.ts";
import { CommandFailure } from "../failure.ts";
import type { Io } from "../io/io.ts";
import { printJson } from "../io/print_json.ts";
import { failoverOf } from "../client/failover.ts";
import { remoteOf, type ResponseOf } from "../client/remote.ts";
import { tableOf } from "../io/table.ts";

/** The value of `--zone` that selects the nearest zone, unless a zone has this name. */
const NEAREST = "nearest";

type ZoneRow = ResponseOf<"GET /api/templates/:id/zones">[number];

/** Builds `knot spaces zones`. */
export function zonesCommand(io: Io): Command {
  return new Command("zones")
    .description("measure your latency to each zone that can run a template")
    .requiredOption("--template <NAME>", "name or ID of the template")
    .option("--json", "print as a JSON array, nearest first")
    .action(async ({ template, json }: { template: string; json?: true }) => {
      const zones = await zonesFor(io, template);
      if (zones.length === 0) throw new CommandFailure(`No zone can run template "${template}" now`);
      const measured = await measure(io, zones);
      if (json) {
        return printJson(io, measured.map(({ zone, ms, isDirect }) => ({ zone, latency_ms: ms, direct: isDirect })));
      }
      io.stdout(tableOf([["ZONE", "LATENCY"], ...measured.map((one) => [one.zone, latencyText(one)])]));
    });
}

/**
 * Resolves `--zone` for a new space; undefined leaves the choice to the server. Without the option, a nearer zone than
 * the default is offered on a terminal. Scripts only get a hint, so their placement stays predictable.
 */
export async function chooseZone(io: Io, template: string, requested: string | undefined): Promise<string | undefined> {
  if (requested !== undefined && requested !== NEAREST) return requested;
  const zones = await zonesFor(io, template).catch(() => undefined); // Older servers lack the route.
  const usual = requested === undefined ? await zoneBeforeFailover(io) : undefined;
  if (usual !== undefined) {
    if (!zones?.length || zones.some(({ zone }) => zone === usual)) return usual;
    throw new CommandFailure(printable(
      `No server in your default zone "${usual}" can run template "${template}" now. ` +
        `Choose another with --zone: ${zones.map(({ zone }) => zone).join(", ")}`,
    ));
  }
  if (zones === undefined || zones.some(({ zone }) => zone === requested)) return requested;
  const defaultZone = zones.find(({ is_default }) => is_default)?.zone,
    ownZone = failoverOf(io).members.cache.read().zone;
  if (requested === undefined && defaultZone && ownZone && defaultZone !== ownZone) {
    const cause = `No server in zone ${ownZone} can run template "${template}" now`;
    io.stderr(printable(`${cause}, so the default is zone ${defaultZone}.`) + "\n");
  }
  if (zones.length < 2) return undefined;
  const { nearest, finding } = await findNearest(io, zones, defaultZone);
  if (requested === NEAREST || nearest === defaultZone) {
    if (requested === NEAREST || io.stdoutIsTerminal) io.stderr(`${finding}\n`);
    return nearest;
  }
  if (!io.stdinIsTerminal || !io.stdoutIsTerminal) {
    io.stderr(`${finding} Using the default zone; --zone nearest selects the nearest.\n`);
    return undefined;
  }
  io.stderr(`${finding} Create the space there? [Y/n] `);
  return /^(y|yes|)$/i.test((await io.readLine())?.trim() ?? "n") ? nearest : undefined;
}

/** Returns the configured server's zone while another server, whose default may differ, handles the requests. */
async function zoneBeforeFailover(io: Io): Promise<string | undefined> {
  const failover = failoverOf(io), { connection, cache } = failover.members;
  return await failover.server() === connection.server ? undefined : cache.read().zone;
}

/** Resolves `--zone` for a move of the space `name`. */
export async function chooseMoveZone(io: Io, name: string, requested: string): Promise<string> {
  if (requested !== NEAREST) return requested;
  const space = await remoteOf(io).request("GET /api/spaces/:id", {
    id: name,
    errorPrefix: `Cannot move space "${name}"`,
  });
  const zones = await zonesFor(io, space.template_id);
  if (zones.length === 0 || zones.some(({ zone }) => zone === requested)) return requested;
  const { nearest, finding } = await findNearest(io, zones, space.zone);
  io.stderr(`${finding}\n`);
  return nearest;
}

/** Measures the zones. `preferred` wins unless another zone is significantly nearer. */
async function findNearest(
  io: Io,
  zones: readonly ZoneRow[],
  preferred: string | undefined,
): Promise<{ nearest: string; finding: string }> {
  const measured = await measure(io, zones);
  const { zone: nearest } = nearestZone(measured, preferred);
  const latencies = measured.map((one) => `${one.zone} ${latencyText(one)}`).join(", ");
  return { nearest, finding: printable(`The nearest zone is ${nearest} (${latencies}).`) };
}

function zonesFor(io: Io, template: string): Promise<ZoneRow[]> {
  const errorPrefix = `Cannot list the zones of template "${template}"`;
  return remoteOf(io).request("GET /api/templates/:id/zones", { id: template, errorPrefix });
}

async function measure(io: Io, zones: readonly ZoneRow[]): ReturnType<typeof measureZones> {
  const failover = failoverOf(io), { ca } = failover.members.connection;
  const home = await failover.server();
  const options = { caCerts: ca === undefined ? [] : [ca], timeoutMs: PROBE_TIMEOUT_MS };
  return measureZones(
    zones.map(({ zone, url, round_trip_ms }) => ({ zone, url, serverMs: round_trip_ms ?? undefined })),
    { home, nowMs: io.nowMs, probe: async (url) => await (await io.fetch(url, options)).text() },
  );
}
