import assert from "node:assert/strict";
import { createHash, randomBytes } from "node:crypto";
import { type ByteStream, ExactReader, fromConn } from "../../../src/channels/mod.ts";
import type { Background, Workstation } from "./ssh_client.ts";

const MEGABYTE = 1_000_000;
const LIFETIME_MS = 24 * 3_600_000;

/** Options of {@link LiveSession.open}. */
export interface LiveSessionOptions {
  /** A port in the space on which a server echoes. */
  readonly echoPort: number;
  /** The command that runs OpenSSH. */
  readonly ssh?: string;
}

/** One OpenSSH connection with a shell, a `-L` connection and a transfer in both directions, none of which may break. */
export class LiveSession implements AsyncDisposable {
  readonly #sent = createHash("sha256");
  readonly #received = createHash("sha256");
  readonly #input: WritableStreamDefaultWriter<Uint8Array>;
  readonly #output: ExactReader;
  #commands = 0;

  private constructor(
    readonly shell: Background,
    private readonly forward: ByteStream,
    private readonly transfer: Deno.ChildProcess,
  ) {
    const reader = transfer.stdout.getReader();
    this.#input = transfer.stdin.getWriter();
    this.#output = new ExactReader({ read: async () => (await reader.read()).value });
  }

  static async open(
    machine: Workstation,
    host: string,
    { echoPort, ssh = "ssh" }: LiveSessionOptions,
  ): Promise<LiveSession> {
    const path = `${machine.home}/${randomBytes(4).toString("hex")}`;
    const shell = machine.start(
      `${ssh} -tt -o ServerAliveInterval=5 -M -S ${path}.master -L ${path}:localhost:${echoPort} ${host}`,
      LIFETIME_MS,
    );
    await shell.waitForOutput(/[#$] /);
    const forward = fromConn(await Deno.connect({ transport: "unix", path }));
    const transfer = machine.spawn(`ssh -S ${path}.master ${host} cat`, LIFETIME_MS);
    const session = new LiveSession(shell, forward, transfer);
    await session.survive(() => Promise.resolve(), { megabytes: 1 });
    return session;
  }

  /** Causes a fault in the middle of a transfer, and checks that all three continue. */
  async survive(fault: () => Promise<unknown>, { megabytes = 6 } = {}): Promise<void> {
    const underway = Promise.withResolvers<void>();
    const send = async () => {
      for (let count = 0; count < megabytes; count++) {
        const chunk = randomBytes(MEGABYTE);
        this.#sent.update(chunk);
        await this.#input.write(chunk);
      }
    };
    const receive = async () => {
      for (let count = 0; count < megabytes; count++) {
        this.#received.update(await this.#output.read(MEGABYTE));
        underway.resolve();
      }
    };
    const broken = this.shell.finished.then(({ stderr }) => assert.fail(`ssh has exited: ${stderr}`));
    await Promise.race([broken, Promise.all([send(), receive(), underway.promise.then(fault)])]);
    // The counter shows that the shell is the same, and that it got each line once.
    await this.shell.type("echo command-$((count += 1)).\n");
    await this.shell.waitForOutput(new RegExp(`command-${++this.#commands}\\.`));
    await this.echo();
    assert.equal(this.checksum, this.#sent.copy().digest("hex"));
  }

  /** The SHA-256 of everything that has come back. */
  get checksum(): string {
    return this.#received.copy().digest("hex");
  }

  /** Makes one round trip over the forwarded connection. */
  echo(): Promise<void> {
    return assertRoundTrip(this.forward);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.forward.reset();
    await this.transfer[Symbol.asyncDispose]();
    await this.shell[Symbol.asyncDispose]();
  }
}

/** Sends random bytes to a server that echoes, and expects them back. */
export async function assertRoundTrip(stream: ByteStream): Promise<void> {
  const bytes = randomBytes(16);
  await stream.write(bytes);
  assert.ok(bytes.equals(await new ExactReader(stream).read(bytes.length)));
}
