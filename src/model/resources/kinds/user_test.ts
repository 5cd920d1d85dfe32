import assert from "node:assert/strict";
import { ADMIN_ROLE_ID, timestampMs } from "../../../cluster/records/mod.ts";
import { accountsFixture, CALLER, PASSWORD } from "../../../../tests/support/in_process/accounts_fixture.ts";
import { OPERATOR, Permission, withinScopes } from "../../accounts/mod.ts";

Deno.test("create() stores the given fields but not the plaintext password", async () => {
  await using fixture = await accountsFixture();
  const id = await fixture.user("ann", { max_spaces: 3, timezone: "Europe/London" });
  const user = fixture.resources.users.get(OPERATOR, id)!;
  assert.equal(user.username, "ann");
  assert.equal(user.max_spaces, 3);
  assert.equal(user.timezone, "Europe/London");
  assert.equal(user.preferred_shell, "bash");
  assert.equal(user.active, true);
  assert.equal(user.last_login_at, null);
  const stored = JSON.stringify(fixture.node.get("user", id)!.fields);
  assert.ok(!stored.includes(PASSWORD));
  assert.ok(!JSON.stringify(user).includes("scrypt"));
});

Deno.test("get() accepts an ID, or a case-insensitive username or email", async () => {
  await using fixture = await accountsFixture();
  const id = await fixture.user("ann");
  for (const name of [id, "ann", "ANN", "Ann@Example.com"]) {
    assert.equal(fixture.resources.users.get(OPERATOR, name)?.id, id);
  }
  assert.equal(fixture.resources.users.get(OPERATOR, "bob"), undefined);
});

Deno.test("create() reports every invalid field", async () => {
  await using fixture = await accountsFixture();
  const outcome = await fixture.resources.users.create(OPERATOR, {
    username: "a--b",
    email: "nobody",
    password: "short",
    max_spaces: 10_001,
    compute_units: -1,
    preferred_shell: "tcsh",
    timezone: "Mars/Olympus",
    ssh_public_key: "not a key\n-----BEGIN",
    active: "yes",
  });
  assert.equal(outcome.kind, "invalid");
  if (outcome.kind !== "invalid") return;
  assert.deepEqual(
    Object.keys(outcome.fields).sort(),
    [
      "active",
      "compute_units",
      "email",
      "max_spaces",
      "password",
      "preferred_shell",
      "ssh_public_key",
      "timezone",
      "username",
    ],
  );
  assert.equal(outcome.fields.password, "must have at least 8 characters");
  assert.deepEqual(await fixture.resources.users.create(OPERATOR, []), {
    kind: "invalid",
    fields: { body: "must be an object" },
  });
});

Deno.test("usernames follow upstream's rules", async () => {
  await using fixture = await accountsFixture();
  const rejected = async (username: unknown) => {
    const outcome = await fixture.resources.users.create(OPERATOR, {
      username,
      email: "x@y",
      password: PASSWORD,
      roles: ["no"],
    });
    return outcome.kind === "invalid" && "username" in outcome.fields;
  };
  for (const name of ["a", "whoami", "WhoAmI", "1ab", "a_b", "a b", "a..b", "a--b", "", "x".repeat(65), 7, null]) {
    assert.equal(await rejected(name), true, String(name));
  }
  for (const name of ["ab", "A1", "a-b.c", "x".repeat(64)]) assert.equal(await rejected(name), false, name);
});

Deno.test("create() reports both a duplicate username and a duplicate email", async () => {
  await using fixture = await accountsFixture();
  await fixture.user("ann");
  const outcome = await fixture.resources.users.create(OPERATOR, {
    username: "Ann",
    email: "ANN@example.com",
    password: PASSWORD,
  });
  assert.deepEqual(outcome, { kind: "name_taken", fields: { username: "is taken", email: "is taken" } });
});

