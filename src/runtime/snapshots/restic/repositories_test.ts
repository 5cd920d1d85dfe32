import assert from "node:assert/strict";
import { tempDirectory } from "../../../../tests/fakes/temp_directory.ts";
import { ResticRepositories } from "./repositories.ts";
import { DirectoryStorage } from "./storage.ts";

Deno.test("a restic that ignores SIGTERM is killed after a cancellation, and when its reader leaves", async () => {
  using directory = tempDirectory();
  const path = `${directory.path}/restic`;
  await Deno.writeTextFile(path, "#!/bin/sh\ntrap '' TERM; echo ready; exec /bin/sleep 3600\n", { mode: 0o755 });
  const store = new ResticRepositories({
    storage: new DirectoryStorage(directory.path),
    directory: directory.path,
    executables: { find: () => Promise.resolve(path) } as never,
    signal: new AbortController().signal,
  });
  const dump = (signal?: AbortSignal) => store.dump({ id: "r", password: "p" }, { resticId: "s", path: "/f" }, signal);
  async function cancel() {
    const cancellation = new AbortController();
    for await (const _chunk of dump(cancellation.signal)) cancellation.abort(new Error("Cancelled"));
  }
  async function leave() {
    for await (const chunk of dump()) return new TextDecoder().decode(chunk);
  }
  const [output] = await Promise.all([leave(), assert.rejects(cancel(), /Cancelled/)]);
  assert.equal(output, "ready\n");
});
