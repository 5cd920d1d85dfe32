import { statSync } from "node:fs";
import { resolve } from "node:path";
import { Command } from "commander";
import { printable } from "../../../base/mod.ts";
import { type KnotConfig, loadConfig, parseHostPort } from "../../../config/mod.ts";
import { type ClusterProblem, digestSettings, problemJson } from "../../../ops/admin/mod.ts";
import type { AdminConnector } from "../../admin/connection.ts";
import { EXIT, readable, RemoteExit } from "../../failure.ts";
import type { Io } from "../../io/io.ts";
import { printJson } from "../../io/print_json.ts";
import { addConfigOptions, flagsOf, readServerConfig } from "../../settings.ts";
import { checkBackups, checkClock, checkDisks, checkEngine, checkSnapshots } from "./host_checks.ts";
import { checkCertificate, checkPeers, checkUrl, checkWildcard } from "./network_checks.ts";
import { failed, NEEDS_SERVER, ok, type Result, skipped, type Subject, warning } from "./result.ts";

/** The checks that follow `configuration` and `server`, in the order of the report. Scripts match on the names. */
const CHECKS = {
  engine: checkEngine,
  url: checkUrl,
  certificate: checkCertificate,
  wildcard: checkWildcard,
  peers: checkPeers,
  clock: checkClock,
  settings: checkSettings,
  disks: checkDisks,
  backups: checkBackups,
  snapshots: checkSnapshots,
} satisfies Record<string, (subject: Subject) => Result[] | Promise<Result[]>>;

type CheckName = keyof typeof CHECKS;
type Row = Result & { readonly check: string };

/** The check under which a cluster problem is reported. All others are reported under `peers`. */
const CHECK_OF_PROBLEM: Partial<Record<ClusterProblem["code"], CheckName>> = {
  clock_skew: "clock",
  disk_unwritable: "disks",
  disk_full: "disks",
  damaged_rows: "disks",
  snapshot_storage_unusable: "snapshots",
  certificate_expiring: "certificate",
  certificate_expired: "certificate",
  wrong_encrypt_key: "settings",
  unreadable_secrets: "settings",
  settings_differ: "settings",
  duplicate_url: "url",
  loopback_url: "url",
};

/** The cluster problems under which everything still works. Every other one fails the command. */
const HARMLESS_PROBLEMS: readonly ClusterProblem["code"][] = ["member_suspect", "certificate_expiring"];

const HELP = `
Run it on the server, as root or as the server's user. It also works while the server is stopped.
Each line is ok, a warning, failed, or skipped if the check could not run. Only a failure exits with 1.

Examples:
  sudo knot doctor
  sudo knot doctor --json | jq '.checks[] | select(.status == "failed")'`;

/** `knot doctor`: checks a server against its machine, its network and its cluster. */
export function doctorCommand(io: Io, admin: AdminConnector): Command {
  const command = new Command("doctor")
    .description("check this server's engine, URL, certificate, peers, disks, backups and snapshots")
    .option("--json", "print as JSON")
    .addHelpText("after", HELP);
  return addConfigOptions(command, ["server.data_dir"]).action(async ({ json }: { json?: true }) => {
    const rows = await examine(command, { io, admin }), isHealthy = rows.every(({ status }) => status !== "failed");
    if (json) printJson(io, { ok: isHealthy, checks: rows });
    else io.stdout(format(rows));
    if (!isHealthy) throw new RemoteExit(EXIT.failed);
  });
}

async function examine(command: Command, { io, admin }: { io: Io; admin: AdminConnector }): Promise<Row[]> {
  const rowsOf = (check: string, results: readonly Result[]) => results.map((result) => ({ check, ...result }));
  const loaded = loadConfig({ ...io, flags: flagsOf(command), nowMs: io.nowMs() });
  const remedy = 'Correct it; "knot scaffold --server" describes every setting.';
  const doubts = loaded.warnings.map((message) => warning(message, remedy));
  if (loaded.kind === "invalid") {
    return [
      ...rowsOf("configuration", [...loaded.problems.map((problem) => failed(problem, remedy)), ...doubts]),
      ...["server", ...Object.keys(CHECKS)].map((check) => ({ check, ...skipped("The configuration is invalid") })),
    ];
  }
  const { config } = readServerConfig(command, io);
  const { subject, server } = await contact(config, { io, admin });
  const file = loaded.file && resolve(io.cwd, loaded.file);
  const configuration = [...doubts, ...loaded.advice.map((message) => warning(message, remedy))];
  const checked = Object.entries(CHECKS).map(async ([name, check]) => {
    const own = await Promise.try(async () => await check(subject))
      .catch((error) => [skipped(`The check could not run: ${readable(error)}`)]);
    const problems = (subject.status?.problems ?? []).filter(({ code }) =>
      (CHECK_OF_PROBLEM[code] ?? "peers") === name
    );
    // A summary such as "the clock agrees" must not stand beside a problem that contradicts it.
    const isContradicted = problems.length > 0 && (name === "clock" || name === "settings");
    return rowsOf(name, [...isContradicted ? [] : own, ...problems.map(resultOfProblem)]);
  });
  return [
    ...rowsOf("configuration", [checkFile(file, config, subject), ...configuration]),
    ...rowsOf("server", server),
    ...(await Promise.all(checked)).flat(),
  ];
}

