/** Size of the read buffer. Longer input takes several reads. */
const READ_BYTES = 16 * 1024;
/** Fallback terminal size. */
const SIZE = { columns: 80, rows: 24 };

/** The local terminal in raw mode, where Ctrl-C is ordinary input. Disposing restores the previous mode. */
export interface RawTerminal extends Disposable {
  readonly size: { readonly columns: number; readonly rows: number };
  /** Reads input, or returns undefined at EOF. */
  read(): Promise<Uint8Array | undefined>;
  /** Subscribes to size changes. Returns an unsubscribe function. */
  onResize(listener: () => void): () => void;
}

/** Switches the terminal to raw mode, and restores it on exit unless the process is killed. */
export function openRawTerminal(): RawTerminal {
  const setBack = () => Deno.stdin.setRaw(false);
  Deno.stdin.setRaw(true);
  leaveOutputAlone();
  addEventListener("unload", setBack);
  return {
    get size() {
      try {
        const { columns, rows } = Deno.consoleSize();
        return { columns: columns || SIZE.columns, rows: rows || SIZE.rows };
      } catch {
        return SIZE; // Some terminals do not report a size.
      }
    },
    async read() {
      const buffer = new Uint8Array(READ_BYTES);
      const count = await Deno.stdin.read(buffer);
      return count === null ? undefined : buffer.subarray(0, count);
    },
    onResize(listener) {
      Deno.addSignalListener("SIGWINCH", listener);
      return () => Deno.removeSignalListener("SIGWINCH", listener);
    },
    [Symbol.dispose]: setBack,
  };
}

/** Disables output processing, which the runtime's raw mode leaves on and which breaks full-screen editors. */
function leaveOutputAlone(): void {
  try {
    new Deno.Command("stty", { args: ["-opost"], stdin: "inherit", stdout: "null", stderr: "null" }).outputSync();
  } catch { // Neither available nor needed on Windows.
  }
}
