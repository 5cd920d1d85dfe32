import assert from "node:assert/strict";
import type { Io } from "../io/io.ts";
import { type CliFixture, cliFixture } from "../../../tests/support/in_process/cli_records_fixture.ts";

/** Ann's editor: each opening applies the next change to the text. */
function editor({ files }: CliFixture, ...changes: Array<(text: string) => string | Promise<string>>): Partial<Io> {
  return {
    stdinIsTerminal: true,
    editFile: async (_editor, path) => {
      const change = changes.shift() ?? ((text) => text);
      files.set(path, await change(files.get(path)!));
      return 0;
    },
  };
}

const EDIT = ["templates", "edit", "debian"];
const unsent = ({ files }: CliFixture) => [...files].filter(([path]) => path.includes("/unsent/"));

async function cliWithTemplate(): Promise<CliFixture> {
  const ann = await cliFixture();
  await ann.run(["templates", "create", "debian", "--set", "platform=docker", "--set", "description=old"]);
  return ann;
}

Deno.test("knot templates edit sends only what changed in the editor", async () => {
  await using ann = await cliWithTemplate();
  const change = (text: string) =>
    text.replace("description: old", "description: new").replace("job: ''", "job: |\n  image: x");
  const { code, stdout, stderr } = await ann.run(EDIT, "", editor(ann, change));
  assert.deepEqual([code, stdout], [0, 'Updated template "debian": description, job\n'], stderr);
  assert.deepEqual(JSON.parse(ann.requests.at(-1)!.body!), { description: "new", job: "image: x\n" });
  assert.deepEqual(unsent(ann), []);
  assert.equal((await ann.run(EDIT, "", editor(ann))).stdout, "Nothing changed\n");
  assert.deepEqual(unsent(ann), []);
});

Deno.test("a conflicting edit is rejected and its text is saved", async () => {
  await using ann = await cliWithTemplate();
  const change = async (text: string) => {
    await ann.run([...EDIT, "--set", "description=another's", "--set", "zones=gb"]);
    return text.replace("description: old", "description: mine");
  };
  const { code, stderr } = await ann.run(EDIT, "", editor(ann, change));
  assert.equal(code, 1);
  assert.match(
    stderr,
    /The template has been modified .*\(description\)\n.*To retry: knot templates edit debian/,
  );
  const [[file, text]] = unsent(ann);
  assert.equal(text, "description: mine\n"); // Zones, which are old in the editor, would undo the other edit.
  assert.ok(stderr.includes(file));
  assert.equal((await ann.run([...EDIT, "--file", file])).code, 0);
  const { description, zones } = JSON.parse((await ann.run(["templates", "show", "debian", "--json"])).stdout);
  assert.deepEqual([description, zones], ["mine", ["gb"]]);
});

Deno.test("invalid text reopens in the editor with its errors, and is saved on abort", async () => {
  await using ann = await cliWithTemplate();
  const seen: string[] = [];
  const withTypo = (text: string) => `${text}descripton: x\n`;
  const corrected = (text: string) => {
    seen.push(text.split("\n")[0]);
    return text.replace("descripton: x\n", "").replace("description: old", "description: new");
  };
  assert.equal((await ann.run(EDIT, "", editor(ann, withTypo, corrected))).code, 0);
  assert.match(seen[0], /^# ! .*unknown field "descripton": did you mean description\?$/);

  const { code, stderr } = await ann.run(EDIT, "", editor(ann, () => "job: [", (text) => text));
  assert.equal(code, 1);
  assert.match(stderr, /^knot: Edit canceled: .* not valid YAML.*\nknot: Your changes are saved in /);
  assert.match(unsent(ann)[0][1], /job: \[$/);
});

Deno.test("a failing editor sends nothing and leaves no unedited file behind", async () => {
  await using ann = await cliWithTemplate();
  const { code, stderr } = await ann.run(EDIT, "", {
    stdinIsTerminal: true,
    env: { EDITOR: "vim" },
    editFile: () => Promise.resolve(127),
  });
  assert.equal(code, 1);
  assert.match(stderr, /editor "vim" exited with code 127\. Set EDITOR to a different editor/);
  assert.deepEqual(unsent(ann), []);
});
