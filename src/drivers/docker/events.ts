import { z } from "zod";
import type { EngineClient } from "./client.ts";
import { containerCalls, labelFilter } from "./containers.ts";
import type { Engine } from "./engine.ts";
import { jsonLines } from "./stream.ts";

/** Started, ended, gone. Podman has names of its own for the latter two. */
const ACTIONS = ["start", "die", "died", "destroy", "remove"];

const EVENT = z.object({
  Actor: z.object({ ID: z.string(), Attributes: z.record(z.string(), z.string()).nullish() }),
});

/** Tells when containers change. */
export function eventCalls(client: EngineClient): Pick<Engine, "events"> {
  const { container } = containerCalls(client);
  return {
    async *events(labels, signal) {
      const filters = { type: ["container"], event: ACTIONS, label: labelFilter(labels) };
      const call = { aim: "tell of changes", path: "/events", query: { filters: JSON.stringify(filters) }, signal };
      if (signal.aborted) return;
      const pieces = await client.open(call);
      try {
        for await (const { Actor } of jsonLines(pieces, EVENT, client, call)) {
          // Docker tells of an end before it lists it. It answers for the container itself only after that.
          await container(Actor.ID);
          yield { containerId: Actor.ID, labels: Actor.Attributes ?? {} };
        }
      } catch {
        // The signal, or a broken line: both are the end.
      }
    },
  };
}
