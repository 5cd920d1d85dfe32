import type { Environment, FileFacts, ReadFile } from "../config/mod.ts";
import type { RawTerminal } from "./raw_terminal.ts";

/** Everything a command touches outside itself, so that tests can run commands without a process. */
export interface Io {
  readonly env: Environment;
  readonly cwd: string;
  readonly home: string | undefined;
  readonly readFile: ReadFile;
  /** Whose the file, folder or link at this path is; undefined where there is none, and on systems without such owners. */
  readonly factsAt: (path: string) => FileFacts | undefined;
  /** Writes all of `text` before it returns; a reader that has gone away is no error. */
  readonly stdout: (text: string) => void;
  readonly stderr: (text: string) => void;
  /** Output of other programs, as it comes. */
  readonly writeBytes: (stream: "stdout" | "stderr", bytes: Uint8Array) => void;
  /** Nobody reads standard output any more, as with `| head`. */
  readonly hasNoReader: () => boolean;
  /** Standard input, as it comes. */
  readonly inputBytes: () => ReadableStream<Uint8Array>;
  readonly isFolder: (path: string) => boolean;
  /** A file or folder as a tar archive, with `name` as its first part. @throws {Deno.errors.NotFound} */
  readonly packFiles: (path: string, name: string) => ReadableStream<Uint8Array>;
  /**
   * Extracts a tar archive. `name` replaces the first segment of each path. Returns the symbolic links that could
   * not be created.
   */
  readonly unpackFiles: (archive: ReadableStream<Uint8Array>, folder: string, name?: string) => Promise<string[]>;
  readonly openFile: (path: string) => ReadableStream<Uint8Array>;
  /** Writes a file that only this user can read. One that exists is replaced when all is there. */
  readonly saveFile: (path: string, bytes: ReadableStream<Uint8Array>) => Promise<void>;
  /** Whether a person reads standard output, and types at standard input. */
  readonly stdoutIsTerminal: boolean;
  readonly stdinIsTerminal: boolean;
  /** Width of the terminal that shows standard output, in characters; undefined where none does. */
  readonly columns: number | undefined;
  /** The first line of standard input, without its end; undefined at the end of input. */
  readonly readLine: () => Promise<string | undefined>;
  /** All of standard input, as text. */
  readonly readInput: () => Promise<string>;
  /** Asks at the terminal without showing what is typed; undefined when cancelled (Ctrl-C, Ctrl-D). */
  readonly readSecret: (prompt: string) => Promise<string | undefined>;
  /** Takes over the terminal, key by key, where a person types. */
  readonly openTerminal: () => RawTerminal;
  /** Makes or replaces a file that only this user can read (mode 600), and its folder where there is none. */
  readonly writePrivateFile: (path: string, text: string) => void;
  readonly removeFile: (path: string) => void;
  /** Opens a file in `editor`, a command line such as `code --wait`, and waits for its end. Returns its exit code. */
  readonly editFile: (editor: string, path: string) => Promise<number>;
  readonly hostname: () => string;
  /** Hears each request to stop (SIGINT, SIGTERM). Returns what unsubscribes. */
  readonly onStopSignal: (listener: () => void) => () => void;
  /** Hears each request to read the configuration anew (SIGHUP). Returns what unsubscribes. */
  readonly onReloadSignal: (listener: () => void) => () => void;
  /** Hears of errors that nobody caught, which then do not end the process. Returns what unsubscribes. */
  readonly onStrayError: (listener: (error: unknown) => void) => () => void;
  /** Ends the process at once. */
  readonly exitNow: (code: number) => void;
  /** Milliseconds since the Unix epoch. */
  readonly nowMs: () => number;
  readonly pause: (delayMs: number) => Promise<void>;
  /** What a host name leads to, by this machine's own resolver; none where it is unknown. */
  readonly addressesOf: (host: string) => Promise<readonly string[]>;
  readonly fetch: (url: string, init: FetchInit) => Promise<Response>;
  readonly openSocket: (url: string, init: Pick<FetchInit, "headers" | "caCerts">) => WebSocket;
}

/** A request that trusts `caCerts` (PEM) besides the public authorities. */
export interface FetchInit {
  /** Default: GET. */
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | ReadableStream<Uint8Array>;
  readonly caCerts?: readonly string[];
  /** For the whole answer. Without it the answer's body comes as a stream, for as long as the server sends. */
  readonly timeoutMs?: number;
}
