import { lookup } from "node:dns/promises";
import { statSync } from "node:fs";
import { dirname } from "node:path";
import process from "node:process";
import { BomTextDecoder, decodeText, pause, systemClock } from "../../base/mod.ts";
import type { FileOwnership, ReadFile } from "../../config/mod.ts";
import { packFiles, unpackFiles } from "./archives.ts";
import { httpClients } from "./http_clients.ts";
import type { Io } from "./io.ts";
import { inputInChunks } from "./chunks.ts";
import { openRawTerminal } from "./raw_terminal.ts";
import { readFirstLine, readSecret } from "./terminal.ts";

/** Creates the {@link Io} of the current process. */
export function systemIo(): Io {
  return {
    env: Deno.env.toObject(),
    cwd: workingDirectory(),
    home: Deno.env.get("HOME") || Deno.env.get("USERPROFILE") || undefined,
    readFile,
    ownershipOf,
    stdout: (text) => writeAll(Deno.stdout, text),
    stderr: (text) => writeAll(Deno.stderr, text),
    writeBytes: (stream, bytes) => writeAll(Deno[stream], bytes),
    sendOutput,
    hasNoReader: () => readerHasGone,
    inputBytes: () => inputInChunks(Deno.stdin),
    isDirectory: (path) => statSync(path, { throwIfNoEntry: false })?.isDirectory() ?? false,
    packFiles,
    unpackFiles,
    openFile: (path) => {
      if (Deno.statSync(path).isDirectory) throw new Deno.errors.IsADirectory("Is a directory");
      return Deno.openSync(path).readable;
    },
    saveFile,
    stdoutIsTerminal: Deno.stdout.isTerminal(),
    stdinIsTerminal: Deno.stdin.isTerminal(),
    columns: terminalWidth(),
    readLine: () => readFirstLine(Deno.stdin),
    readInput,
    readSecret: (prompt) => readSecret(prompt, { input: Deno.stdin, write: (text) => writeAll(Deno.stderr, text) }),
    openTerminal: openRawTerminal,
    writePrivateFile,
    removeFile: (path) => Deno.removeSync(path),
    editFile,
    hostname: () => Deno.hostname(),
    onStopSignal,
    onInterrupt,
    onReloadSignal,
    onUncaughtError,
    exitNow: (code) => Deno.exit(code),
    nowMs: systemClock.wallMs,
    pause: (delayMs, signal) => pause(systemClock, delayMs, signal),
    addressesOf: async (host) => (await lookup(host, { all: true }).catch(() => [])).map(({ address }) => address),
    ...httpClients(),
  };
}

/** Far above the few kilobytes of a configuration file or certificate. */
const TEXT_LENGTH_MAX = 16 * 1024 * 1024;

const readFile: ReadFile = (path, onOwnership) => {
  if (onOwnership === undefined || Deno.build.os === "windows") return decodeText(Deno.readFileSync(path));
  onOwnership(toOwnership(Deno.lstatSync(path))); // Reject another user's FIFO before opening it, which could block forever.
  using file = Deno.openSync(path);
  onOwnership(toOwnership(file.statSync())); // Check the opened file too, in case the path was swapped.
  return readAll(file);
};

function ownershipOf(path: string): FileOwnership | undefined {
  if (Deno.build.os === "windows") return undefined;
  try {
    return toOwnership(Deno.lstatSync(path));
  } catch {
    return undefined; // Missing or inaccessible.
  }
}

function toOwnership({ uid, mode, isFile, isDirectory }: Deno.FileInfo): FileOwnership {
  const isOurs = uid === 0 || uid === process.geteuid?.();
  return { uid: uid ?? 0, isOurs, mode: isFile || isDirectory ? (mode ?? 0) & 0o777 : 0 };
}

function readAll(file: Deno.FsFile): string {
  const decoder = new BomTextDecoder();
  const chunk = new Uint8Array(64 * 1024);
  let text = "";
  for (let count = file.readSync(chunk); count !== null; count = file.readSync(chunk)) {
    text += decoder.add(chunk.subarray(0, count));
    if (text.length > TEXT_LENGTH_MAX) throw new Error("the file is too large");
  }
  return text + decoder.end();
}

async function readInput(): Promise<string> {
  const decoder = new BomTextDecoder();
  let text = "";
  for await (const chunk of Deno.stdin.readable) {
    text += decoder.add(chunk);
    if (text.length > TEXT_LENGTH_MAX) throw new Error("Cannot read standard input: the input is too large");
  }
  return text + decoder.end();
}

