import assert from "node:assert/strict";
import { cliDownloadRoutes, findCli } from "./cli_downloads.ts";

Deno.test("downloads serve the running executable and the directory's release files, and nothing else", async () => {
  const directory = await Deno.makeTempDir();
  await using stack = new AsyncDisposableStack();
  stack.defer(() => Deno.remove(directory, { recursive: true }));
  const windows = (version: string) => `knot-${version}-x86_64-pc-windows-msvc.exe`;
  for (const name of ["own", "notes", windows("0.9.0"), windows("0.10.0")]) {
    await Deno.writeTextFile(`${directory}/${name}`, name);
  }
  const download = async (target: string, version = "0.9.0") => {
    const routes = cliDownloadRoutes({ version, cli: { directory, executable: `${directory}/own` } });
    const response = await routes.request(`/${target}`);
    return response.ok ? await response.text() : response.status;
  };
  assert.equal(await download(Deno.build.target), "own");
  assert.equal(await download("x86_64-pc-windows-msvc"), windows("0.9.0"));
  assert.equal(await download("x86_64-pc-windows-msvc", "1.0.0"), windows("0.10.0"));
  for (const target of ["notes", "..%2Fnotes", ".*", "constructor"]) assert.equal(await download(target), 404, target);
  await assert.rejects(findCli({ version: "1", cli: { directory: `${directory}/gone` } }, "x86_64-apple-darwin"));
});

Deno.test("downloads are limited in number, and a cancelled one frees its slot", async () => {
  const routes = cliDownloadRoutes({ version: "1", cli: { executable: Deno.execPath() } });
  const request = (method = "GET") => routes.request(`/${Deno.build.target}`, { method });
  const readers: ReadableStreamDefaultReader[] = [];
  while (readers.length < 32) {
    readers.push((await request()).body!.getReader());
    await readers.at(-1)!.read();
  }
  assert.equal((await request()).status, 503);
  for (const reader of readers) await reader.cancel();
  assert.equal((await request("HEAD")).status, 200);
});
