import assert from "node:assert/strict";
import { OLD_KEY } from "../../../tests/support/encryption_keys.ts";
import { fleetFixture } from "../../../tests/support/in_process/fleet_fixture.ts";

const piped = (input: BlobPart) => ({ io: { home: "/home/ann", inputBytes: () => new Blob([input]).stream() } });

async function fleetWithShop() {
  const fleet = await fleetFixture({}, { encrypt: OLD_KEY });
  await fleet.addSpaces("ann", { shop: "new" });
  return { ...fleet, received: () => fleet.resources.personalSecrets.forSpace(fleet.space("shop").space_id) };
}

Deno.test("secrets are read from a prompt or standard input, listed without values, and deleted", async () => {
  await using fleet = await fleetWithShop();
  const prompt = { answer: "", io: { readSecret: () => Promise.resolve("typed") } };
  await fleet.knot("ann", "secrets set A --space shop", prompt);
  await fleet.knot("ann", "secrets set B --template box", piped("two\nlines\r\n"));
  await fleet.knot("ann", "secrets set C --all-spaces --file /home/ann/.npmrc", piped("old"));
  assert.deepEqual(JSON.parse((await fleet.knot("ann", "secrets set C --json", piped("kept\n"))).stdout), {
    name: "C",
  });
  assert.deepEqual(fleet.received().map(({ value }) => value), ["typed", "two\nlines", "kept\n"]);
  assert.match(
    (await fleet.knot("ann", "secrets list")).stdout,
    /A +variable +space shop\nB +variable +template box\nC +~\/.npmrc +all spaces\n$/,
  );
  assert.doesNotMatch((await fleet.knot("ann", "secrets list --json")).stdout, /typed|sealed/);
  assert.match((await fleet.knot("root", "secrets list")).stdout, /^No secrets/);
  assert.match((await fleet.knot("ann", "secrets delete A")).stderr, /Add --yes/);
  assert.equal((await fleet.knot("ann", "secrets delete A --json", { answer: "n" })).code, 1);
  assert.equal((await fleet.knot("ann", "secrets delete A", { answer: "y" })).code, 0);
  assert.equal(fleet.received().length, 2);
});

Deno.test("a value that is an argument, empty, binary or too large is rejected and not repeated", async () => {
  await using fleet = await fleetWithShop();
  for (
    const [line, input, message] of [
      ["A s3cret --all-spaces", "v", /cannot be an argument/],
      ["A=s3cret --all-spaces", "v", /cannot be an argument/],
      ["A", "s3cret", /needs --template, --space or --all-spaces/],
      ["A --all-spaces", "\n", /no value/],
      ["A --all-spaces", new Uint8Array([0xff]), /not UTF-8/],
      ["A --all-spaces", "s3cret".repeat(9_000), /16 KiB/],
      ["PATH --all-spaces", "s3cret", /reserved/],
    ] as const
  ) {
    const { code, stderr } = await fleet.knot("ann", `secrets set ${line}`, piped(input));
    assert.ok(code !== 0 && message.test(stderr) && !stderr.includes("s3cret"), `${line}: ${stderr}`);
  }
  assert.deepEqual(fleet.received(), []);
});

Deno.test("--keep-value changes the scope of a secret without its value", async () => {
  await using fleet = await fleetWithShop();
  assert.match((await fleet.knot("ann", "secrets set A --space shop --keep-value")).stderr, /needs an existing secret/);
  assert.equal(
    (await fleet.send("ann", "POST", "/api/users/whoami/secrets", { name: "A", all_spaces: true })).status,
    400,
  );
  await fleet.addSpaces("ann", { blog: "new" });
  await fleet.knot("ann", "secrets set A --space blog --file ~/key", piped("v"));
  assert.deepEqual(fleet.received(), []);
  assert.match((await fleet.knot("ann", "secrets set A --space shop --keep-value")).stdout, /^Kept the value/);
  assert.deepEqual(fleet.received(), [{ name: "A", file: "~/key", value: "v" }]);
});

Deno.test("storing a secret warns if guests can read it, or if no space receives it", async () => {
  await using fleet = await fleetWithShop();
  const set = async (line: string) => (await fleet.knot("ann", `secrets set ${line}`, piped("v"))).stderr;
  assert.equal(await set("A --space shop"), "");
  await fleet.knot("ann", "spaces share shop ben");
  assert.match(await set("B --template box"), /Guests can read the secret B in your shared spaces: shop/);
  await fleet.knot("ann", "spaces transfer shop ben --yes");
  assert.match(await set("A"), /No space receives the secret A/);
  assert.equal(await set("B"), "");
});

Deno.test("a scoped token can neither list, widen nor delete secrets", async () => {
  await using fleet = await fleetWithShop();
  await fleet.knot("ann", "secrets set A --space shop", piped("v"));
  const { body: { token_id } } = await fleet.send("ann", "POST", "/api/tokens", {
    name: "t",
    scopes: ["spaces", "read", "users"],
  });
  const io = { ...piped("v").io, env: { KNOT_SERVER: "http://127.0.0.1:3000", KNOT_TOKEN: token_id } };
  assert.equal((await fleet.knot("ann", "spaces list", { io })).code, 0);
  for (const line of ["list", "set A --all-spaces", "delete A --yes"]) {
    assert.match((await fleet.knot("ann", `secrets ${line}`, { io })).stderr, /requires an unscoped token/, line);
  }
});

Deno.test("sharing names a space's secrets, and a transfer takes the space out of their scopes", async () => {
  await using fleet = await fleetWithShop();
  await fleet.knot("ann", "secrets set A --space shop", piped("v"));
  await fleet.knot("ann", "secrets set B --all-spaces", piped("v"));
  assert.match((await fleet.knot("ann", "spaces share shop ben")).stderr, /personal secret .* It has A, B\./);
  const { space_id } = fleet.space("shop"), names = () => fleet.resources.personalSecrets.namesForSpace(space_id);
  assert.equal((await fleet.knot("ann", "spaces transfer shop ben --yes")).code, 0);
  assert.deepEqual(names(), []);
  await fleet.knot("ben", "spaces transfer shop ann --yes");
  assert.deepEqual(names(), ["B"]);
});
