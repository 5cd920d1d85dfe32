/** Assembles `spaces`, `reconciler`, `drivers` and `connect` into the subsystem that the server and the simulator run. */
export { createSpaces, type Spaces, type SpacesDeps } from "./hosting.ts";
export type { UnusedVolume } from "../reconciler/mod.ts";