Deno.test("create() accepts null lists from Go clients, and reports an unknown role or group", async () => {
  await using fixture = await accountsFixture();
  const id = await fixture.user("ann", { roles: null, groups: null, preferred_shell: "", timezone: "" });
  assert.deepEqual(fixture.resources.users.get(OPERATOR, id)!.roles, []);
  assert.equal(
    fixture.resources.users.get(OPERATOR, id)!.timezone,
    "Europe/Zurich",
    "defaults to the server's",
  );
  const outcome = await fixture.resources.users.create(OPERATOR, {
    username: "bob",
    email: "b@x",
    password: PASSWORD,
    roles: ["r1"],
    groups: ["g1"],
  });
  assert.deepEqual(outcome, {
    kind: "invalid",
    fields: {
      roles: 'contains the unknown role ID "r1"',
      groups: 'contains the unknown group ID "g1"',
    },
  });
});

Deno.test("the error for a group name used as an ID includes the ID", async () => {
  await using fixture = await accountsFixture();
  const { users, groups } = fixture.resources;
  const created = await groups.create(OPERATOR, { name: "devs" });
  assert.equal(created.kind, "created");
  assert.deepEqual(
    await users.create(OPERATOR, { username: "ann", email: "a@x", password: PASSWORD, groups: ["devs"] }),
    {
      kind: "invalid",
      fields: { groups: `must contain IDs, not names: group "devs" has the ID "${created.id}"` },
    },
  );
});

Deno.test("update() writes only fields that differ from the caller's base version", async () => {
  await using fixture = await accountsFixture();
  const { resources, node, clock } = fixture;
  const id = await fixture.user("ann", { max_spaces: 1 });
  const read = { ...resources.users.get(OPERATOR, id)! };
  clock.advance(1000);
  await resources.users.update(OPERATOR, id, { max_spaces: 5 });
  clock.advance(1000);
  const outcome = await resources.users.update(OPERATOR, id, { ...read, github_username: "ann" }, { read });
  assert.equal(outcome.kind, "updated");
  const user = resources.users.get(OPERATOR, id)!;
  assert.equal(user.max_spaces, 5);
  assert.equal(user.github_username, "ann");
  assert.equal(timestampMs(node.get("user", id)!.timestampOf("max_spaces")), clock.wallMs() - 1000);
});

Deno.test("update() keeps concurrently granted roles", async () => {
  await using fixture = await accountsFixture();
  const { resources } = fixture;
  const [a, b, c] = [await fixture.role("a", []), await fixture.role("b", []), await fixture.role("c", [])];
  const id = await fixture.user("ann", { roles: [a, b] });
  const read = { ...resources.users.get(OPERATOR, id)! };
  await resources.users.update(OPERATOR, id, { roles: [a, b, c] });
  await resources.users.update(OPERATOR, id, { roles: [a] }, { read });
  assert.deepEqual([...resources.users.get(OPERATOR, id)!.roles].sort(), [a, c].sort());
});

Deno.test("update() ignores an empty password", async () => {
  await using fixture = await accountsFixture();
  const id = await fixture.user("ann");
  const hash = fixture.node.get("user", id)!.fields.password_hash;
  await fixture.resources.users.update(OPERATOR, id, { password: "", username: "ann" });
  assert.equal(fixture.node.get("user", id)!.fields.password_hash, hash);
});

Deno.test("a user manager can change a username to an unused one", async () => {
  await using fixture = await accountsFixture();
  const { users } = fixture.resources;
  const id = await fixture.user("ann");
  await fixture.user("bob");
  assert.equal((await users.update(OPERATOR, id, { username: "anna" })).kind, "updated");
  assert.equal(users.get(OPERATOR, "anna")!.id, id);
  assert.equal((await users.update(OPERATOR, id, { username: "BOB" })).kind, "name_taken");
  const { principal } = await fixture.signIn("bob");
  assert.equal((await users.update(principal, "bob", { username: "rob" })).kind, "forbidden");
});

