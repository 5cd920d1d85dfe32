import type { Engine } from "../drivers/mod.ts";
import type { Node } from "../node/mod.ts";
import type { Engines } from "./engines.ts";
import type { Space } from "./space.ts";

/** A space's container on this server. */
export interface Place {
  readonly kind: "here";
  readonly engine: Engine;
  readonly containerId: string;
}

/** Where a space is to be asked. */
export type Whereabouts =
  | Place
  /** `url`: of its server, or "" where that is not known. */
  | { readonly kind: "elsewhere"; readonly hostname: string; readonly url: string }
  /** It has no container now: `reason` says what to do. */
  | { readonly kind: "nowhere"; readonly reason: string };

/** Finds the container of a space: logs, commands and files are to be had on its own server alone. */
export function whereIs(
  { node_id, state }: Space,
  { node, nodeId, engines }: { node: Node; nodeId: string; engines: Engines },
): Whereabouts {
  if (node_id !== nodeId) {
    const metadata = node.status().members.find(({ id }) => id === node_id)?.metadata;
    return { kind: "elsewhere", hostname: metadata?.hostname ?? node_id, url: metadata?.apiEndpoint ?? "" };
  }
  if (state === undefined || state.container_id === "") {
    return { kind: "nowhere", reason: "The space has no container: start it first" };
  }
  const engine = engines.answering.find(({ name }) => name === state.engine);
  if (engine === undefined) return { kind: "nowhere", reason: "The container engine of this server does not answer" };
  return { kind: "here", engine, containerId: state.container_id };
}
