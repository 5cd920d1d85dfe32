import assert from "node:assert/strict";
import { OPERATOR, Permission, type Principal } from "../../../src/model/accounts/mod.ts";
import type { ConnectOptions } from "../../../src/runtime/connect/mod.ts";
import type { SpacesDeps } from "../../../src/app/hosting.ts";
import { type ConnectAction, shareElement } from "../../../src/model/spaces/mod.ts";
import { accountsFixture } from "./accounts_fixture.ts";
import { idleSpaces } from "../../fakes/idle_spaces.ts";
import { runningSpace, simulatedEngine } from "../../fakes/running_space.ts";

/** Creates Ann's running space "web-shop" on a simulated engine, shared with Ben. Both are signed in. */
export async function connectFixture(deps: Partial<SpacesDeps> = {}, options?: Parameters<typeof accountsFixture>[0]) {
  const fixture = await accountsFixture(options);
  const { node, clock, log, resources, accounts } = fixture;
  const engine = simulatedEngine(clock);
  const spaces = idleSpaces({ node, resources, accounts, clock, log, engines: [engine], ...deps });
  const { UseSpaces, UseWebTerminal, RunCommands, CopyFiles, ViewLogs } = Permission;
  const roleId = await fixture.role("developer", [UseSpaces, UseWebTerminal, RunCommands, CopyFiles, ViewLogs]);
  const signUp = async (name: string) => {
    await fixture.user(name, { roles: [roleId] });
    const { sessionToken } = await fixture.signIn(name);
    const principal = accounts.authenticator.authenticate({ sessionToken, ip: "", userAgent: "" });
    assert.ok(principal);
    return principal;
  };
  const [ann, ben] = [await signUp("ann"), await signUp("ben")];
  const spaceId = await runningSpace({ node, resources, spaces, engine }, { userId: ann.userId });
  const shares = [shareElement(ann.userId, { kind: "user", id: ben.userId })];
  await node.write([{ op: "update", kind: "space", id: spaceId, fields: {}, sets: { shares } }]);
  return {
    ...fixture,
    engine,
    spaces,
    spaceId,
    roleId,
    ann,
    ben,
    connect: (principal: Principal | undefined, action: ConnectAction, options?: ConnectOptions) =>
      spaces.connector.connect(principal, spaces.service.get(OPERATOR, spaceId)!, action, options),
    async [Symbol.asyncDispose]() {
      for (const { id } of await engine.containers({})) engine.exit(id, 0);
      await spaces.close();
      await fixture[Symbol.asyncDispose]();
    },
  };
}

/** The result of {@link connectFixture}. */
export type ConnectFixture = Awaited<ReturnType<typeof connectFixture>>;
