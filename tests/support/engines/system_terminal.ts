import { until } from "../mod.ts";

const SHOWN_MS_MAX = 30_000;

/** A shell command running on a real PTY. */
export class SystemTerminal implements AsyncDisposable {
  readonly #process: Deno.ChildProcess;
  readonly #writer: WritableStreamDefaultWriter<Uint8Array>;
  readonly #read: Promise<void>;
  text = "";

  constructor(command: string, env: Record<string, string>) {
    const args = ["--quiet", "--return", "--command", command, "/dev/null"];
    this.#process = new Deno.Command("script", { args, env, stdin: "piped", stdout: "piped" }).spawn();
    this.#writer = this.#process.stdin.getWriter();
    this.#read = this.#follow();
  }

  async type(text: string): Promise<void> {
    await this.#writer.write(new TextEncoder().encode(text));
  }

  async waitForOutput(pattern: RegExp): Promise<RegExpExecArray> {
    try {
      return await until(`the terminal shows ${pattern}`, SHOWN_MS_MAX, () => pattern.exec(this.text) ?? undefined);
    } catch (cause) {
      throw new Error(`The terminal shows ${JSON.stringify(this.text.slice(-1_000))}`, { cause });
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#writer.close().catch(() => {});
    try {
      this.#process.kill();
    } catch {
      // It ended with its input.
    }
    await Promise.all([this.#read, this.#process.status]);
  }

  async #follow(): Promise<void> {
    const decoder = new TextDecoder();
    for await (const bytes of this.#process.stdout) this.text += decoder.decode(bytes, { stream: true });
  }
}