/** Atomically replaces a file, with mode 600. */
function writePrivateFile(path: string, text: string): void {
  Deno.mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  const unfinished = `${path}.${crypto.randomUUID()}`;
  Deno.writeTextFileSync(unfinished, text, { createNew: true, mode: 0o600 });
  try {
    Deno.renameSync(unfinished, path);
  } catch (error) {
    Deno.removeSync(unfinished);
    throw error;
  }
}

async function saveFile(path: string, bytes: ReadableStream<Uint8Array>): Promise<void> {
  const found = statSync(path, { throwIfNoEntry: false });
  if (found !== undefined && !found.isFile()) return await Deno.writeFile(path, bytes); // A device, such as /dev/null.
  const target = found === undefined ? path : Deno.realPathSync(path);
  const unfinished = `${target}.${crypto.randomUUID()}`;
  try {
    await Deno.writeFile(unfinished, bytes, { createNew: true, mode: 0o600 });
    Deno.renameSync(unfinished, target);
  } catch (error) {
    await Deno.remove(unfinished).catch(() => {});
    throw error;
  }
}

/** Runs the editor through the shell, so it may include quotes and flags. On Windows it is split on spaces. */
async function editFile(editor: string, path: string): Promise<number> {
  const [program, ...args] = Deno.build.os === "windows"
    ? [...editor.split(" "), path]
    : ["sh", "-c", `${editor} "$1"`, "sh", path];
  const child = new Deno.Command(program, { args, stdin: "inherit", stdout: "inherit", stderr: "inherit" }).spawn();
  return (await child.status).code;
}

function terminalWidth(): number | undefined {
  try {
    return Deno.stdout.isTerminal() ? Deno.consoleSize().columns || undefined : undefined;
  } catch {
    return undefined; // Some terminals do not report a size.
  }
}

/** Returns the working directory. If it was deleted, only absolute paths work. */
function workingDirectory(): string {
  try {
    return Deno.cwd();
  } catch {
    return "/";
  }
}

/** Whether standard output is a broken pipe. */
let readerHasGone = false;

/**
 * Writes synchronously, so output is flushed before exit. Failures on standard error are ignored, so that a full disk
 * cannot prevent startup.
 */
function writeAll(stream: { writeSync(bytes: Uint8Array): number }, content: string | Uint8Array): void {
  const bytes = typeof content === "string" ? new TextEncoder().encode(content) : content;
  try {
    for (let at = 0; at < bytes.length;) at += stream.writeSync(bytes.subarray(at));
  } catch (error) {
    if (stream === Deno.stderr) return;
    if (!(error instanceof Deno.errors.BrokenPipe)) throw error; // `knot … | head` has read enough.
    readerHasGone = true;
  }
}

async function sendOutput(bytes: Uint8Array): Promise<void> {
  try {
    for (let at = 0; at < bytes.length;) at += await Deno.stdout.write(bytes.subarray(at));
  } catch (error) {
    if (!(error instanceof Deno.errors.BrokenPipe)) throw error;
    readerHasGone = true;
  }
}

function onStopSignal(listener: () => void): () => void {
  const signals: Deno.Signal[] = Deno.build.os === "windows" ? ["SIGINT", "SIGBREAK"] : ["SIGINT", "SIGTERM"];
  for (const signal of signals) Deno.addSignalListener(signal, listener);
  return () => {
    for (const signal of signals) Deno.removeSignalListener(signal, listener);
  };
}

/** The exit code that shells report for SIGINT. */
const INTERRUPTED = 130;

function onInterrupt(listener: () => void): () => void {
  const unsubscribe = () => Deno.removeSignalListener("SIGINT", onSignal);
  const onSignal = () => {
    listener();
    unsubscribe();
    // A shell stops a loop or script only if its command dies of the signal. The exit is for Windows.
    if (Deno.build.os !== "windows") Deno.kill(Deno.pid, "SIGINT");
    setTimeout(() => Deno.exit(INTERRUPTED), 100);
  };
  Deno.addSignalListener("SIGINT", onSignal);
  return unsubscribe;
}

function onReloadSignal(listener: () => void): () => void {
  if (Deno.build.os === "windows") return () => {}; // On Windows, SIGHUP means that the console was closed.
  Deno.addSignalListener("SIGHUP", listener);
  return () => Deno.removeSignalListener("SIGHUP", listener);
}

function onUncaughtError(listener: (error: unknown) => void): () => void {
  const onError = (event: ErrorEvent) => {
    event.preventDefault();
    listener(event.error);
  };
  const onRejection = (event: PromiseRejectionEvent) => {
    event.preventDefault();
    listener(event.reason);
  };
  globalThis.addEventListener("error", onError);
  globalThis.addEventListener("unhandledrejection", onRejection);
  return () => {
    globalThis.removeEventListener("error", onError);
    globalThis.removeEventListener("unhandledrejection", onRejection);
  };
}
