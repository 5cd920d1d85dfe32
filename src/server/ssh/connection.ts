import type { Accounts } from "../../model/accounts/mod.ts";
import type { Node } from "../../cluster/node/mod.ts";
import { conflictOf, findSpace, idleStatusOf, idleWarningText, statusOf } from "../../model/spaces/mod.ts";
import type { ProvenLogin } from "./authentication.ts";
import { SshConnection, type SshTarget, type SshTransport } from "../ssh_protocol/mod.ts";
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
 * @throws {ConnectError} if the login is rejected.
 */
export async function serveConnection(
  transport: SshTransport,
  login: ProvenLogin & { readonly ip: string },
  deps: ConnectionDeps,
): Promise<void> {
  const { node, accounts, connector, metrics } = deps;
  const { space_id: spaceId, name } = login.space, sessionId = crypto.randomUUID();
  using untilOpen = new DisposableStack();
  const space = untilOpen.use(
    await connector.connect(login.principal, login.space, "ssh", { sshKey: login.fingerprint }),
  );
  const signal = AbortSignal.any([transport.closed, space.closed]);
  signal.throwIfAborted();
  const warnings = await prepareSpace(deps, login, { signal, onProgress: (text) => transport.banner(text) });
  const onResume = () => connection.reportResume(name);
  const { target, warning } = await openTarget(deps, space, { transport, login, sessionId, onResume });
  untilOpen.move();
  transport.closed.throwIfAborted();

  const connection: SshConnection = new SshConnection({
    transport,
    clientIp: login.ip,
    target: withSftpConflicts(node, spaceId, target),
    metrics,
    warnings: warnings.concat(warning ?? [], accounts.signInAge.warning(login.principal.userId) ?? []),
  });
  transport.onClose(watchSpace(node, spaceId, {
    onStop: () => transport.disconnect(`Space "${name}" was stopped`),
    onIdle: (text) => connection.notify(text),
  }));
  metrics.connections.inc();
  transport.onClose(() => metrics.connections.dec());
  auditLogin(accounts.audit, { ...login, sessionId, verifiedBy: "server" });
  login.accept();
}

/** Rejects and ends SFTP sessions that conflict with an operation. The host cannot tell them from other SSH traffic. */
function withSftpConflicts(node: Node, spaceId: string, target: SshTarget): SshTarget {
  const findConflict = (): Error | undefined => {
    const space = findSpace(node, spaceId), conflict = space && conflictOf(node, space, "sftp");
    return conflict && new Error(conflict.reason);
  };
  return {
    exec: (request) => target.exec(request),
    dial: (address) => target.dial(address),
    listen: (address) => target.listen(address),
    async sftp() {
      const conflict = findConflict();
      if (conflict) throw conflict;
      const stream = await target.sftp();
      void stream.closed.then(node.onChange(({ kind }) => {
        const conflict = kind === "space" && findConflict();
        if (conflict) stream.reset(conflict);
      }));
      return stream;
    },
  };
}

/** Reports a space's idle warnings and its stop. Returns a function that unsubscribes. */
export function watchSpace(
  node: Node,
  spaceId: string,
  { onStop, onIdle }: { onStop: () => void; onIdle: (warning: string) => void },
): () => void {
  let warnedOfMs: number | undefined;
  return node.onChange(({ id }) => {
    if (id !== spaceId) return;
    const space = findSpace(node, id);
    if (!space || statusOf(space) !== "running") return onStop();
    const stopAtMs = idleStatusOf(node, space)?.stopAtMs;
    if (stopAtMs !== undefined && stopAtMs !== warnedOfMs) {
      onIdle(idleWarningText(space, stopAtMs - node.agreedWallMs()));
    }
    warnedOfMs = stopAtMs;
  });
}
