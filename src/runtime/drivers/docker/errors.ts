/** Classifies the errors of engines, and makes their messages readable. */
import { printable } from "../../../base/mod.ts";
import { DriverError } from "../driver.ts";

/** Limit of the engine's message in an error. */
const REASON_LENGTH_MAX = 1_000;

/** Messages of errors that a retry cannot fix. Engines return most errors as status 500 without a code. */
const PERMANENT = new RegExp(
  [
    "not found|no such file|denied|unauthorized|invalid reference|manifest unknown|name unknown|no matching manifest",
    "must be lowercase|unknown capability|invalid volume|invalid mount|duplicate mount|unable to set memory limit",
    "cannot overwrite|file exists|not a directory|no command or entrypoint|no container with name|address already in use|port is already allocated",
    "forbidden|\\b40[134]\\b(?![.:/-]\\w)|authentication required|no basic auth|incorrect username|x509|no such host",
    "(HTTP|status|status code):? 4(?!08|29)\\d\\d\\b",
    "HTTP response to HTTPS|no image found|short-name|unsupported media type|exec format error|read-only file system",
    "unable to find (user|group)|could not select device driver|unknown runtime|cannot assign requested address",
    "invalid (argument|tmpfs)|operation not permitted|fill out specgen|CPUs are not available|sysctl|is a directory",
  ].join("|"),
  "i",
);

/** How Podman, runc and crun report a user or group ID that the user namespace of a rootless engine lacks. */
const UNMAPPED_ID =
  /insufficient UIDs|unmapped (user|group)|(chown|set(res)?[ug]id|setgroups|setup user).*invalid argument/is;

/** Details that do not help users: IDs, paths on the host, and the layers that passed an error on. */
const NOISE = new RegExp(
  [
    / for copier\.request\{.*\}| on endpoint \S+ \([\da-f]+\)| in container [\da-f]{64}| [\da-f]{64}\b/,
    /(?<= )\/\S*\/[\da-f]{64}\/merged|copier: \w+: |Error processing tar file\(exit status 1\): /,
    /^.*unable to start container process: (error during container init: )?|: (unknown|OCI [\w ]+)$/,
    /^(container create|fill out specgen): /,
  ].map(({ source }) => source).join("|"),
  "gs",
);

/** An error response of an engine. */
export class ResponseError extends DriverError {
  readonly status: number;

  constructor(status: number, { subject, reason, idRange }: { subject: string; reason: string; idRange?: string }) {
    const message = `${subject}: ${sanitize(reason) || `status ${status}`}`;
    const isUnmapped = idRange !== undefined && UNMAPPED_ID.test(reason);
    super(isUnmapped ? "rejected" : kindOf(status, reason), isUnmapped ? `${message}. ${idRange}` : message);
    this.status = status;
  }
}

/** Shortens an engine's message and makes it safe to print. */
export function sanitize(reason: string): string {
  return printable(reason.trim().replace(NOISE, "").slice(0, REASON_LENGTH_MAX));
}

/** Classifies an error response. 409 concerns a container's momentary state. */
function kindOf(status: number, reason: string): DriverError["kind"] {
  if (status >= 500) return PERMANENT.test(reason) ? "rejected" : "transient";
  return status === 409 || status === 429 ? "transient" : "rejected";
}
