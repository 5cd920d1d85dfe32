import { Command } from "commander";
import { CommandFailure } from "../failure.ts";
import type { Io } from "../io/io.ts";
import { remoteNear } from "../client/dial.ts";
import { jsonLines, safeForTerminal } from "./output.ts";
import { addressOf } from "./space.ts";
import { checkServiceSupport } from "./services.ts";
import { formerFlag } from "../former_flag.ts";

const UNIT_MS: Readonly<Record<string, number>> = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000 };

interface LogsOptions {
  readonly service?: string;
  readonly tail?: string;
  readonly follow?: true;
  readonly timestamps?: true;
  readonly json?: true;
  readonly since?: string;
  readonly until?: string;
}

/** `knot spaces logs`, with the options of `docker logs`. */
export function logsCommand(io: Io): Command {
  return new Command("logs")
    .description("print a space's logs")
    .argument("<NAME>", "name or ID")
    .option("--service <NAME>", "print the logs of one of the space's services")
    .option("-n, --tail <LINES>", 'number of lines from the end, or "all" (default 1000, or all within a time range)')
    .option("-f, --follow", "keep printing new lines")
    .option("-t, --timestamps", "print the time of each line")
    .addOption(formerFlag("--times", "timestamps"))
    .option("--since <TIME>", "omit lines before a timestamp, or older than a duration such as 1h30m")
    .option("--until <TIME>", "omit lines after a timestamp, or newer than a duration")
    .option("--json", "print one JSON object per line, with its time and text")
    .action(async (name: string, options: LogsOptions) => {
      const { service, since, until, follow, json, timestamps, tail = since || until ? "all" : "1000" } = options;
      if (!/^(?:-?\d+|all)$/.test(tail)) {
        throw new CommandFailure(`Cannot use --tail "${tail}": write a number of lines, or "all"`, "usage");
      }
      const sinceMs = since ? parseTime(since, io.nowMs()) : -Infinity,
        untilMs = until ? parseTime(until, io.nowMs()) : Infinity;
      const query = new URLSearchParams({
        tail: tail.startsWith("-") ? "all" : tail,
        ...(service !== undefined && { service }),
        ...(follow && untilMs > io.nowMs() && { follow: "true" }),
      });
      const errorPrefix = `Cannot read the log of space "${name}"`;
      const remote = await remoteNear(io, name);
      await checkServiceSupport(io, { space: name, service, errorPrefix });
      const response = await remote.call({ path: `${addressOf(name)}/logs?${query}`, errorPrefix, isStream: true });
      let isContinued = false;
      for await (const { time, text, partial } of jsonLines(response, errorPrefix)) {
        const timeMs = Date.parse(String(time));
        if (timeMs < sinceMs) continue;
        if (timeMs > untilMs) return;
        const shown = timestamps && !isContinued ? `${time} ${text}` : String(text);
        if (json) io.stdout(`${JSON.stringify({ time, text, partial: partial === true })}\n`);
        else io.stdout((io.stdoutIsTerminal ? safeForTerminal(shown) : shown) + (partial ? "" : "\n"));
        isContinued = partial === true;
        if (io.hasNoReader()) return;
      }
    });
}

/** Parses a duration before now, Unix seconds or an RFC 3339 time. */
function parseTime(text: string, nowMs: number): number {
  if (/^(?:\d+(?:\.\d+)?(?:ms|[smh]))+$/.test(text)) {
    return [...text.matchAll(/([\d.]+)([a-z]+)/g)].reduce(
      (ms, [, count, unit]) => ms - Number(count) * UNIT_MS[unit],
      nowMs,
    );
  }
  const ms = /^\d{4}-/.test(text) ? Date.parse(text) : Number(text) * 1_000;
  if (Number.isFinite(ms)) return ms;
  throw new CommandFailure(`Invalid time "${text}": write a duration such as 10m, or 2027-01-31T12:00:00Z`, "usage");
}
