import { z } from "zod";
import type { Node } from "../node/mod.ts";
import type { RecordView } from "../records/mod.ts";
import { PortVisibilities, type PortVisibility, readShares, type Share } from "./shares.ts";

const text = z.string().catch("");

const WantedFields = z.object({
  run: z.boolean(),
  /** New with each click, so that "restart" and "try again" can be said; "" for a space that nobody has started yet. */
  request: z.string(),
  /** What runs is stopped first. */
  restart: z.boolean(),
  /** The container is made anew, from the template as it is now. What is outside of its volumes is lost. */
  renew: z.boolean(),
});

/** What people want of a space. One register: whoever clicks last is obeyed, on whichever server. */
export type DesiredState = Readonly<z.output<typeof WantedFields>>;

/** Of a space that nobody has started yet. */
export const NEVER_STARTED: DesiredState = { run: false, request: "", restart: false, renew: false };

const StateFields = z.object({
  server: z.string(),
  /** Of the {@link DesiredState} that it answers. */
  request: z.string(),
  /** Where a space is on its way. `restarting` ends in `starting`, `stopping` in `stopped`. */
  phase: z.enum(["starting", "running", "restarting", "stopping", "stopped", "failed"]),
  /** For people: why it failed, or ended without being asked to; else "". */
  reason: text,
  /** Since when it is in this phase, in ms since the epoch. */
  since_ms: z.number().catch(0),
  engine: z.enum(["docker", "podman", ""]).catch(""),
  container_id: text,
  /** Of its container, see `Builder.madeFrom`. */
  made_from: text,
  /** Of its container; "" where there is none, or an older version made it. */
  template_id: text,
  /** It has run before, on this server. */
  has_started: z.boolean().catch(false),
  /** `unknown`: there is no check, or none has ended yet. `unchecked`: the image lacks what the check needs. */
  health: z.enum(["unknown", "unchecked", "well", "ill"]).catch("unknown"),
  /** Why the update that it answers could not be made; else "". The space has its container from before then. */
  update_failed: text,
});

/** What is, as the space's server says. No other server writes it. */
export type ObservedState = Readonly<z.output<typeof StateFields>>;

/** Where a space is on its way. */
export type Phase = ObservedState["phase"];

/** What the health check of a running space says. */
export interface Health {
  readonly kind: ObservedState["health"];
  /** For people: what is wrong; else "". */
  readonly reason: string;
}

/** What people write of a space. What cannot be read, from a newer version, counts as not written. */
export const SpaceFields = z.object({
  user_id: text,
  name: text,
  description: text,
  note: text,
  template_id: text,
  shell: text,
  icon_url: text,
  zone: text,
  /** The server where it runs. */
  node_id: text,
  custom_fields: z.array(z.object({ name: z.string(), value: z.string() })).catch([]),
  /** Volumes that it took over: by the name that its template gives, the one that the engine has. */
  volume_data: z.record(z.string(), z.object({ id: z.string(), type: z.string() })).catch({}),
  wanted: WantedFields.catch(NEVER_STARTED),
});

/** A space as it is stored. Names are those of the REST API. */
export interface Space extends Readonly<z.output<typeof SpaceFields>> {
  readonly space_id: string;
  readonly state: ObservedState | undefined;
  readonly shares: readonly Share[];
  /** Visibility that the owner chose, by port. `portVisibility()` applies the template's maximum. */
  readonly port_visibility: Readonly<Record<string, PortVisibility>>;
  readonly created_at_ms: number;
  /** Another space of its owner has its name, since a partition. */
  readonly in_conflict: boolean;
  readonly version: string;
}

/** By the view that they were read from: a changed record has another one. */
const known = new WeakMap<RecordView, Space>();

/** A record as a space. */
export function spaceOf(node: Pick<Node, "inConflict">, record: RecordView): Space {
  const inConflict = node.inConflict("space", record.id);
  let space = known.get(record);
  if (space?.in_conflict !== inConflict) known.set(record, space = { ...readSpace(record), in_conflict: inConflict });
  return space;
}

function readSpace(record: RecordView): Omit<Space, "in_conflict"> {
  return {
    space_id: record.id,
    ...SpaceFields.parse(record.fields),
    state: StateFields.safeParse(record.fields.state).data,
    shares: readShares(record),
    port_visibility: PortVisibilities.parse(record.fields.port_visibility),
    created_at_ms: record.createdAtMs,
    version: record.version,
  };
}

/** For people: why a space is not as they want it, or ended without being asked to; else "". */
export function reasonOf({ state }: Pick<Space, "state">): string {
  if (state === undefined || state.reason !== "" || state.update_failed === "") return state?.reason ?? "";
  return `It could not be updated, and goes on with its container from before: ${state.update_failed}`;
}

/** It was given another template since its container was made: somebody's next start makes a new one. */
export function hasNewTemplate({ template_id, state }: Pick<Space, "template_id" | "state">): boolean {
  return ![undefined, "", template_id].includes(state?.template_id);
}

/** How a space looks to people. `waiting`: its server has not answered the last click, and is not reached. */
export type SpaceStatus = "stopped" | "starting" | "running" | "stopping" | "failed" | "waiting";

/** Joins what is wanted with what is. */
export function statusOf({ wanted, state }: Pick<Space, "wanted" | "state">, isReached = true): SpaceStatus {
  const phase = state?.phase ?? "stopped";
  if (wanted.request !== (state?.request ?? "")) {
    if (!isReached) return "waiting";
    if (wanted.run) return "starting";
    return phase === "stopped" || phase === "failed" ? "stopped" : "stopping";
  }
  return phase === "restarting" ? "starting" : phase;
}