/** Collects the facts from the running server, or else from this machine, and reports the server's state. */
async function contact(
  config: KnotConfig,
  { io, admin }: { io: Io; admin: AdminConnector },
): Promise<{ subject: Subject; server: Result[] }> {
  const { dataDir } = config.server;
  let status: Subject["status"], server: Result[];
  try {
    await using connection = await admin.connect(dataDir);
    if (connection === undefined) server = explainStopped(config);
    else {
      await connection.admin.peerViews(); // Tests each member's TCP port, so that a blocked one becomes a problem.
      status = await connection.admin.members();
      const inspection = await connection.admin.inspect();
      if (inspection.kind === "failed") throw new Error(inspection.reason);
      return { subject: { ...inspection.value, io, status }, server: [checkReadiness(status)] };
    }
  } catch (error) {
    const remedy = "Run the command as root or as the server's user. Restart the server if it hangs or is older.";
    server = [failed(readable(error), remedy)];
  }
  return { subject: { ...await admin.inspectOffline(config), io, status }, server };
}

function explainStopped({ server: { dataDir, listen, acme } }: KnotConfig): Result[] {
  const acmeHint = acme.enabled ? " A first start waits for its ACME certificate, which needs DNS and port 80." : "";
  const results = [failed(
    `No server is running with the data directory ${dataDir}`,
    `Start it with "systemctl start knot" or "knot server". If it does not come up, read its log.${acmeHint}`,
  )];
  const { host, port } = parseHostPort(listen)!;
  try {
    Deno.listen({ hostname: host || "0.0.0.0", port }).close();
  } catch (error) {
    // The service may bind a low port that this user may not.
    if (error instanceof Deno.errors.PermissionDenied) return results;
    const remedy = "Stop the program that has the port, or change server.listen.";
    results.push(failed(`Cannot listen on "${listen}": ${readable(error)}`, remedy));
  }
  return results;
}

function checkReadiness({ readiness }: NonNullable<Subject["status"]>): Result {
  if (readiness.kind === "ready") return ok("The server is running and ready");
  const attempts = readiness.tried.map(({ address, result }) => `; ${address}: ${result}`).join("");
  if (readiness.kind === "joining" && readiness.progress !== undefined) {
    return warning("The server is still receiving the cluster's data", "Wait, and run the command again.");
  }
  if (readiness.kind === "joining" || attempts !== "") {
    const remedy = 'See "A server does not join" in docs/troubleshooting.md.';
    return failed(`The server has not joined a cluster${attempts}`, remedy);
  }
  return warning("The server has no admin yet", 'Open the setup link from its log, or run "knot admin create-user".');
}

/** Detects edits that the running server has not applied. A difference alone may come from its flags or variables. */
function checkFile(file: string | undefined, config: KnotConfig, { running }: Subject): Result {
  if (!file) return warning("No configuration file was found", 'Run "knot init", or name the file with --config.');
  const changed = running === undefined || statSync(file).mtimeMs <= running.startedAtMs
    ? []
    : Object.entries(digestSettings(config)).filter(([name, digest]) => running.settingDigests[name] !== digest);
  if (changed.length === 0) return ok(`${file} is valid`);
  const names = changed.map(([name]) => name).join(", ");
  return failed(`${file} has changed since the server started, which differs in ${names}`, "Restart the server.");
}

function checkSettings({ status }: Subject): Result[] {
  if (status === undefined) return [NEEDS_SERVER];
  const others = status.members.filter(({ self, state }) => !self && state === "alive");
  if (others.length === 0) return [skipped("There is no other server to compare the settings with")];
  return others.map(({ label, metadata }) =>
    metadata?.settings === undefined
      ? skipped(`${label} has not announced its settings, which knot 0.4 never does`)
      : ok(`${label} has the same cluster-wide settings`)
  );
}

function resultOfProblem(problem: ClusterProblem): Result {
  const { code, message, remedy } = problemJson(problem);
  return { ...(HARMLESS_PROBLEMS.includes(code) ? warning : failed)(message, remedy), code };
}

function format(rows: readonly Row[]): string {
  const lines = rows.flatMap(({ check, status, message, remedy }) => [
    `${(status === "failed" ? "FAILED" : status).padEnd(9)}${check.padEnd(15)}${printable(message)}`,
    ...remedy === undefined ? [] : [`${" ".repeat(24)}→ ${printable(remedy)}`],
  ]);
  const count = (wanted: Result["status"]) => rows.filter(({ status }) => status === wanted).length;
  const totals = `${count("failed")} failed, ${count("warning")} to review, ${count("skipped")} skipped`;
  return `${lines.join("\n")}\n\n${totals}, ${count("ok")} ok\n`;
}
