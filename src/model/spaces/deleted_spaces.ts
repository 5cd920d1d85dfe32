import { z } from "zod";
import type { Write } from "../../cluster/node/mod.ts";
import { type Space, SpaceFields } from "./space.ts";
import type { VolumeLoss } from "./volume_state.ts";

/** How long a deleted space keeps its volumes, in running time of the host, so that downtime deletes nothing. */
export const RETENTION_MS = 7 * 24 * 3_600_000;

/** Schema of the fields that an undelete restores. Its `repo` is not masked. */
export const RestorableFields = z.preprocess(
  (fields) => fields instanceof Object && "clone_url" in fields ? { ...fields, repo: fields.clone_url } : fields,
  SpaceFields.omit({ zone: true, node_id: true, volume_data: true, wanted: true })
    .extend({ upstream_container_id: z.string().catch(""), repo: z.string().catch("") }),
);

/** A deleted space whose volumes are still on this server. */
export interface DeletedSpace {
  readonly space_id: string;
  readonly space: z.output<typeof RestorableFields>;
  /** Runtime names of the volumes, by the names that the template rendered. */
  readonly volumes: Readonly<Record<string, string>>;
  /** Running time of the host since the deletion. */
  readonly deleted_ms: number;
  /** The report of lost volumes that its owner had not dismissed. */
  readonly loss?: VolumeLoss | null;
  /** Its outbound access was restricted, by its template or its own policy. */
  readonly was_restricted?: boolean;
  /** Set for a fork or recovered space that was deleted before it had its files. */
  readonly pending_seed?: Space["seed"] | null;
}

/** The host's records of deleted spaces. */
export interface DeletedSpaces {
  /** Lists the spaces that can be restored, optionally those of one user. */
  deleted(userId?: string): DeletedSpace[];
  /** Returns the writes that give a deleted space's volumes to a new space, and that space's `volume_data`. */
  handOver(oldId: string, newId: string): { readonly writes: Write[]; readonly volume_data: Space["volume_data"] };
}
