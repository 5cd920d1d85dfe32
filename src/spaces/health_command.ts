import type { Template } from "../resources/mod.ts";
import { healthTarget } from "../templates/mod.ts";

/** What a health check says once. */
export type Finding =
  | { readonly kind: "passed" }
  /** `reason` completes "Its health check failed: …". */
  | { readonly kind: "failed"; readonly reason: string }
  /** `reason` completes "Its health cannot be checked: …". */
  | { readonly kind: "unchecked"; readonly reason: string };

/** A check as a command that runs inside the container: what listens on 127.0.0.1 there cannot be reached from outside. */
export interface HealthCommand {
  readonly command: readonly string[];
  /** From all that the command said, and its exit code. */
  readonly read: (output: string, exitCode: number | undefined) => Finding;
}

/** Shells say so of a command that is not there, or that cannot be run. */
const MISSING_CODES: readonly unknown[] = [126, 127];
/** ObservedState of a listening socket in `/proc/net/tcp`. */
const LISTENING = "0A";
/** They come first in the kernel's tables. Behind them there may be thousands of connections. */
const LISTENERS_MAX = "500";

const HTTP_SCRIPT = `if command -v curl >/dev/null; then exec curl -fsS -m "$1" $3 -o /dev/null "$2"; fi
if command -v wget >/dev/null; then exec wget -q -T "$1" $4 -O /dev/null "$2"; fi
exit 127`;
/** Without `timeout` a command that hangs would be left behind in the container. */
const PROGRAM_SCRIPT = `if command -v timeout >/dev/null; then exec timeout "$1" sh -c "$2"; fi
exec sh -c "$2"`;

/** Of a template from before this was refused. A space that works must not be restarted for it. */
const NO_TARGET: HealthCommand = {
  command: ["true"],
  read: () => ({ kind: "unchecked", reason: "its template names no port and no address to look at" }),
};

type Check = Pick<Template, "health_check_type" | "health_check_config" | "health_check_skip_ssl_verify">;

/** The command of a template's check; undefined where it has none. */
export function healthCommand(
  { health_check_type: type, health_check_config: config, health_check_skip_ssl_verify: trustsAll }: Check,
  { timeoutSeconds }: { timeoutSeconds: number },
): HealthCommand | undefined {
  const seconds = String(timeoutSeconds);
  switch (type) {
    case "tcp": {
      const port = healthTarget(type, config);
      if (port === undefined) return NO_TARGET;
      return {
        command: ["head", "-n", LISTENERS_MAX, "/proc/net/tcp", "/proc/net/tcp6"],
        read: (output) => listener(output, Number(port)),
      };
    }
    case "http": {
      const url = healthTarget(type, config);
      if (url === undefined) return NO_TARGET;
      const options = trustsAll ? ["-k", "--no-check-certificate"] : ["", ""];
      return {
        command: ["sh", "-c", HTTP_SCRIPT, "sh", seconds, url, ...options],
        read: (output, code) => ending(output, code, "the image has neither curl nor wget"),
      };
    }
    case "program":
    case "custom":
      return {
        command: ["sh", "-c", PROGRAM_SCRIPT, "sh", seconds, config],
        read: (output, code) => ending(output, code, "the image does not have the check's command"),
      };
    default:
      return undefined;
  }
}

/** Looks for a port in `/proc/net/tcp`: asks nothing of the program, and needs nothing but `head`. */
function listener(table: string, port: number): Finding {
  const rows = table.split("\n").map((line) => line.trim().split(/\s+/));
  if (!rows.some(([first]) => first === "sl")) return { kind: "unchecked", reason: 'the image has no "head"' };
  const hex = port.toString(16).toUpperCase().padStart(4, "0");
  const isFound = rows.some(([, local = "", , state]) => local.endsWith(`:${hex}`) && state === LISTENING);
  return isFound ? { kind: "passed" } : { kind: "failed", reason: `nothing listens on port ${port} inside` };
}

function ending(output: string, exitCode: number | undefined, missing: string): Finding {
  if (exitCode === 0) return { kind: "passed" };
  if (MISSING_CODES.includes(exitCode)) return { kind: "unchecked", reason: missing };
  return { kind: "failed", reason: output.trim().split("\n")[0] || `it ended with code ${exitCode}` };
}
