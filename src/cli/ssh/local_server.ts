/** The SSH server in the CLI. OpenSSH talks to it over a pipe, and so never notices what happens to the network. */
import { systemClock } from "../../base/mod.ts";
import { type ByteStream, EndpointStream } from "../../channels/mod.ts";
import {
  authenticate,
  loadLibrary,
  LoginWait,
  SftpGate,
  SshConnection,
  type SshLibrary,
  SshTransport,
} from "../../server/ssh_protocol/mod.ts";
import type { Io } from "../io/io.ts";
import { localHostKey } from "./local_host_key.ts";
import type { SessionDialer } from "./session_dialer.ts";

/** Loads the server, and returns a function that serves one connection on standard input and output. */
export async function prepareLocalServer(io: Io, space: string): Promise<(dialer: SessionDialer) => Promise<void>> {
  const options = { library: await loadLibrary(), hostKey: localHostKey(io).privateKey, hasKeepalive: false };
  return async (dialer) => {
    const stdio = standardStreams(io);
    // OpenSSH sends SIGHUP when it exits. The end of the input follows, and lets the session end in order.
    io.onReloadSignal(() => {});
    io.onStopSignal(() => stdio.reset());
    SshTransport.accept(stdio, options, (transport) => {
      logIn(transport, dialer, { ...options, space }).catch((error) => transport.disconnect(String(error)));
    });
    await stdio.closed;
  };
}

async function logIn(
  transport: SshTransport,
  dialer: SessionDialer,
  { library, space }: { library: SshLibrary; space: string },
): Promise<void> {
  const { keys, clientIp, isReady } = dialer.hello;
  const proven = await authenticate(transport, {
    library,
    ownKeys: keys,
    loginsFor: (_username, fingerprint) => keys.filter((key) => key.fingerprint === fingerprint && !key.problem),
  });
  if (!proven) return;
  const warnings: string[] = [], sftp = new SftpGate(), wait = new LoginWait(transport);
  const session = dialer.start({
    key: proven.fingerprint,
    probe: () => transport.ping(),
    onResume: () => connection.reportResume(space),
    onSftpConflict: (reason) => sftp.block(reason),
    onText({ type, text }) {
      if (type === "warning") warnings.push(text);
      else if (type === "notice") connection.notify(text);
      else wait.report(text);
    },
  });
  void session.closed.then(({ message }) => transport.disconnect(message));
  const connection: SshConnection = new SshConnection({
    transport,
    clientIp,
    target: sftp.guard(session),
    wait,
    warnings,
  });
  // Requests need not wait for the session's confirmation, which saves a round trip if the space is ready.
  const ready = isReady ? Promise.resolve() : Promise.race([session.started, session.closed]);
  await wait.run(ready, { clock: systemClock, accept: proven.accept });
}

function standardStreams(io: Io): ByteStream {
  const input = io.inputBytes().getReader();
  return new EndpointStream({
    read: async () => (await input.read()).value,
    write: (chunk) => io.sendOutput(chunk),
    closeWrite: () => Promise.resolve(),
    release() {},
  });
}
