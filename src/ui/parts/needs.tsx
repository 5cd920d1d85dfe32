import type { Child, FC } from "hono/jsx";
import type { MemberStatus, NodeStatus } from "../../node/mod.ts";
import { clusterSummary, serverName } from "../cluster_summary.ts";
import { asSentence } from "../refusal.ts";
import { Moment } from "./moment.tsx";

/** Something that a person has to look at, and the next step. */
export interface Need {
  readonly tone: "warn" | "bad";
  readonly title: string;
  readonly detail: Child;
  readonly step?: { readonly label: string; readonly path: string };
}

/** More than this is one trouble and not many. */
const NEEDS_SHOWN_MAX = 20;

/** What is wrong with the servers, the worst first. A server that is catching up needs nobody. */
export function clusterNeeds({ store, members, damagedRows }: NodeStatus, nowMs: number): Need[] {
  const needs = members.flatMap((member) => needOf(member, nowMs) ?? []);
  needs.push(...members.flatMap((member) => certificateWarning(member, nowMs) ?? []));
  if (store.kind === "refusing") {
    needs.push({
      tone: "bad",
      title: "This server is read-only",
      detail: "Its disk is not writable. See the server log for the cause.",
    });
  }
  if (damagedRows > 0) {
    needs.push({
      tone: "bad",
      title: "This server's database has corrupt rows",
      detail: "Run “knot admin check” on the server, and see docs/troubleshooting.md.",
    });
  }
  return needs.toSorted((a, b) => a.tone.localeCompare(b.tone));
}

/** Automated renewals run about a month before expiry, so less than this means that they fail. */
const CERTIFICATE_WARNING_MS = 14 * 86_400_000;

function certificateWarning(member: MemberStatus, nowMs: number): Need | undefined {
  const expiresAtMs = member.metadata?.services?.certificateExpiresAtMs;
  if (expiresAtMs === undefined || expiresAtMs - nowMs > CERTIFICATE_WARNING_MS) return undefined;
  const hasExpired = expiresAtMs <= nowMs;
  const date = new Date(expiresAtMs).toISOString().slice(0, 10);
  return {
    tone: hasExpired ? "bad" : "warn",
    title: `The TLS certificate of ${serverName(member)} ${hasExpired ? "expired" : "expires"} on ${date}`,
    detail: "Replace its certificate files, or check its log for ACME errors.",
  };
}

function needOf(member: MemberStatus, nowMs: number): Need | undefined {
  const name = serverName(member);
  if (member.state === "dead") {
    const contact = <Moment atMs={member.lastContactMs} nowMs={nowMs} never="never" isPast />;
    return {
      tone: "bad",
      title: `${name} is unreachable`,
      detail: (
        <>
          Last contact: {contact}.{member.problem === undefined ? "" : ` ${asSentence(member.problem)}`}{" "}
          Check that the host is up, then check its knot log.
        </>
      ),
    };
  }
  if (member.state === "suspect") {
    return {
      tone: "warn",
      title: `${name} is not responding`,
      detail: "Other servers are probing it to confirm the failure.",
    };
  }
  if (member.state !== "alive" || member.problem === undefined) return undefined;
  const detail = asSentence(member.problem);
  return member.isForeign
    ? { tone: "bad", title: `${name} is not replicating`, detail }
    : { tone: "warn", title: `${name} has a problem`, detail };
}

/** What needs somebody, or `wellness`: what was looked at and is well. */
export const Needs: FC<{ needs: readonly Need[]; wellness: readonly string[] }> = ({ needs, wellness }) => (
  <section class="sheet" aria-labelledby="needs">
    <div class="card-head">
      <h2 id="needs">{needs.length === 0 ? "Healthy" : "Needs attention"}</h2>
    </div>
    {needs.length === 0
      ? <ul class="choices body">{wellness.map((text) => <li class="state good">{text}</li>)}</ul>
      : (
        <ul class="list">
          {needs.slice(0, NEEDS_SHOWN_MAX).map(({ tone, title, detail, step }) => (
            <li>
              <span class={`state ${tone}`}></span>
              <div class="grow">
                <strong>{title}</strong>
                <small>{detail}</small>
              </div>
              {step === undefined ? null : <a class="button" href={step.path}>{step.label}</a>}
            </li>
          ))}
          {needs.length > NEEDS_SHOWN_MAX ? <li>{`And ${needs.length - NEEDS_SHOWN_MAX} more.`}</li> : null}
        </ul>
      )}
  </section>
);

/** What is well with a cluster of which nothing needs anybody. */
export function clusterWellness(status: NodeStatus): string[] {
  const { alive, total, inSync } = clusterSummary(status);
  const versions = new Set(
    status.members.flatMap(({ state, metadata }) => state === "alive" ? metadata ?? [] : [])
      .map(({ version }) => version),
  );
  const answering = total === 1 ? "This server is alive" : `All ${total} servers are alive`;
  return [
    ...(alive === total ? [answering] : []),
    ...(inSync === total ? [`All ${status.recordCount.toLocaleString("en")} records are in sync`] : []),
    ...(versions.size === 1 ? [`All servers run version ${[...versions][0]}`] : []),
  ];
}
