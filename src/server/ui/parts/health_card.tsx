import type { Child, FC } from "hono/jsx";
import { type NodeStatus, serverName, settingsSummary } from "../../../cluster/node/mod.ts";
import { clusterSummary } from "../cluster_summary.ts";
import { asSentence } from "../form_errors.ts";

/** A problem that needs attention, with an optional action. */
export interface Alert {
  readonly tone: "warn" | "bad";
  readonly title: string;
  readonly detail: Child;
  readonly step?: { readonly label: string; readonly path: string };
}

/** A condition that resolves without operator action if it does not hold yet. */
export interface HealthCheck {
  readonly isOk: boolean;
  readonly text: string;
}

/** Further alerts probably share a cause and are only counted. */
const ALERTS_SHOWN_MAX = 20;

/** Converts the cluster's problems to alerts. */
export function clusterAlerts({ problems }: NodeStatus): Alert[] {
  return problems.map(({ severity, message, detail, remedy }) => ({
    tone: severity === "error" ? "bad" : "warn",
    title: message,
    detail: detail === undefined ? remedy : `${asSentence(detail)} ${remedy}`,
  }));
}

/** A card with the alerts or, if there are none, the results of the health checks. */
export const HealthCard: FC<{ needs: readonly Alert[]; checks: readonly HealthCheck[] }> = ({ needs, checks }) => (
  <section class="sheet" aria-labelledby="needs">
    <div class="card-head">
      <h2 id="needs">
        {needs.length > 0 ? "Needs attention" : checks.every(({ isOk }) => isOk) ? "Healthy" : "Converging"}
      </h2>
    </div>
    {needs.length === 0
      ? (
        <ul class="choices body">
          {checks.map(({ text, isOk }) => <li class={`state ${isOk ? "good" : "warn"}`}>{text}</li>)}
        </ul>
      )
      : (
        <ul class="list">
          {needs.slice(0, ALERTS_SHOWN_MAX).map(({ tone, title, detail, step }) => (
            <li>
              <span class={`state ${tone}`}></span>
              <div class="grow">
                <strong>{title}</strong>
                <small>{detail}</small>
              </div>
              {step === undefined ? null : <a class="button" href={step.path}>{step.label}</a>}
            </li>
          ))}
          {needs.length > ALERTS_SHOWN_MAX ? <li>{`And ${needs.length - ALERTS_SHOWN_MAX} more.`}</li> : null}
        </ul>
      )}
  </section>
);

/** Summarizes liveness, replication and versions for a cluster without alerts. */
export function clusterChecks(status: NodeStatus): HealthCheck[] {
  const { alive, total, inSync } = clusterSummary(status);
  const check = (count: number, condition: string): HealthCheck => {
    if (count < total) return { isOk: false, text: `${count} of ${total} servers ${condition}` };
    return { isOk: true, text: `${total === 1 ? "This server is" : `All ${total} servers are`} ${condition}` };
  };
  const members = status.members.filter(({ state }) => state !== "left");
  const versions = [...new Set(members.map(({ metadata }) => metadata?.version ?? "unknown"))].sort();
  return [
    check(alive, "alive"),
    check(inSync, "in sync"),
    { isOk: true, text: `Running ${versions.length === 1 ? "version" : "versions"} ${versions.join(", ")}` },
    ...total > 1 ? [settingsCheck(status)] : [],
  ];
}

function settingsCheck({ members, problems }: NodeStatus): HealthCheck {
  const bySummary = Map.groupBy(members, (member) => settingsSummary(member, problems));
  const findings = (["different", "unknown"] as const).filter((summary) => bySummary.has(summary))
    .map((summary) => `${summary} on ${bySummary.get(summary)!.map(serverName).join(", ")}`);
  return {
    isOk: !bySummary.has("different"),
    text: `Settings are ${findings.join(", and ") || "the same on all servers"}`,
  };
}