Deno.test("renaming a user resolves a name conflict", async () => {
  await using fixture = await accountsFixture();
  const { resources, node } = fixture;
  const first = await fixture.user("ann");
  const state = node.states.get(`user\0${first}`)!;
  const later = new Map(state.fields);
  const timestamp = later.get("username")!.timestamp;
  later.set("username", {
    ...later.get("username")!,
    timestamp: timestamp.slice(0, 12) + "ffff" + timestamp.slice(16),
  });
  later.delete("email");
  node.accept([{ ...state, id: "01920000-0000-7000-8000-00000000abcd", fields: later }]);
  const lost = "01920000-0000-7000-8000-00000000abcd";
  fixture.clock.advance(1000);
  assert.equal(resources.users.get(OPERATOR, lost)!.in_conflict, true);
  assert.equal(resources.users.get(OPERATOR, "ann")!.id, first);
  assert.equal((await resources.users.update(OPERATOR, lost, { username: "anna" })).kind, "updated");
  assert.equal(resources.users.get(OPERATOR, lost)!.in_conflict, false);
});

Deno.test("the last active admin cannot be deleted, deactivated or demoted, even concurrently", async () => {
  await using fixture = await accountsFixture();
  const { users } = fixture.resources;
  const one = await fixture.user("one", { roles: [ADMIN_ROLE_ID] });
  const two = await fixture.user("two", { roles: [ADMIN_ROLE_ID] });
  const both = await Promise.all([one, two].map((id) => users.update(OPERATOR, id, { roles: [] })));
  assert.deepEqual(both.map((outcome) => outcome.kind).sort(), ["invalid", "updated"]);
  const last = (await users.list(OPERATOR)).find((user) => user.roles.length === 1)!.id;
  assert.equal((await users.update(OPERATOR, last, { active: false })).kind, "invalid");
  assert.equal((await users.delete(OPERATOR, last)).kind, "forbidden");
  assert.equal((await users.list(OPERATOR)).find((user) => user.roles.length === 1)!.id, last);
  assert.equal((await users.update(OPERATOR, last, { roles: [ADMIN_ROLE_ID], active: true })).kind, "updated");
});

Deno.test("an inactive admin does not count as a remaining admin", async () => {
  await using fixture = await accountsFixture();
  await fixture.user("off", { roles: [ADMIN_ROLE_ID], active: false });
  const id = await fixture.user("on", { roles: [ADMIN_ROLE_ID] });
  assert.equal((await fixture.resources.users.delete(OPERATOR, id)).kind, "forbidden");
});

Deno.test("an admin locked out by a name conflict does not count as a remaining admin", async () => {
  await using fixture = await accountsFixture();
  const { resources, node } = fixture;
  const first = await fixture.user("ann", { roles: [ADMIN_ROLE_ID] });
  const state = node.states.get(`user\0${first}`)!;
  const later = new Map(state.fields);
  for (const name of ["username", "email"]) {
    const { timestamp, value } = later.get(name)!;
    later.set(name, { value, timestamp: timestamp.slice(0, 12) + "ffff" + timestamp.slice(16) });
  }
  node.accept([{ ...state, id: "01920000-0000-7000-8000-00000000abcd", fields: later }]);
  fixture.clock.advance(1000);
  assert.equal((await resources.users.delete(OPERATOR, first)).kind, "forbidden");
  assert.equal((await resources.users.delete(OPERATOR, "01920000-0000-7000-8000-00000000abcd")).kind, "deleted");
});

Deno.test("users cannot delete or deactivate themselves", async () => {
  await using fixture = await accountsFixture();
  const id = await fixture.user("ann", { roles: [ADMIN_ROLE_ID] });
  await fixture.user("bob", { roles: [ADMIN_ROLE_ID] });
  const { principal } = await fixture.signIn("ann");
  assert.deepEqual(await fixture.resources.users.delete(principal, id), {
    kind: "forbidden",
    reason: "You cannot delete yourself",
  });
  assert.equal((await fixture.resources.users.update(principal, id, { active: false })).kind, "invalid");
  assert.ok(fixture.resources.users.get(OPERATOR, id)!.active);
});

