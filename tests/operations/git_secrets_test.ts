import assert from "node:assert/strict";
import { tempDirectory } from "../fakes/temp_directory.ts";
import { accountsFixture } from "../support/in_process/accounts_fixture.ts";
import { gitFilesOf } from "../../src/runtime/provisioning/git_files.ts";

Deno.test("Git reports a secret that the server cannot decrypt when it needs that secret", async () => {
  await using right = await accountsFixture({ config: { encrypt: "r".repeat(32) } });
  await using wrong = await accountsFixture({ config: { encrypt: "w".repeat(32) } });
  await right.user("ann");
  const { principal } = await right.signIn("ann");
  await right.resources.gitKeys.publicKey(principal.userId);
  await right.resources.gitCredentials.set(principal, { host: "git.example", token: "t", all_spaces: true });
  wrong.node.accept(right.node.states.values());
  const space = { user_id: principal.userId, clone_url: "" };
  const { identity, secrets } = gitFilesOf({ node: wrong.node, ...wrong.resources }, space);
  assert.equal(secrets.trim(), "");

  using directory = tempDirectory();
  await Deno.writeTextFile(`${directory.path}/config`, identity);
  const env = { GIT_CONFIG_SYSTEM: `${directory.path}/config`, GIT_CONFIG_GLOBAL: "/dev/null" };
  const script = "git config knot.keyError >&2; printf 'url=https://git.example\\n\\n' | git credential fill";
  const { success, stderr } = await new Deno.Command("sh", { args: ["-c", script], env, cwd: directory.path }).output();
  assert.match(
    new TextDecoder().decode(stderr),
    /your Git key: .*server\.encrypt.*\n.*Git credential.*server\.encrypt/,
  );
  assert.equal(success, false);
});
