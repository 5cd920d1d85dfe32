import { z } from "zod";
import { Unconfirmed } from "../../../static/unconfirmed.js";
import type { Io } from "../io.ts";
import type { RawTerminal } from "../raw_terminal.ts";
import type { Connection } from "../records/connection.ts";

/** The server sends 128 KiB more than it knows to be shown. */
const SEEN_STEP_BYTES = 16 * 1024;
/** A line that was cut says nothing for minutes: the other end is asked, and must have answered by the next time. */
const PING_MS = 5_000;

/** An older server does not count: then nothing is sent again. */
const COUNT = z.number().default(Infinity);

const Told = z.discriminatedUnion("type", [
  z.object({ type: z.literal("opened"), name: z.string(), from: z.number(), typed: COUNT }),
  z.object({ type: z.literal("pong"), typed: COUNT }),
  z.object({ type: z.literal("exited"), exit_code: z.number().nullable() }),
  z.object({ type: z.literal("refused"), reason: z.string() }),
  z.object({ type: z.literal("taken") }),
]);

/** How a line to a shell has ended. */
export type LineEnd = Exclude<z.output<typeof Told>, { type: "opened" | "pong" }> | { readonly type: "lost" };

/** What a line needs. `path`: of the shell's websocket. */
export interface ShellLineParts {
  readonly io: Io;
  readonly connection: Connection;
  readonly terminal: RawTerminal;
  readonly path: string;
}

/** Between this terminal and a shell in a space. What both ends say is in `src/api/terminal_line.ts`. */
export class ShellLine {
  readonly #parts: ShellLineParts;
  readonly #decoder = new TextDecoder();
  #socket: WebSocket | undefined;
  readonly #typed = new Unconfirmed();
  /** Under it the server counts what was typed here. */
  readonly #writer = crypto.randomUUID().slice(0, 8);
  /** The shell is known, and takes what is typed. */
  #hasShell = false;
  #name = "";
  #received = 0;
  #seen = 0;

  constructor(parts: ShellLineParts) {
    this.#parts = parts;
  }

  get isOpen(): boolean {
    return this.#socket?.readyState === WebSocket.OPEN;
  }

  /** Connects, the second time to the same shell, and shows what that writes. Resolves with the end of the line. */
  async connect(): Promise<LineEnd> {
    const { promise, resolve } = Promise.withResolvers<LineEnd>();
    const socket = this.#socket = this.#open();
    let hasAnswered = true;
    socket.binaryType = "arraybuffer";
    socket.onerror = (event) => event.preventDefault(); // The close follows.
    socket.onclose = () => resolve({ type: "lost" });
    socket.onmessage = ({ data }: MessageEvent<string | ArrayBuffer>) => {
      hasAnswered = true;
      if (typeof data !== "string") return this.#show(new Uint8Array(data));
      const { data: told } = Told.safeParse(JSON.parse(data));
      if (told?.type === "opened") this.#goOn(socket, told);
      else if (told?.type === "pong") this.#typed.confirm(told.typed);
      else if (told !== undefined) resolve(told);
    };
    const ping = setInterval(() => {
      if (!hasAnswered) return resolve({ type: "lost" });
      hasAnswered = false;
      this.#say({ ping: 0 });
    }, PING_MS);
    try {
      return await promise;
    } finally {
      clearInterval(ping);
      this.#hasShell = false;
      socket.onclose = socket.onmessage = null;
      socket.close();
    }
  }

  /** Without a line it is sent when there is one again. */
  type(bytes: Uint8Array): void {
    const text = this.#decoder.decode(bytes, { stream: true });
    if (text === "") return;
    const isSent = this.isOpen && this.#hasShell;
    if (isSent) this.#socket?.send(text);
    this.#typed.add(text, isSent);
  }

  resize(): void {
    const { columns: cols, rows } = this.#parts.terminal.size;
    this.#say({ cols, rows });
  }

  #goOn(socket: WebSocket, { name, from, typed }: { name: string; from: number; typed: number }): void {
    if (name !== this.#name && this.#name !== "") {
      this.#typed.clear();
      const remark = "Your shell has ended meanwhile, and with it what you typed last. This is a new one.";
      this.#parts.io.stderr(`\r\n\x1b[2m${remark}\x1b[0m\r\n`);
    }
    for (const data of this.#typed.rest(typed)) socket.send(data);
    this.#hasShell = true;
    this.#name = name;
    this.#received = this.#seen = from;
  }

  #open(): WebSocket {
    const { io, path, terminal, connection: { server, token, ca } } = this.#parts;
    const { columns, rows } = terminal.size;
    const query = new URLSearchParams({
      name: this.#name,
      writer: this.#writer,
      cols: String(columns),
      rows: String(rows),
    });
    if (this.#received > 0) query.set("from", String(this.#received));
    return io.openSocket(`${server.replace(/^http/i, "ws")}${path}?${query}`, {
      headers: { Authorization: `Bearer ${token}` },
      caCerts: ca === undefined ? [] : [ca],
    });
  }

  #show(bytes: Uint8Array): void {
    this.#parts.io.writeBytes("stdout", bytes);
    this.#received += bytes.length;
    if (this.#received - this.#seen < SEEN_STEP_BYTES) return;
    this.#seen = this.#received;
    this.#say({ seen: this.#seen });
  }

  #say(data: object): void {
    if (this.isOpen) this.#socket?.send(new TextEncoder().encode(`\x01${JSON.stringify(data)}`));
  }
}
