import { Mutex, printable } from "../../base/mod.ts";
import { readable } from "../failure.ts";
import type { Io } from "../io/io.ts";
import { PortSession } from "../ssh/port_session.ts";
import { listenOnLocalhost, serverAtLocalPort } from "./loopback.ts";
import { relay } from "./relay.ts";
import type { ResponseOf } from "../client/remote.ts";

type Port = ResponseOf<"GET /api/spaces/:id/ports">["ports"][number];

/** A port of a space. Servers that run knot 0.3 omit `declared`. */
export type RemotePort = Pick<Port, "port" | "name" | "listening"> & Partial<Pick<Port, "declared">>;

/** Keeps a local listener for each listening port of a space that the template declares or the user approves. */
export class PortMirror implements Disposable {
  readonly #io: Io;
  readonly #space: string;
  readonly #allowsAll: boolean;
  readonly #listeners = new Map<number, Deno.TcpListener[]>();
  /** A port whose prompt is still pending counts as declined. */
  readonly #approvals = new Map<number, boolean>();
  /** Ports whose conflict has been reported. They are retried silently. */
  readonly #conflicts = new Set<number>();
  readonly #prompt = new Mutex();
  #listening = new Set<number>();

  constructor(io: Io, { space, allowsAll }: { space: string; allowsAll: boolean }) {
    this.#io = io;
    this.#space = space;
    this.#allowsAll = allowsAll;
  }

  /** Opens and closes listeners to match `ports`. Does not wait for pending prompts. */
  async update(ports: readonly RemotePort[]): Promise<void> {
    const listening = ports.filter(({ listening }) => listening);
    this.#listening = new Set(listening.map(({ port }) => port));
    for (const port of this.#listeners.keys()) {
      if (this.#listening.has(port)) continue;
      this.#close(port);
      this.#io.stdout(`Port ${port} has closed\n`);
    }
    for (const remote of listening) {
      const { port, name, declared = name !== "" } = remote;
      if (this.#listeners.has(port)) continue;
      if (this.#allowsAll || declared || this.#approvals.get(port)) await this.#open(remote);
      else if (!this.#approvals.has(port)) this.#requestApproval(port);
    }
  }

  [Symbol.dispose](): void {
    this.#listening.clear();
    for (const port of this.#listeners.keys()) this.#close(port);
  }

  #requestApproval(port: number): void {
    this.#approvals.set(port, false);
    if (this.#io.stdinIsTerminal) return void this.#prompt.run(() => this.#promptFor(port));
    this.#io.stderr(`knot: skipping port ${port}, which the template does not declare. Add --all to forward it\n`);
  }

  async #promptFor(port: number): Promise<void> {
    const io = this.#io;
    if (!this.#listening.has(port)) return void this.#approvals.delete(port);
    io.stderr(`The template does not declare port ${port}. Forward it? [y/N] `);
    const answer = await io.readLine().catch(() => undefined);
    this.#approvals.set(port, /^y(es)?$/i.test(answer?.trim() ?? ""));
  }

  async #open({ port, name }: RemotePort): Promise<void> {
    try {
      const server = await serverAtLocalPort(this.#io, port);
      if (server !== undefined) return this.#reportConflict(port, `it belongs to the knot server ${server}`);
      const listeners = listenOnLocalhost(port);
      this.#listeners.set(port, listeners);
      this.#conflicts.delete(port);
      void this.#serve(port, listeners);
      this.#io.stdout(`Forwarding localhost:${port}${name && ` (${printable(name)})`}\n`);
    } catch (error) {
      this.#reportConflict(port, readable(error));
    }
  }

  /** Relays connections until the listeners close, then lets the open ones finish. */
  async #serve(port: number, listeners: readonly Deno.TcpListener[]): Promise<void> {
    await using tunnel = new PortSession(this.#io, { space: this.#space, port });
    const open = new Set<Promise<unknown>>();
    const accept = async (listener: Deno.TcpListener) => {
      for await (const conn of listener) {
        const done: Promise<unknown> = relay(this.#io, conn, tunnel).then(() => open.delete(done));
        open.add(done);
      }
    };
    await Promise.all(listeners.map(accept)).catch((error) => {
      this.#close(port); // The next update listens again.
      this.#reportConflict(port, readable(error));
    });
    await Promise.all(open);
  }

  #close(port: number): void {
    for (const listener of this.#listeners.get(port) ?? []) listener[Symbol.dispose]();
    this.#listeners.delete(port);
  }

  #reportConflict(port: number, cause: string): void {
    if (this.#conflicts.has(port)) return;
    this.#conflicts.add(port);
    const remedy = `Choose another with knot forward port LOCAL_PORT ${this.#space} ${port}`;
    this.#io.stderr(`knot: cannot forward port ${port}: ${cause}. ${remedy}\n`);
  }
}
