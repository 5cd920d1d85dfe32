import { createHash, randomBytes } from "node:crypto";
import { pairingCode } from "../../base/mod.ts";
import { CommandFailure } from "../failure.ts";
import type { Io } from "../io/io.ts";
import type { Connection } from "./connection.ts";
import type { ResponseOf } from "./remote.ts";
import { openBrowser } from "../io/open_browser.ts";

const POLL_INTERVAL_MS = 1_000;
const POLL_TIMEOUT_MS = 10_000;
const WAIT_MINUTES = 10;

/** Generates an API token, and waits until the user authorizes it in a browser. @throws {CommandFailure} on timeout */
export async function signInWithBrowser(
  io: Io,
  { server, ca }: Omit<Connection, "token">,
): Promise<{ token: string; email: string }> {
  const token = `knot_${randomBytes(32).toString("base64url")}`;
  const hash = createHash("sha256").update(token).digest("hex");
  const url = `${server}/account/cli/${hash}?host=${encodeURIComponent(io.hostname())}`;
  io.stderr(`Open this URL in a browser and sign in:\n  ${url}\nThen enter the code ${pairingCode(hash)}. Waiting…\n`);
  if (io.stdoutIsTerminal) openBrowser(url, io.env.BROWSER);
  const request = {
    headers: { Authorization: `Bearer ${token}` },
    caCerts: ca ? [ca] : undefined,
    timeoutMs: POLL_TIMEOUT_MS,
  };
  const deadlineMs = io.nowMs() + WAIT_MINUTES * 60_000;
  while (io.nowMs() < deadlineMs) {
    await io.pause(POLL_INTERVAL_MS);
    const response = await io.fetch(`${server}/api/users/whoami`, request).catch(() => undefined);
    if (response?.ok) return { token, email: (await response.json() as ResponseOf<"GET /api/users/whoami">).email };
    await response?.body?.cancel();
  }
  throw new CommandFailure(
    `Cannot connect to ${server}: not authorized within ${WAIT_MINUTES} minutes. Run knot connect again`,
  );
}
