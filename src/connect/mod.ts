/** Authorized access to the inside of a space, on this server or through another: commands, terminals, ports and files. */
export * from "./connection.ts";
export { connectOverLinks } from "./remote/client.ts";
export { serveSpaceConnections } from "./remote/host.ts";
