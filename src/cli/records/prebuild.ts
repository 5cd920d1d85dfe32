import { Command } from "commander";
import { printable } from "../../base/mod.ts";
import type { PrebuildReport } from "../../model/spaces/mod.ts";
import { remoteOf } from "../client/remote.ts";
import { CommandFailure } from "../failure.ts";
import type { Io } from "../io/io.ts";
import { printJson } from "../io/print_json.ts";
import { tableOf, timeCell } from "../io/table.ts";
import { follow } from "../spaces/progress.ts";

/** How long a host that reports an obstacle has to react to the request, because that report may predate it. */
const BLOCKED_GRACE_MS = 10_000;

/** How long a host may be missing from the list. A restarted server is, until it has found its engine. */
const MISSING_GRACE_MS = 10_000;

const HELP = `
Every host builds the template's prebuilds again, and the command waits for them. The exit code is 1 if a build fails,
or if no host can build one of the repositories. New spaces get the last successful build meanwhile.

Examples:
  knot templates prebuild web            # for example in CI, after a merge
  knot templates prebuild web --status`;

type Reports = readonly Readonly<Omit<PrebuildReport, "custom_fields"> & { custom_fields: unknown }>[];

/** Creates `knot templates prebuild`. */
export function prebuildCommand(io: Io): Command {
  return new Command("prebuild")
    .description("build a template's prebuilds now, or show their state on each host")
    .argument("<NAME>", "name or ID")
    .option("--status", "only show the state")
    .option("--no-wait", "return once the builds are requested")
    .option("--json", "print the state as JSON")
    .addHelpText("after", HELP)
    .action(async (name: string, { status, wait, json }: { status?: true; wait: boolean; json?: true }) => {
      const remote = remoteOf(io),
        errorPrefix = `Cannot ${status ? "show" : "build"} the prebuilds of template "${name}"`;
      const call = { id: name, errorPrefix, notFoundHint: "See knot templates list" };
      const read = async () => (await remote.request("GET /api/templates/:id/prebuilds", call)).prebuilds;
      if (!status) await remote.request("POST /api/templates/:id/prebuilds", call);
      const first = await read(), isWaiting = wait && !status;
      const reports = isWaiting && first.length > 0 ? await followBuilds(io, read, first.length) : first;
      if (json) printJson(io, reports);
      else if (reports.length > 0) io.stdout(formatReports(reports));
      else if (status) io.stdout(`No live Docker or Podman host keeps a prebuild of template "${name}"\n`);
      if (status) return;
      if (first.length === 0) {
        throw new CommandFailure(`${errorPrefix}: no live Docker or Podman host is in their zones`);
      }
      const problems = isWaiting ? problemsOf(first, reports) : [];
      if (problems.length > 0) throw new CommandFailure([`${errorPrefix}:`, ...problems.map(printable)]);
    });
}

function followBuilds(io: Io, read: () => Promise<Reports>, requestedCount: number): Promise<Reports> {
  let missingSinceMs: number | undefined;
  const graceEndMs = io.nowMs() + BLOCKED_GRACE_MS;
  const pendingOf = (reports: Reports) =>
    reports.filter(({ status }) =>
      status === "waiting" || status === "building" || (status === "blocked" && io.nowMs() < graceEndMs)
    );
  return follow(io, {
    read,
    interruptNote:
      "The builds continue. Check them with --status. To cancel them, remove the prebuilds from the template",
    isEnded: (reports) => {
      missingSinceMs = reports.length < requestedCount ? missingSinceMs ?? io.nowMs() : undefined;
      const mayReturn = missingSinceMs !== undefined && io.nowMs() - missingSinceMs < MISSING_GRACE_MS;
      return !mayReturn && pendingOf(reports).length === 0;
    },
    describe: (reports) => ({
      message: `Building: ${reports.length - pendingOf(reports).length} of ${reports.length} ended`,
    }),
  });
}

/**
 * Lists the failed builds, and the entries that no host has built. A single blocked or lost host is no failure, so that
 * maintenance of one server does not fail CI.
 */
function problemsOf(requested: Reports, reports: Reports): string[] {
  const entryOf = ({ repo, custom_fields }: Reports[number]) => JSON.stringify([repo, custom_fields]);
  const attempted = reports.filter(({ status }) => status === "ready" || status === "failed").map(entryOf);
  const unbuilt = new Set(requested.filter((report) => !attempted.includes(entryOf(report))).map(({ repo }) => repo));
  return [
    ...reports.filter(({ status }) => status === "failed").map(({ repo, hostname, error, space_id }) =>
      `${repo} failed on ${hostname}: ${error.replace(/\.$/, "")}. For the log, run knot spaces setup ${space_id}`
    ),
    ...[...unbuilt].map((repo) => `No host could build ${repo}`),
  ];
}

function formatReports(reports: Reports): string {
  const rows = reports.map(({ repo, hostname, zone, status, built_at, commit, error }) => [
    repo,
    hostname,
    zone,
    status,
    built_at ? timeCell(built_at) : "never",
    commit.slice(0, 7),
    error,
  ]);
  return tableOf([["REPOSITORY", "SERVER", "ZONE", "STATUS", "BUILT", "COMMIT", "ERROR"], ...rows]);
}
