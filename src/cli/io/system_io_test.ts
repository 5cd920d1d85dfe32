import assert from "node:assert/strict";
import { createReadStream } from "node:fs";
import { Readable } from "node:stream";
import { packTar } from "modern-tar";
import { sendRequest } from "../client/request.ts";
import { systemIo } from "./system_io.ts";

Deno.test("packing follows a symbolic link and excludes a device", async () => {
  const directory = await Deno.makeTempDir();
  try {
    await Deno.writeTextFile(`${directory}/notes.txt`, "milk");
    await Deno.symlink("notes.txt", `${directory}/link`);
    const { packFiles } = systemIo();
    assert.match(await new Response(packFiles(`${directory}/link`, "list") as BodyInit).text(), /^list\0[^]*milk/);
    assert.throws(() => packFiles("/dev/null", "list"), /neither a file nor a directory/);
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
});

Deno.test("saving writes through a symbolic link or to a device without replacing it", async () => {
  const directory = await Deno.makeTempDir();
  try {
    const { saveFile } = systemIo();
    const bytes = () => new Blob(["milk"]).stream();
    await Deno.writeTextFile(`${directory}/list`, "old");
    for (const [name, to] of [["link", "list"], ["device", "/dev/null"]]) {
      await Deno.symlink(to, `${directory}/${name}`);
      await saveFile(`${directory}/${name}`, bytes());
      assert.equal(await Deno.readLink(`${directory}/${name}`), to);
    }
    assert.equal(await Deno.readTextFile(`${directory}/list`), "milk");
    await saveFile(`${directory}/new`, bytes());
    assert.equal(await Deno.readTextFile(`${directory}/new`), "milk");
    assert.deepEqual([...Deno.readDirSync(directory)].map(({ name }) => name).sort(), [
      "device",
      "link",
      "list",
      "new",
    ]);
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
});

Deno.test("an unwritable stderr affects neither a command's result nor its exit code", async () => {
  const main = `${import.meta.dirname}/../../../main.ts`;
  const unwritable = Deno.build.os === "linux" ? "2>/dev/full" : "2</dev/null"; // Only Linux has /dev/full.
  const args = ["-c", `"$0" run -A --no-check "$1" nonsense ${unwritable}`, Deno.execPath(), main];
  assert.equal((await new Deno.Command("sh", { args }).output()).code, 2);
});

Deno.test("a read error during an upload names the file rather than the server", async () => {
  await using server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen: () => {} }, async (request) => {
    await request.bytes().catch(() => {});
    return new Response();
  });
  const io = systemIo();
  const url = `http://127.0.0.1:${server.addr.port}`;
  const body = Readable.toWeb(createReadStream("/none/notes.txt")) as ReadableStream<Uint8Array>;
  const message = 'Cannot read "/none/notes.txt": no such file or directory';
  await assert.rejects(sendRequest(io, url, () => io.fetch(url, { method: "PUT", body })), { message });
});

Deno.test("a directory is copied completely under a new name, even if it is read-only", async () => {
  const directory = await Deno.makeTempDir();
  try {
    const readOnly = { header: { name: "dist/", size: 0, type: "directory", mode: 0o555 } } as const;
    const file = { header: { name: "dist/a", size: 3 }, body: "new" };
    const link = { header: { name: "dist/b", size: 0, type: "link", linkname: "dist/a" } } as const;
    const archive = new Blob([(await packTar([readOnly, file, link])).slice()]).stream();
    await Deno.mkdir(`${directory}/dist`);
    await Deno.writeTextFile(`${directory}/dist/a`, "existing");
    await systemIo().unpackFiles(archive, directory, "copy");
    assert.equal(await Deno.readTextFile(`${directory}/copy/b`), "new");
    assert.equal((await Deno.stat(`${directory}/copy`)).mode! & 0o777, 0o755);
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
});
