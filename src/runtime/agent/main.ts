/**
 * The agent's entry point inside a space. It starts in the home directory, detaches, and exits once it is unused. Its
 * last argument is the ID of a process that has the image's environment.
 */
import { describeAccount } from "./linux/account.ts";
import { acceptBridges } from "./linux/bridges.ts";
import { becomeDaemon, hasChildren } from "./linux/children.ts";
import { releaseMemory } from "./linux/memory.ts";
import { descendantCpuMs, environmentOf } from "./linux/process_table.ts";
import { LinuxProcess } from "./linux/process.ts";
import { READY_LINE } from "./protocol.ts";
import { Agent } from "./serve.ts";
import { localSockets } from "./sockets.ts";

const SAMPLE_INTERVAL_MS = 10_000;
/** The share of one core from which jobs count as active. Clocks, `top` and idle language servers stay below it. */
const ACTIVE_CPU_SHARE = 0.03;

const imageEnvironment = environmentOf(Number(Deno.args.at(-1)));
const account = describeAccount();
becomeDaemon();
const agent: Agent = new Agent({
  ...localSockets(Deno.cwd()),
  spawn(request, login) {
    agent.setHasProcesses(true);
    const environment = [...imageEnvironment, ...login.environment];
    return Promise.try(() => new LinuxProcess(request, { ...login, environment }));
  },
  clock: {
    monotonicMs: () => performance.now(),
    after(delayMs, callback) {
      const timer = setTimeout(callback, delayMs);
      return () => clearTimeout(timer);
    },
  },
}, {
  // Only a new agent gets new groups, as after `usermod -aG docker`. The server starts one and repeats the login.
  onFirstLogin() {
    if (describeAccount() !== account && !hasChildren()) Deno.exit(0);
  },
});
acceptBridges((bridge) => void agent.serve(bridge, { reuseWriteBuffer: true }));

let previousCpuMs = 0;
setInterval(() => {
  const cpuMs = hasChildren() ? descendantCpuMs() : previousCpuMs;
  if (cpuMs - previousCpuMs >= ACTIVE_CPU_SHARE * SAMPLE_INTERVAL_MS) agent.recordActivity();
  previousCpuMs = cpuMs;
  agent.setHasProcesses(hasChildren());
  if (agent.isUnused) Deno.exit(0);
  releaseMemory();
}, SAMPLE_INTERVAL_MS);

// A failure in one session must not end the others. Nothing reads the agent's output from here on, so the server logs it.
for (const type of ["error", "unhandledrejection"] as const) {
  addEventListener(type, (event) => {
    event.preventDefault();
    agent.recordUncaughtError("reason" in event ? event.reason : event.error);
  });
}
Deno.stdout.writeSync(new TextEncoder().encode(`${READY_LINE}\n`));
