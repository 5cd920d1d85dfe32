import { Counter, type Registry } from "prom-client";
import type { Accounts } from "../../../model/accounts/mod.ts";

/** Adds the counters that reveal password guessing and gaps in the audit log. */
export function addSecurityMetrics(registry: Registry, accounts: Accounts): void {
  new Counter({
    name: "knot_auth_failures_total",
    help: "Rejected passwords, one-time codes and setup tokens, by cause.",
    labelNames: ["cause"],
    registers: [registry],
    collect() {
      // Every cause has a series from the start, or Prometheus would miss the increase from nothing to the first burst.
      this.reset();
      for (const [cause, count] of Object.entries(accounts.failedAttempts.counts)) this.inc({ cause }, count);
    },
  });
  new Counter({
    name: "knot_audit_entries_dropped_total",
    help: "Audit entries that were lost because the disk did not accept them.",
    registers: [registry],
    collect() {
      this.reset();
      this.inc(accounts.droppedAuditEntries());
    },
  });
}
