import { type MemberStatus as Member, type PeerViews, shareUdp } from "../../ops/admin/mod.ts";
import { tableOf } from "../io/table.ts";

type PeerView = NonNullable<ReturnType<PeerViews["get"]>>[number];

/** Builds a table of each server's (row) view of each peer (column). One-way links appear as asymmetry. */
export function peerViewMatrix(members: readonly Member[], views: PeerViews): string {
  const names = members.map(({ label }) => label);
  const header = ["SEEN BY", ...names];
  const rows = members.map((observer, at) => {
    const held = views.get(observer.id);
    if (held === undefined) return [names[at], ...members.map(() => "no response")];
    return [names[at], ...members.map((member) => member.id === observer.id ? "-" : cellOf(held, observer, member))];
  });
  return tableOf([header, ...rows]);
}

function cellOf(held: readonly PeerView[], observer: Member, { id, metadata }: Member): string {
  const view = held.find((candidate) => candidate.id === id);
  if (view === undefined) return "unknown";
  if (view.state !== "alive") return view.state;
  if (view.path === "relayed") return "alive, indirect";
  const pathNote = view.path === "stream" && shareUdp(observer.metadata, metadata) ? ", TCP only" : "";
  return view.roundTripMs === undefined ? `alive${pathNote}` : `alive ${view.roundTripMs.toFixed(1)} ms${pathNote}`;
}
