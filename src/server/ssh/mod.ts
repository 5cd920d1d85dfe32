/**
 * SSH on a server: logins to its listener and through tunnels, and the relay for sessions whose SSH ends in the CLI.
 *
 * @module
 */
export { SshServer } from "./server.ts";
export type { RelayClient } from "./relay.ts";