Deno.test("a user manager can neither grant a permission they lack nor edit its holders", async () => {
  await using fixture = await accountsFixture();
  const { users } = fixture.resources;
  const manager = await fixture.role("manager", [Permission.ManageUsers]);
  const roles = await fixture.role("roles", [Permission.ManageRoles]);
  const admin = await fixture.user("root", { roles: [ADMIN_ROLE_ID] });
  const stronger = await fixture.user("strong", { roles: [roles] });
  await fixture.user("mia", { roles: [manager] });
  const { principal: mia } = await fixture.signIn("mia");

  for (const given of [ADMIN_ROLE_ID, roles]) {
    const input = { username: "new", email: "new@x", password: PASSWORD, roles: [given] };
    assert.equal((await users.create(mia, input)).kind, "forbidden");
    assert.equal((await users.update(mia, mia.userId, { roles: [manager, given] })).kind, "forbidden");
  }
  for (const target of [admin, stronger]) {
    assert.equal((await users.update(mia, target, { password: "taken over" })).kind, "forbidden");
    assert.equal((await users.update(mia, target, { email: "mine@x" })).kind, "forbidden");
    assert.equal((await fixture.accounts.access.resetTotp(mia, target)).kind, "forbidden");
    assert.equal((await users.delete(mia, target)).kind, "forbidden");
  }
  const plain = await users.create(mia, { username: "joe", email: "joe@x", password: PASSWORD, roles: [manager] });
  assert.equal(plain.kind, "created");
});

Deno.test("without Manage Users, users can change only their own preferences", async () => {
  await using fixture = await accountsFixture();
  const { users } = fixture.resources;
  const id = await fixture.user("ann");
  const other = await fixture.user("bob");
  const { principal } = await fixture.signIn("ann");
  const whole = { ...users.get(OPERATOR, id)! };
  assert.equal(
    (await users.update(principal, id, { ...whole, preferred_shell: "zsh" })).kind,
    "updated",
  );
  assert.equal(users.get(OPERATOR, id)!.preferred_shell, "zsh");
  for (const change of [{ max_spaces: 9 }, { roles: [ADMIN_ROLE_ID] }, { groups: ["g"] }]) {
    assert.equal((await users.update(principal, id, change)).kind, "forbidden", JSON.stringify(change));
  }
  assert.equal((await users.update(principal, other, { preferred_shell: "zsh" })).kind, "forbidden");
  assert.equal((await users.update(principal, "nobody", { preferred_shell: "zsh" })).kind, "forbidden");
  assert.equal((await users.create(principal, {})).kind, "forbidden");
  assert.equal((await users.delete(principal, other)).kind, "forbidden");
});

Deno.test("secrets() requires the owner and the matching encryption key", async () => {
  await using fixture = await accountsFixture({ config: { encrypt: "k".repeat(32) } });
  const id = await fixture.user("ann");
  await fixture.resources.users.update(OPERATOR, id, { service_password: "s3rvice" });
  const { principal } = await fixture.signIn("ann");
  assert.equal(fixture.accounts.access.secrets(principal)!.service_password, "s3rvice");
  assert.ok(!JSON.stringify(fixture.node.get("user", id)!.fields).includes("s3rvice"));
  assert.ok(!JSON.stringify(fixture.resources.users.get(OPERATOR, id)).includes("s3rvice"));
  const version = fixture.node.get("user", id)!.version;
  await fixture.resources.users.update(OPERATOR, id, { service_password: "s3rvice" });
  assert.equal(fixture.node.get("user", id)!.version, version);
});

