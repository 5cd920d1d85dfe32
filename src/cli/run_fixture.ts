import type { KnotConfig } from "../config/mod.ts";
import type { AdminConnector } from "./admin/connection.ts";
import type { Io } from "./io/io.ts";
import type { Backend } from "./commands.ts";
import { run } from "./run.ts";
import type { RunningServer } from "./server/server.ts";

/** The result of a command. */
export interface Ran {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** A fake environment for commands. Omitted parts are empty. */
export interface World {
  readonly io?: Partial<Io>;
  readonly startServer?: Backend["startServer"];
  readonly admin?: Partial<AdminConnector>;
  /** By absolute path; the working directory is `/work`. */
  readonly files?: Readonly<Record<string, string>>;
}

/** Creates the I/O of a fake environment. It appends its output to `out` and `err`. */
export function fakeIo(world: World, out: string[] = [], err: string[] = []): Io {
  return {
    env: {},
    cwd: "/work",
    home: undefined,
    readFile: (path) => {
      const text = world.files?.[path];
      if (text === undefined) throw new Deno.errors.NotFound("No such file or directory (os error 2)");
      return text;
    },
    ownershipOf: () => undefined,
    stdout: (text) => void out.push(text),
    stderr: (text) => void err.push(text),
    stdoutIsTerminal: false,
    stdinIsTerminal: false,
    columns: undefined,
    readLine: () => Promise.resolve(undefined),
    readInput: () => Promise.resolve(""),
    readSecret: () => Promise.resolve(undefined),
    writePrivateFile: () => {},
    removeFile: () => {},
    editFile: () => Promise.resolve(0),
    hostname: () => "laptop",
    onStopSignal: () => () => {},
    onInterrupt: () => () => {},
    onReloadSignal: () => () => {},
    onUncaughtError: () => () => {},
    exitNow: () => {},
    nowMs: () => 0,
    pause: () => Promise.resolve(),
    writeBytes: (stream, bytes) => void (stream === "stdout" ? out : err).push(new TextDecoder().decode(bytes)),
    sendOutput: (bytes) => Promise.resolve(void out.push(new TextDecoder().decode(bytes))),
    hasNoReader: () => false,
    inputBytes: () => new Blob([]).stream(),
    isDirectory: () => false,
    packFiles: () => new Blob([]).stream(),
    unpackFiles: () => Promise.resolve([]),
    openFile: () => new Blob([]).stream(),
    saveFile: () => Promise.resolve(),
    addressesOf: () => Promise.resolve([]),
    fetch: () => Promise.reject(new TypeError("no network")),
    openSocket: () => {
      throw new TypeError("no network");
    },
    openTerminal: () => {
      throw new Error("no terminal");
    },
    ...world.io,
  };
}

/** Runs a command line in a fake environment. */
export async function runIn(world: World, ...args: string[]): Promise<Ran> {
  const out: string[] = [], err: string[] = [], io = fakeIo(world, out, err);
  const backend: Backend = {
    startServer: world.startServer ?? (() => Promise.reject(new Error("no server"))),
    admin: {
      connect: () => Promise.resolve(undefined),
      hasData: () => Promise.resolve(true),
      openOffline: () => Promise.reject(new Error("no store")),
      checkOffline: () => Promise.reject(new Error("no store")),
      inspectOffline: () => Promise.reject(new Error("no machine")),
      ...world.admin,
    },
  };
  const code = await run(args, io, backend);
  return { code, stdout: out.join(""), stderr: err.join("") };
}

/** Creates a fake server that exits with code 0 when it is stopped. `finish` also makes it exit. */
export function fakeServer() {
  const finished = Promise.withResolvers<number>();
  const state: { config?: KnotConfig; stops: number; renewals: number } = { stops: 0, renewals: 0 };
  const started = Promise.withResolvers<void>();
  const running: RunningServer = {
    url: "http://127.0.0.1:3000",
    finished: finished.promise,
    stop: () => {
      state.stops++;
      finished.resolve(0);
      return Promise.resolve();
    },
    renewCertificates: () => {
      state.renewals++;
      return true;
    },
  };
  const startServer: Backend["startServer"] = (config) => {
    state.config = config;
    started.resolve();
    return Promise.resolve(running);
  };
  return { state, startServer, started: started.promise, finish: finished.resolve };
}
