import type { Template } from "../../model/resources/mod.ts";
import { healthTarget } from "../../model/templates/mod.ts";
import { describeExit, wasKilled } from "../drivers/mod.ts";

/** The result of one health check. */
export type CheckResult =
  | { readonly kind: "passed" }
  /** `reason` completes "The health check failed: …". */
  | { readonly kind: "failed"; readonly reason: string }
  /** `reason` completes "The health check cannot run: …". */
  | { readonly kind: "unchecked"; readonly reason: string };

/** A health check as a command inside the container, where it can reach listeners on 127.0.0.1. */
export interface HealthCommand {
  readonly command: readonly string[];
  /** Interprets the command's output and exit code. */
  readonly read: (output: string, exitCode: number) => CheckResult;
}

/** Exit codes of a shell for a missing or non-executable command. */
const MISSING_CODES: readonly unknown[] = [126, 127];
/** State of a listening socket in `/proc/net/tcp`. */
const LISTENING = "0A";
/** Listeners come first in the kernel's tables, possibly followed by thousands of connections. */
const LISTENERS_MAX = "500";

const HTTP_SCRIPT = `if command -v curl >/dev/null; then exec curl -fsS -m "$1" $3 -o /dev/null "$2"; fi
if command -v wget >/dev/null; then exec wget -q -T "$1" $4 -O /dev/null "$2"; fi
exit 127`;
/** Without `timeout` a command that hangs would be left behind in the container. */
const PROGRAM_SCRIPT = `if command -v timeout >/dev/null; then exec timeout "$1" sh -c "$2"; fi
exec sh -c "$2"`;

/** The check of an old template without a valid target. It must not restart a working space. */
const NO_TARGET: HealthCommand = {
  command: ["true"],
  read: () => ({ kind: "unchecked", reason: "the template names no port or URL" }),
};

type Check = Pick<Template, "health_check_type" | "health_check_config" | "health_check_skip_ssl_verify">;

/** Builds the command of a template's health check, if it has one. */
export function healthCommand(
  { health_check_type: type, health_check_config: config, health_check_skip_ssl_verify: skipsVerify }: Check,
  { timeoutSeconds }: { timeoutSeconds: number },
): HealthCommand | undefined {
  const seconds = String(timeoutSeconds);
  switch (type) {
    case "tcp": {
      const port = healthTarget(type, config);
      if (port === undefined) return NO_TARGET;
      return {
        command: ["head", "-n", LISTENERS_MAX, "/proc/net/tcp", "/proc/net/tcp6"],
        read: (output, code) =>
          wasKilled(code)
            ? { kind: "failed", reason: `the check ${describeExit(code)}` }
            : listener(output, Number(port)),
      };
    }
    case "http": {
      const url = healthTarget(type, config);
      if (url === undefined) return NO_TARGET;
      const options = skipsVerify ? ["-k", "--no-check-certificate"] : ["", ""];
      return {
        command: ["sh", "-c", HTTP_SCRIPT, "sh", seconds, url, ...options],
        read: (output, code) => resultOfExit(output, code, "the image has neither curl nor wget"),
      };
    }
    case "program":
    case "custom":
      return exitCodeCheck(["sh", "-c", PROGRAM_SCRIPT, "sh", seconds, config]);
    default:
      return undefined;
  }
}

/** Returns a check that passes if its command exits with 0. */
export function exitCodeCheck(command: readonly string[]): HealthCommand {
  return { command, read: (output, code) => resultOfExit(output, code, "the image does not have the check's command") };
}

/** Finds a listener in `/proc/net/tcp`, which needs no connection and no program but `head`. */
function listener(table: string, port: number): CheckResult {
  const rows = table.split("\n").map((line) => line.trim().split(/\s+/));
  if (!rows.some(([first]) => first === "sl")) return { kind: "unchecked", reason: 'the image has no "head"' };
  const hex = port.toString(16).toUpperCase().padStart(4, "0");
  const isFound = rows.some(([, local = "", , state]) => local.endsWith(`:${hex}`) && state === LISTENING);
  return isFound ? { kind: "passed" } : { kind: "failed", reason: `nothing listens on port ${port}` };
}

function resultOfExit(output: string, exitCode: number, missing: string): CheckResult {
  if (exitCode === 0) return { kind: "passed" };
  if (MISSING_CODES.includes(exitCode)) return { kind: "unchecked", reason: missing };
  return { kind: "failed", reason: output.trim().split("\n")[0] || `exit code ${exitCode}` };
}
