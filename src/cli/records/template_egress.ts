/** The checks that the CLI makes before it restricts a template's outbound access. */
import type { Fields, Remote } from "../client/remote.ts";
import { confirmOnTerminal, willAsk, type YesOption } from "../io/confirm.ts";
import type { Io } from "../io/io.ts";
import { egressUnsupported } from "../spaces/egress.ts";

/** Rejects fields with a restriction if the server is older than 0.5. It would ignore them, and leave the template open. */
export async function checkTemplateEgress(remote: Remote, fields: Fields, errorPrefix: string): Promise<void> {
  if (!restricts(fields)) return;
  const { version } = await remote.request("GET /api/server-info", { errorPrefix });
  if (/^0\.[0-4]\./.test(version)) throw egressUnsupported(errorPrefix);
}

/** Asks on a terminal, and otherwise warns, before an edit restricts an open template that has spaces. */
export async function confirmRestriction(
  io: Io,
  options: YesOption,
  { template, changes }: { readonly template: Fields; readonly changes: Fields },
): Promise<void> {
  const { egress, usage, deployed } = template;
  if (egress !== "open" || !restricts(changes) || !usage) return;
  const effect = "Restricting the template stops its open spaces. Each then needs an update, which discards files " +
    `outside volumes (spaces: ${usage}, running: ${deployed})`;
  if (willAsk(io, options)) await confirmOnTerminal(io, options, `${effect}. Restrict it?`);
  else io.stderr(`Warning: ${effect}\n`);
}

function restricts({ egress = "open" }: Fields): boolean {
  return String(egress).trim().toLowerCase() !== "open";
}
