import type { Accounts } from "../../model/accounts/mod.ts";
import type { Node } from "../../cluster/node/mod.ts";
import { conflictOf, findSpace, idleStatusOf, idleWarningText, type Space, statusOf } from "../../model/spaces/mod.ts";
import type { ProvenLogin } from "./authentication.ts";
import { LoginWait, SftpGate, SshConnection, type SshTarget, type SshTransport } from "../ssh_protocol/mod.ts";
import { auditLogin } from "./audit.ts";
import type { LoginDeps } from "./login.ts";
import type { SshMetrics } from "./metrics.ts";
import { prepareSpace } from "./readiness.ts";
import { openTarget, type TargetDeps } from "./target.ts";
import type { WakeDeps } from "./wake.ts";

/** sshd's default, which leaves time to type a passphrase. */
export const LOGIN_TIMEOUT_MS = 120_000;

/** Dependencies of {@link serveConnection}. */
export interface ConnectionDeps extends WakeDeps, LoginDeps, TargetDeps {
  readonly accounts: LoginDeps["accounts"] & Pick<Accounts, "audit" | "signInAge">;
  readonly metrics: SshMetrics;
}

/**
 * Authorizes a login, starts its space if necessary, and serves the client's channels from then on. Disconnects when
 * access is revoked, the host server stays unreachable or the space stops.
 *
 * @throws {ConnectError} if the login is rejected, or if the space cannot start after the login was accepted.
 */
export async function serveConnection(
  transport: SshTransport,
  login: ProvenLogin & { readonly ip: string },
  deps: ConnectionDeps,
): Promise<void> {
  const { node, accounts, connector, clock, metrics } = deps;
  const { space_id: spaceId, name } = login.space, sessionId = crypto.randomUUID();
  const space = await connector.connect(login.principal, login.space, "ssh", { sshKey: login.fingerprint });
  const wait = new LoginWait(transport), warnings: string[] = [];
  const open = async (): Promise<SshTarget> => {
    using untilOpen = new DisposableStack();
    untilOpen.use(space);
    const signal = AbortSignal.any([transport.closed, space.closed]);
    signal.throwIfAborted();
    warnings.push(...await prepareSpace(deps, login, { signal, onProgress: (text) => wait.report(text) }));
    const onResume = () => connection.reportResume(name);
    const { target, warning } = await openTarget(deps, space, { transport, login, sessionId, onResume });
    untilOpen.move();
    transport.closed.throwIfAborted();

    warnings.push(...[warning, accounts.signInAge.warning(login.principal.userId)].flatMap((text) => text ?? []));
    const sftp = new SftpGate();
    transport.onClose(watchSpace(node, spaceId, {
      onStop: () => transport.disconnect(`Space "${name}" was stopped`),
      onIdle: (text) => connection.notify(text),
      onSftpConflict: (reason) => sftp.block(reason),
    }));
    metrics.connections.inc();
    transport.onClose(() => metrics.connections.dec());
    auditLogin(accounts.audit, { ...login, sessionId, verifiedBy: "server" });
    return sftp.guard(target);
  };
  const opened = open(), target = pendingTarget(opened);
  const connection: SshConnection = new SshConnection({
    transport,
    clientIp: login.ip,
    target,
    wait,
    metrics,
    warnings,
  });
  await wait.run(opened, { clock, accept: login.accept });
}

/** Returns a target whose requests wait until the real one is open. */
function pendingTarget(opened: Promise<SshTarget>): SshTarget {
  return {
    exec: async (request) => await (await opened).exec(request),
    dial: async (address) => await (await opened).dial(address),
    listen: async (address) => await (await opened).listen(address),
    sftp: async () => await (await opened).sftp(),
  };
}

/** The changes of a space that its SSH clients need to know of. */
export interface SpaceEvents {
  onStop(): void;
  onIdle(warning: string): void;
  /** Called when an operation begins to conflict with SFTP, or already does, and with undefined when that ends. */
  onSftpConflict(reason: string | undefined): void;
}

/** Reports a space's events. Returns a function that unsubscribes. */
export function watchSpace(node: Node, spaceId: string, { onStop, onIdle, onSftpConflict }: SpaceEvents): () => void {
  let warnedOfMs: number | undefined, conflict: string | undefined;
  const checkSftp = (space: Space | undefined) => {
    const reason = space && conflictOf(node, space, "sftp")?.reason;
    if (reason !== conflict) onSftpConflict(conflict = reason);
  };
  checkSftp(findSpace(node, spaceId));
  return node.onChange(({ kind, id }) => {
    if (kind !== "space") return;
    const space = findSpace(node, spaceId), owner = node.get("space", id)?.fields.user_id;
    if (owner === undefined || owner === space?.user_id) checkSftp(space); // Another space may share a volume with it.
    if (id !== spaceId) return;
    if (!space || statusOf(space) !== "running") return onStop();
    const stopAtMs = idleStatusOf(node, space)?.stopAtMs;
    if (stopAtMs !== undefined && stopAtMs !== warnedOfMs) {
      onIdle(idleWarningText(space, stopAtMs - node.agreedWallMs()));
    }
    warnedOfMs = stopAtMs;
  });
}
