/** What a space reports about its dev container. The repository controls these values, so each is bounded. */
import { z } from "zod";
import { line } from "../../base/mod.ts";

const ENTRIES_MAX = 100;

const ForwardedPort = z.object({
  port: z.int().min(1).max(65_535),
  name: line.max(64).catch(""),
  protocol: z.enum(["http", "https"]).catch("http"),
});

/** Parses a list, dropping its invalid entries. */
function validEntries<T>(entry: z.ZodType<T>) {
  return z.array(z.unknown()).catch([])
    .transform((entries) => entries.slice(0, ENTRIES_MAX).flatMap((value) => entry.safeParse(value).data ?? []));
}

/** Parses the `devcontainer` register, which only the host writes. Null unless a dev container was started. */
export const DevContainerRegister = z.object({
  /** Its ID in the space's own engine. */
  container_id: z.string().regex(/^\w{1,64}$/),
  started_at: line.max(64),
  /** How its `postStartCommand` has failed, possibly long after the setup. Empty otherwise. */
  start_error: line.max(256).catch(""),
  /** The workspace folder inside it. */
  directory: z.string().regex(/^\/\P{C}{0,1024}$/u),
  ports: validEntries(ForwardedPort),
  /** IDs of editor extensions, optionally with a version. */
  extensions: validEntries(z.string().max(128).regex(/^\w[\w-]*\.[\w.@-]+$/)),
}).nullable().catch(null);

/** A running dev container. */
export type DevContainer = NonNullable<z.output<typeof DevContainerRegister>>;

/** The options of a rebuild. */
export const RebuildRequest = z.object({ no_cache: z.boolean().default(false) });

/** Parses the `rebuild` register. `request` is the setup request that rebuilds. */
export const RebuildRegister = RebuildRequest.extend({ request: z.string() }).nullable().catch(null);
