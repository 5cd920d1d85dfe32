import type { Environment, FileOwnership, ReadFile } from "../../config/mod.ts";
import type { RawTerminal } from "./raw_terminal.ts";

/** The CLI's interface to the operating system. Tests substitute a fake. */
export interface Io {
  readonly env: Environment;
  readonly cwd: string;
  readonly home: string | undefined;
  readonly readFile: ReadFile;
  /** Returns a path's ownership, or undefined if it is missing or the platform has no UIDs. */
  readonly ownershipOf: (path: string) => FileOwnership | undefined;
  /** Writes synchronously and ignores a broken pipe. */
  readonly stdout: (text: string) => void;
  readonly stderr: (text: string) => void;
  /** Writes raw output from another program. */
  readonly writeBytes: (stream: "stdout" | "stderr", bytes: Uint8Array) => void;
  /** Writes to standard output without blocking, for a reader that may itself wait for its output to be read. */
  readonly sendOutput: (bytes: Uint8Array) => Promise<void>;
  /** Checks whether standard output is a broken pipe, as after `| head`. */
  readonly hasNoReader: () => boolean;
  /** Streams standard input. */
  readonly inputBytes: () => ReadableStream<Uint8Array>;
  readonly isDirectory: (path: string) => boolean;
  /** Streams a file or directory as a tar archive rooted at `name`. Throws `NotFound` if it is missing. */
  readonly packFiles: (path: string, name: string) => ReadableStream<Uint8Array>;
  /**
   * Extracts a tar archive. `name` replaces the first segment of each path. Returns the symbolic links that could
   * not be created.
   */
  readonly unpackFiles: (archive: ReadableStream<Uint8Array>, directory: string, name?: string) => Promise<string[]>;
  readonly openFile: (path: string) => ReadableStream<Uint8Array>;
  /** Atomically writes a stream to a file with mode 600. */
  readonly saveFile: (path: string, bytes: ReadableStream<Uint8Array>) => Promise<void>;
  /** Whether the stream is a TTY. */
  readonly stdoutIsTerminal: boolean;
  readonly stdinIsTerminal: boolean;
  /** Terminal width, if standard output is a TTY. */
  readonly columns: number | undefined;
  /** Reads one line from standard input, without its line ending. Returns undefined at EOF. */
  readonly readLine: () => Promise<string | undefined>;
  /** Reads all of standard input as a string. */
  readonly readInput: () => Promise<string>;
  /** Prompts without echo. Returns undefined on Ctrl-C or Ctrl-D. */
  readonly readSecret: (prompt: string) => Promise<string | undefined>;
  /** Switches the terminal to raw mode. */
  readonly openTerminal: () => RawTerminal;
  /** Writes a file with mode 600, creating its directory if necessary. */
  readonly writePrivateFile: (path: string, text: string) => void;
  readonly removeFile: (path: string) => void;
  /** Opens a file in `editor`, a command line such as `code --wait`, and returns the editor's exit code. */
  readonly editFile: (editor: string, path: string) => Promise<number>;
  readonly hostname: () => string;
  /** Subscribes to SIGINT and SIGTERM. Returns an unsubscribe function. */
  readonly onStopSignal: (listener: () => void) => () => void;
  /** Runs the listener on Ctrl-C, which then ends the process as usual. Returns an unsubscribe function. */
  readonly onInterrupt: (listener: () => void) => () => void;
  /** Subscribes to SIGHUP. Returns an unsubscribe function. */
  readonly onReloadSignal: (listener: () => void) => () => void;
  /** Subscribes to uncaught errors, which then do not terminate the process. Returns an unsubscribe function. */
  readonly onUncaughtError: (listener: (error: unknown) => void) => () => void;
  /** Exits immediately. */
  readonly exitNow: (code: number) => void;
  /** Milliseconds since the Unix epoch. */
  readonly nowMs: () => number;
  /** Waits for the delay, or until `signal` aborts. */
  readonly pause: (delayMs: number, signal?: AbortSignal) => Promise<void>;
  /** Resolves a hostname with the system resolver. Returns no addresses if it is unknown. */
  readonly addressesOf: (host: string) => Promise<readonly string[]>;
  readonly fetch: (url: string, init: FetchInit) => Promise<Response>;
  /** Returns a socket that is still connecting. */
  readonly openSocket: (url: string, init: SocketInit) => Promise<ClientSocket>;
}

/** A WebSocket to a server. */
export interface ClientSocket extends WebSocket {
  /** The monotonic time of the last input, even if that did not complete a message. Unknown behind a proxy. */
  readonly receivedAtMs?: number;
}

/** Options of a WebSocket's handshake. */
export type SocketInit = Pick<FetchInit, "headers" | "caCerts">;

/** Request options. `caCerts` (PEM) are trusted in addition to the public CAs. */
export interface FetchInit {
  /** Default: GET. */
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | ReadableStream<Uint8Array>;
  readonly caCerts?: readonly string[];
  /** Timeout for the whole response. Without it, the body is streamed indefinitely. */
  readonly timeoutMs?: number;
  /** Cancels a request that has no timeout. */
  readonly signal?: AbortSignal;
}
