import type { Platform } from "../../agent/mod.ts";
import type { Clock } from "../../../base/mod.ts";
import { pipe } from "../../../channels/mod.ts";
import type { Agents } from "../agent/agents.ts";
import type { LocalSpaces } from "../local_spaces.ts";

/** Runs sessions through the driver, for a space that cannot run the agent. Sockets still need the agent, and retry it. */
export function driverPlatform(
  spaceId: string,
  { localSpaces, agents, clock }: { localSpaces: LocalSpaces; agents: Pick<Agents, "of">; clock: Clock },
): Platform {
  const local = () => localSpaces.running(spaceId);
  const agent = () => agents.of(local());
  return {
    clock,
    async spawn({ command, environment, terminal }, { shell }) {
      const program = command === undefined ? { command: [] } : { command: command.toWellFormed(), workdir: "~" };
      const entries = environment?.map((entry) => entry.toWellFormed());
      return await localSpaces.launch(local(), { ...program, environment: entries, terminal }, shell);
    },
    dial: (address) => agent().dial(address),
    listen: (address) => agent().listen(address),
    serveSftp: async (accept) => await pipe(await agent().sftp(), accept()),
  };
}
