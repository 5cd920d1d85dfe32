import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { packTar } from "modern-tar";
import { withoutDevices } from "./without_devices.ts";

Deno.test("withoutDevices() drops block devices and their hard links at any chunk size, and changes nothing else", async () => {
  const long = `volume/${"n".repeat(300)}`;
  const file = (name: string) => ({ header: { name, size: 700, mtime: new Date(0) }, body: "4".repeat(700) });
  const link = (name: string, linkname: string) =>
    ({ header: { name, linkname, type: "link", size: 0, mtime: new Date(0) } }) as const;
  const kept = [file(`${long}-file`), link("volume/same", `${long}-file`), file("volume/z")];
  const device = { header: { name: long, type: "block-device", size: 0 } } as const;
  const archive = await packTar([kept[0], device, link("volume/disk", long), ...kept.slice(1)]);
  for (const size of [1, 511, 700, archive.length]) {
    const chunks = Array.from(
      { length: Math.ceil(archive.length / size) },
      (_, index) => archive.subarray(index * size, (index + 1) * size),
    );
    const filtered = Buffer.concat(await Array.fromAsync(withoutDevices(ReadableStream.from(chunks))));
    assert.deepEqual(filtered, Buffer.from(await packTar(kept)));
  }
});
