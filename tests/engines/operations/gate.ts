import { connect, createServer, type Socket } from "node:net";
import { once } from "node:events";
import { until } from "../../support/mod.ts";
import { DEADLINE_MS } from "../../support/engines/ssh_client.ts";

/** More than any API call, and less than the files of the test's space. */
const STREAM_BYTES = 1_000_000;

/**
 * Relays the sockets of container engines, and can stall a connection in the middle of a volume's files. An operation
 * then stays half done for as long as a test needs, however fast or slow the machine is.
 */
export class Gate implements Disposable {
  readonly #cleanup = new DisposableStack();
  /** The number of large streams to let through before one is stalled. */
  #skip = Infinity;
  #release: (() => void) | undefined;

  /** Listens at `path`, and returns the engine's address for a server. */
  async relay(engineHost: string, path: string): Promise<string> {
    const server = createServer({ allowHalfOpen: true }, (client) => {
      const engine = connect({ path: engineHost.replace("unix://", ""), allowHalfOpen: true });
      this.#cleanup.defer(() => void client.destroy());
      this.#forward(client, engine);
      this.#forward(engine, client);
    });
    this.#cleanup.defer(() => void server.close());
    await once(server.listen(path), "listening");
    return `unix://${path}`;
  }

  /** Calls `begin`, and returns its result once a large stream has stalled. `skip` lets that many others pass first. */
  async stall<T>(begin: () => Promise<T>, { skip = 0 } = {}): Promise<T> {
    this.#release = undefined;
    this.#skip = skip;
    const result = await begin();
    await until("A stream stalls", DEADLINE_MS, () => this.#release !== undefined);
    return result;
  }

  /** Lets the stalled stream continue. */
  release(): void {
    this.#release?.();
  }

  [Symbol.dispose](): void {
    this.#cleanup.dispose();
  }

  #forward(from: Socket, to: Socket): void {
    let bytes = 0, held: Uint8Array[] | undefined;
    from.on("data", (chunk: Uint8Array) => {
      const isLarge = bytes < STREAM_BYTES && (bytes += chunk.length) >= STREAM_BYTES;
      if (isLarge && this.#skip-- === 0) {
        held = [];
        this.#release = () => {
          for (const chunk of held ?? []) to.write(chunk);
          held = undefined;
          if (from.readableEnded) to.end();
        };
      }
      if (held) held.push(chunk);
      else to.write(chunk);
    });
    from.on("end", () => held || to.end());
    from.on("error", () => to.destroy());
  }
}
