/**
 * Starts, queries and stops real knot servers on loopback, for the demo, the smoke test and the test suites. Runs the
 * executable in KNOT_BINARY, or else the source.
 */
export { ApiClient } from "./api_client.ts";
export { renewCertificate, serialAt } from "./certificates.ts";
export { ADMIN, Cluster, type ClusterOptions, ZONES } from "./cluster.ts";
export { FatalCheckError, timed, until } from "./deadline.ts";
export { freePorts } from "./free_ports.ts";
export {
  denoDir,
  type Finished,
  knot,
  knotCommand,
  knotCommandLine,
  type KnotOptions,
  KnotProcess,
} from "./knot_process.ts";
export { ProgressWatch, Stalled } from "./progress_watch.ts";
export { type ClusterTransport, Server, STOP_TIMEOUT_MS } from "./server.ts";
export { withServer } from "./single_server.ts";