Deno.test("a private key is stored encrypted, and only its owner can change it", async () => {
  await using fixture = await accountsFixture({ config: { encrypt: "k".repeat(32) } });
  const { users } = fixture.resources;
  const id = await fixture.user("ann");
  const { principal } = await fixture.signIn("ann");
  const key = "-----BEGIN OPENSSH PRIVATE KEY-----\nb3BlbnNzaA==\n-----END OPENSSH PRIVATE KEY-----";
  const secrets = { service_password: "s3rvice", ssh_private_key: key };
  assert.equal((await users.update(principal, id, { ...secrets, ssh_private_key: "no key" })).kind, "invalid");
  assert.equal((await users.update(principal, id, secrets)).kind, "updated");
  assert.ok(!JSON.stringify(fixture.node.get("user", id)!.fields).includes("b3BlbnNzaA"));
  assert.equal((await users.update(OPERATOR, id, { ssh_private_key: key })).kind, "forbidden");
  await users.update(OPERATOR, id, { service_password: "", ssh_private_key: "", max_spaces: 3 });
  assert.deepEqual([fixture.accounts.access.secrets(principal), users.get(OPERATOR, id)!.max_spaces], [secrets, 3]);
  await users.update(principal, id, { service_password: "", ssh_private_key: "" });
  assert.deepEqual(fixture.accounts.access.secrets(principal), { service_password: "", ssh_private_key: "" });
});

Deno.test("deleting a user deletes their sessions and tokens", async () => {
  await using fixture = await accountsFixture();
  const id = await fixture.user("ann");
  const { principal } = await fixture.signIn("ann");
  await fixture.resources.tokens.create(principal, { name: "script" });
  assert.equal((await fixture.resources.users.delete(OPERATOR, id)).kind, "deleted");
  assert.equal(fixture.node.count("session"), 0);
  assert.equal(fixture.node.count("api_token"), 0);
});

Deno.test("the node's write failures reach the caller unchanged", async () => {
  await using fixture = await accountsFixture();
  const id = await fixture.user("ann");
  fixture.node.failures.push({ kind: "storage_failed", reason: "disk full" });
  assert.deepEqual(await fixture.resources.users.update(OPERATOR, id, { max_spaces: 2 }), {
    kind: "storage_failed",
    reason: "disk full",
  });
  fixture.node.failures.push({ kind: "not_found", id });
  assert.deepEqual(await fixture.resources.users.update(OPERATOR, id, { max_spaces: 2 }), { kind: "not_found" });
});

Deno.test("changing one's own password, email or TOTP requires the current password, even for admins", async () => {
  await using fixture = await accountsFixture();
  const id = await fixture.user("ann", { roles: [ADMIN_ROLE_ID] });
  const { principal } = await fixture.signIn("ann");
  const { users } = fixture.resources;
  for (const change of [{ password: "another horse" }, { email: "new@x" }]) {
    for (
      const [current_password, reason] of [
        [undefined, "is required for this change"],
        ["", "is required for this change"],
        ["wrong horse", "is incorrect"],
      ]
    ) {
      assert.deepEqual(await users.update(principal, id, { ...change, current_password }), {
        kind: "invalid",
        fields: { current_password: reason },
      });
    }
  }
  assert.equal((await fixture.accounts.access.resetTotp(principal, id)).kind, "invalid");
  assert.equal((await users.update(principal, id, { email: "new@x", current_password: PASSWORD })).kind, "updated");
  assert.equal((await fixture.accounts.access.resetTotp(principal, id, PASSWORD)).kind, "updated");
  const whole = { ...users.get(OPERATOR, id)!, preferred_shell: "zsh", password: "" };
  assert.equal((await users.update(principal, id, whole)).kind, "updated", "sent back as it is");
  assert.equal(
    (await users.update(principal, id, { password: "x-y-z-1-2", current_password: PASSWORD })).kind,
    "updated",
  );
  assert.ok(!JSON.stringify(fixture.node.get("user", id)!.fields).includes(PASSWORD));
});

