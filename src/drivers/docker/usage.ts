import { z } from "zod";
import type { EngineClient } from "./client.ts";
import { named } from "./containers.ts";
import type { Engine } from "./engine.ts";

const CPU = z.object({
  cpu_usage: z.object({ total_usage: z.number() }),
  system_cpu_usage: z.number().optional(),
  online_cpus: z.number().optional(),
});
const STATS = z.object({
  cpu_stats: CPU,
  precpu_stats: CPU,
  memory_stats: z.object({
    usage: z.number().optional(),
    stats: z.record(z.string(), z.number()).nullish(),
  }),
});
const LIMITS = z.object({ HostConfig: z.object({ Memory: z.number() }) });

/** Measures containers. */
export function usageCalls(client: EngineClient): Pick<Engine, "usage"> {
  return {
    async usage(id) {
      const aim = `measure container ${named(id)}`;
      // The engine compares two samples: this takes a second or two.
      const [stats, { HostConfig }] = await Promise.all([
        client.json(STATS, { aim, path: `/containers/${id}/stats`, query: { stream: "false" } }),
        client.json(LIMITS, { aim, path: `/containers/${id}/json` }),
      ]);
      return {
        cpuPercent: cpuPercent(stats),
        memoryBytes: memoryBytes(stats),
        // The statistics have the machine's memory where there is no limit.
        memoryLimitBytes: HostConfig.Memory,
      };
    },
  };
}

function cpuPercent({ cpu_stats: now, precpu_stats: before }: z.output<typeof STATS>): number {
  const used = now.cpu_usage.total_usage - before.cpu_usage.total_usage;
  const passed = (now.system_cpu_usage ?? 0) - (before.system_cpu_usage ?? 0);
  return passed > 0 && used > 0 ? used / passed * (now.online_cpus ?? 1) * 100 : 0;
}

/** Without files that the kernel keeps at hand and gives up when memory is short: as `docker stats` has it. */
function memoryBytes({ memory_stats: { usage = 0, stats } }: z.output<typeof STATS>): number {
  const atHand = stats?.total_inactive_file ?? stats?.inactive_file ?? 0;
  return atHand < usage ? usage - atHand : usage;
}
