import { dirname } from "node:path";

/** Creates or replaces a file with mode 600, atomically and durably. A failure leaves the previous file in place. */
export async function writeDurableFile(path: string, content: ReadableStream<Uint8Array> | string): Promise<void> {
  const partial = `${path}.${crypto.randomUUID()}.partial`;
  try {
    const bytes = typeof content === "string" ? new TextEncoder().encode(content) : content;
    await Deno.writeFile(partial, bytes, { createNew: true, mode: 0o600 });
    using file = await Deno.open(partial, { write: true });
    await file.sync();
    await Deno.rename(partial, path);
  } catch (error) {
    await Deno.remove(partial).catch(() => {});
    throw error;
  }
  await syncDirectory(dirname(path));
}

/** Makes renames in a directory durable, on file systems that support it. */
export async function syncDirectory(path: string): Promise<void> {
  using directory = await Deno.open(path).catch(() => undefined);
  await directory?.sync().catch(() => {});
}
