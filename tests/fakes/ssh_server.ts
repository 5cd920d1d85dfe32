import { once } from "node:events";
import ssh2 from "ssh2";
import { Permission } from "../../src/model/accounts/mod.ts";
import { systemEntropy } from "../../src/base/mod.ts";
import { streamPair, toDuplex } from "../../src/channels/mod.ts";
import { AccessGuard, type Connector, type SpaceConnection } from "../../src/runtime/connect/mod.ts";
import type { OutputChunk, Process } from "../../src/runtime/drivers/mod.ts";
import { findSpace, shareElement } from "../../src/model/spaces/mod.ts";
import { deriveHostKey } from "../../src/server/ssh_protocol/host_key.ts";
import type { Login } from "../../src/server/ssh/login.ts";
import { ShareIndex } from "../../src/model/spaces/mod.ts";
import { SshServer } from "../../src/server/ssh/mod.ts";
import { accountsFixture } from "../support/in_process/accounts_fixture.ts";

/** Generates an Ed25519 key pair. */
export function newKey(): { publicKey: string; privateKey: string } {
  return deriveHostKey(systemEntropy(32));
}

/**
 * An SSH server with real accounts and authorization, reached through in-memory streams. Commands in its spaces print
 * 64 MiB and never read. Starting a space exceeds the quota.
 */
export async function sshServerFixture(options?: Parameters<typeof accountsFixture>[0]) {
  const fixture = await accountsFixture(options);
  const { node } = fixture;
  /** `USER in SPACE_ID` for each admitted connection. */
  const admitted: string[] = [];
  const printed = { bytes: 0 };
  async function* output(): AsyncGenerator<OutputChunk> {
    const bytes = new Uint8Array(64 * 1024);
    while ((printed.bytes += bytes.length) < 1024 * bytes.length) yield { stream: "stdout", bytes };
  }
  const never = () => new Promise<never>(() => {});
  const exec = (): Promise<Process> =>
    Promise.resolve({ output: output(), write: never, closeInput: never, resize: never, exitCode: never, close() {} });
  const connector: Connector = {
    accept: never,
    connect(principal, space, action) {
      new AccessGuard(fixture).admit(principal, space, action);
      admitted.push(`${principal?.username} in ${space.space_id}`);
      const connection: Partial<SpaceConnection> = {
        exec,
        closed: new AbortController().signal,
        close() {},
        [Symbol.dispose]() {},
      };
      return Promise.resolve(connection as SpaceConnection);
    },
  };
  const service = { act: () => Promise.resolve({ kind: "forbidden", reason: "The quota is exceeded" } as const) };
  const server = new SshServer({
    requiresServerSsh: false,
    ...fixture,
    shareIndex: new ShareIndex(fixture.node),
    nodeId: "entry",
    connector,
    service,
    entropy: systemEntropy,
  });
  const roles = [await fixture.role("Developer", [Permission.UseSpaces, Permission.UseSSH])];
  await node.write([{ op: "create", kind: "template", id: "box", fields: { name: "box", with_ssh: true } }]);
  return {
    ...fixture,
    server,
    admitted,
    printed,
    /** Creates a user with a space named `shop`, whose ID is `USERNAME-shop`. */
    async developer(
      username: string,
      ssh_public_key: string,
      { phase = "running", groups = [] as string[], sharedWithGroup = "" } = {},
    ): Promise<Login> {
      const user_id = await fixture.user(username, { roles, groups, ssh_public_key });
      const id = `${username}-shop`;
      const fields = { name: "shop", user_id, template_id: "box", state: { server: "host", request: "", phase } };
      const shares = sharedWithGroup ? [shareElement(user_id, { kind: "group", id: sharedWithGroup })] : [];
      await node.write([{ op: "create", kind: "space", id, fields, sets: { shares } }]);
      return { principal: (await fixture.signIn(username)).principal, space: findSpace(node, id)! };
    },
    /** Logs in, or rejects with the error that the client sees. */
    async connect(config: ssh2.ConnectConfig, tunneled?: Login) {
      const [ours, theirs] = streamPair();
      server.serve(theirs, { ip: "192.0.2.1", tunneled });
      const sock = toDuplex(ours);
      const client = new ssh2.Client().on("error", () => {}).connect({
        username: "shop",
        readyTimeout: 0,
        ...config,
        sock,
      });
      await once(client, "ready");
      return Object.assign(client, { sock });
    },
    async [Symbol.asyncDispose]() {
      server.close();
      await fixture[Symbol.asyncDispose]();
    },
  };
}
