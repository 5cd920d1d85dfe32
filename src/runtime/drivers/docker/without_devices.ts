/**
 * Removes device files from a tar archive, because rootless Podman may not create them and aborts the extraction.
 *
 * Tar libraries decode names as UTF-8, which would mangle other names, so the archive is filtered as bytes.
 */
import { Buffer } from "node:buffer";

const BLOCK_BYTES = 512;
/** Extended headers hold paths and attributes, and are buffered until their entry is known. */
const EXTENSION_BYTES_MAX = 1024 * 1024;
/** A root filesystem has a few hundred. Beyond this, a hard link to a device fails the extraction. */
const DEVICE_NAMES_MAX = 10_000;
/** Entry types that describe the following entry: pax, and GNU long name and long link. */
const PAX = "x", LONG_NAME = "L", LONG_LINK = "K";
const HARD_LINK = "1", DEVICE_TYPES = ["3", "4"];

/** Yields an archive without its devices and the hard links to them. A truncated archive stays truncated. */
export async function* withoutDevices(archive: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const devices = new Set<string>();
  /** The bytes from the start of the current entry's first header, and how many of them are parsed extensions. */
  let pending = Buffer.alloc(0), parsedBytes = 0, bodyBytesLeft = 0;
  let overrides: Record<string, string> = {};
  for await (const chunk of archive) {
    pending = Buffer.concat([pending, chunk]);
    const output: Uint8Array[] = [];
    const take = (bytes: number) => {
      const taken = pending.subarray(0, bytes);
      pending = pending.subarray(bytes);
      return taken;
    };
    while (bodyBytesLeft > 0 ? pending.length > 0 : pending.length >= parsedBytes + BLOCK_BYTES) {
      if (bodyBytesLeft > 0) {
        output.push(take(bodyBytesLeft));
        bodyBytesLeft -= output.at(-1)!.length;
        continue;
      }
      const header = parseHeader(pending.subarray(parsedBytes)), headerEnd = parsedBytes + BLOCK_BYTES;
      if ([PAX, LONG_NAME, LONG_LINK].includes(header.type)) {
        const end = headerEnd + padded(header.size);
        if (end > EXTENSION_BYTES_MAX) throw new Error("The volume's archive has an invalid tar header");
        if (pending.length < end) break;
        Object.assign(
          overrides,
          parseExtension(header.type, pending.toString("latin1", headerEnd, headerEnd + header.size)),
        );
        parsedBytes = end;
        continue;
      }
      const { path, linkpath, size } = { ...header, ...overrides }, headers = take(headerEnd);
      if (header.isDevice && devices.size < DEVICE_NAMES_MAX) devices.add(path);
      if (!header.isDevice && !(header.type === HARD_LINK && devices.has(linkpath))) output.push(headers);
      [parsedBytes, overrides, bodyBytesLeft] = [0, {}, padded(Number(size))];
    }
    if (output.length > 0) yield Buffer.concat(output);
  }
}

function parseHeader(block: Buffer): { type: string; path: string; linkpath: string; size: number; isDevice: boolean } {
  const text = (offset: number, length: number) => block.toString("latin1", offset, offset + length).split("\0")[0];
  const octal = (offset: number, length: number) => parseInt(text(offset, length), 8) || 0;
  const type = text(156, 1), prefix = text(257, 6) === "ustar" ? text(345, 155) : "";
  return {
    type,
    path: (prefix && `${prefix}/`) + text(0, 100),
    linkpath: text(157, 100),
    size: block[124] & 0x80 ? block.readUIntBE(130, 6) : octal(124, 12), // GNU tar writes large sizes in base 256.
    // The character device 0:0 is overlayfs's marker for a deleted file, which anyone may create.
    isDevice: DEVICE_TYPES.includes(type) && (type !== "3" || octal(329, 8) + octal(337, 8) > 0),
  };
}

/** Returns the fields that an extension overrides. Pax records have the form `LENGTH KEY=VALUE\n`. */
function parseExtension(type: string, body: string): Record<string, string> {
  if (type !== PAX) return { [type === LONG_NAME ? "path" : "linkpath"]: body.split("\0")[0] };
  const fields: Record<string, string> = {};
  for (let rest = body, length; (length = parseInt(rest, 10)) > 0; rest = rest.slice(length)) {
    const [, key, value] = /^\d+ (path|linkpath|size)=(.*)\n$/s.exec(rest.slice(0, length)) ?? [];
    if (key !== undefined) fields[key] = value;
  }
  return fields;
}

function padded(bytes: number): number {
  return Math.ceil(bytes / BLOCK_BYTES) * BLOCK_BYTES;
}