Deno.test("wrong current passwords are rate-limited separately from sign-ins", async () => {
  await using fixture = await accountsFixture();
  const id = await fixture.user("ann");
  const { principal } = await fixture.signIn("ann");
  const change = (current_password: string) =>
    fixture.resources.users.update(principal, id, { password: "another horse", current_password });
  for (let i = 0; i < 10; i++) assert.equal((await change("guess")).kind, "invalid");
  assert.equal((await change(PASSWORD)).kind, "rate_limited");
  assert.equal((await fixture.signIn("ann")).principal.userId, id);
  fixture.clock.advance(30_000);
  assert.equal((await change(PASSWORD)).kind, "updated");
});

Deno.test("a token with the users scope cannot edit its own user", async () => {
  await using fixture = await accountsFixture();
  await fixture.user("ann", { roles: [ADMIN_ROLE_ID] });
  await fixture.user("bob", { roles: [ADMIN_ROLE_ID] });
  const { principal } = await fixture.signIn("ann");
  const { tokens, users } = fixture.resources;
  const { authenticator } = fixture.accounts;
  const bearerOf = async (scopes: string[]) => {
    const created = await tokens.create(principal, { name: "t", scopes });
    assert(created.kind === "created" && created.secret !== undefined);
    return authenticator.authenticate({ bearer: created.secret!, ...CALLER })!;
  };
  const changes = [{ ssh_public_key: "" }, { github_username: "x" }, { roles: [] }];
  for (const change of changes) {
    const scoped = withinScopes(await bearerOf(["users"]), {
      permission: Permission.ManageUsers,
      reading: false,
      forEveryToken: false,
    })!;
    assert.equal((await users.update(scoped, "ann", change)).kind, "forbidden");
  }
  assert.equal((await users.update(await bearerOf([]), "ann", { github_username: "x" })).kind, "updated");
});

Deno.test("emails, SSH keys and time zones must use their standard formats", async () => {
  await using fixture = await accountsFixture();
  const id = await fixture.user("ann");
  const change = async (input: Record<string, string>) =>
    (await fixture.resources.users.update(OPERATOR, id, input)).kind === "updated";
  for (
    const email of ["o'brien+x@example.com", '"john smith"@example.com', "jörg@müller.example", "a@[192.0.2.1]", "x@y"]
  ) {
    assert.equal(await change({ email }), true, email);
  }
  for (
    const email of [
      "a..b@example.com",
      ".a@example.com",
      "a@-x.example",
      "a@x..y",
      "a@x.",
      "a@[300.1.1.1]",
      "a@b_c",
      "a b@c",
    ]
  ) {
    assert.equal(await change({ email }), false, email);
  }
  assert.equal(await change({ timezone: "asia/kolkata" }), true);
  assert.equal(fixture.resources.users.get(OPERATOR, id)?.timezone, "Asia/Kolkata");
  assert.equal(await change({ timezone: "PST" }), false);
  assert.equal(await change({ ssh_public_key: "hello world" }), false);
  const key = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOMqqnkVzrm0SdG6UOoqKLsabgH5C9okWi0dh2l9GKJl ann";
  assert.equal(await change({ ssh_public_key: `from="10.0.0.0/8" ${key}` }), true);
});

Deno.test("a stored value that breaks a newer rule does not block changes to other fields", async () => {
  await using fixture = await accountsFixture();
  const id = await fixture.user("ann");
  await fixture.node.write([{
    op: "update",
    kind: "user",
    id,
    fields: { ssh_public_key: "hello world", email: "a..b@x" },
  }]);
  const { ssh_public_key, email } = fixture.resources.users.get(OPERATOR, id)!;
  const outcome = await fixture.resources.users.update(OPERATOR, id, { ssh_public_key, email, max_spaces: 3 });
  assert.equal(outcome.kind, "updated");
});
