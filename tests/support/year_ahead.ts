/** Runs `main.ts` with a wall clock that is a year ahead, until SIGUSR2 corrects it. */
const now = Date.now;
let aheadMs = 365 * 86_400_000;
Date.now = () => now() + aheadMs;
Deno.addSignalListener("SIGUSR2", () => aheadMs = 0);
await import("../../main.ts");
