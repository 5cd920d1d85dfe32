/**
 * The server side of the SSH protocol, without users or records. It maps channels to the operations of a session, so
 * spaces need no sshd. It runs on servers, and in the CLI for connections that resume.
 *
 * @module
 */
export { authenticate } from "./authentication.ts";
export { SshConnection } from "./connection.ts";
export { ed25519Key } from "./ed25519_key.ts";
export type { SshTarget } from "./forwarding.ts";
export { deriveHostKey, type HostKey } from "./host_key.ts";
export { loadLibrary, type SshLibrary } from "./library.ts";
export { SftpGate } from "./sftp_gate.ts";
export { SshTransport } from "./transport.ts";
export { LoginWait } from "./login_wait.ts";
