import type { Principal } from "../../model/accounts/mod.ts";
import { type Clock, withTimeout } from "../../base/mod.ts";
import type { LogLine, LogOptions, PullProgress } from "../drivers/mod.ts";
import type { ConnectAction, Space } from "../../model/spaces/mod.ts";
import type { AccessGuard } from "./access_guard.ts";
import { type ActivitySink, withActivity } from "./activity.ts";
import { archiveVolumes, type ExportedVolume, exportVolumes, writeFiles } from "./archives.ts";
import {
  type AgentOperations,
  ConnectError,
  type ConnectOptions,
  type Connector,
  type ConnectRequest,
  type EditorStatus,
  type LocalSpace,
  type RemoteConnect,
  type SpaceConnection,
  type SpaceOperations,
} from "./connection.ts";
import { GuardedConnection } from "./guarded_connection.ts";
import type { LaunchedProcess } from "./launch.ts";
import type { LocalSpaces } from "./local_spaces.ts";
import { containerOf, execInService, requireService } from "./services.ts";
import type { HostedSessions } from "./sessions/hosted_sessions.ts";

/** How long shutdown waits for commands to be hung up. */
const CLOSE_TIMEOUT_MS = 3_000;

/** Dependencies of {@link SpaceConnector}. */
export interface ConnectorDeps {
  readonly nodeId: string;
  readonly guard: AccessGuard;
  readonly localSpaces: LocalSpaces;
  readonly sessions: HostedSessions;
  readonly clock: Clock;
  readonly idle: ActivitySink;
  readonly pullProgress: (spaceId: string) => PullProgress | undefined;
  /** Returns undefined unless a space's volumes can be read without a container. */
  readonly storedVolumes: (space: Space, signal: AbortSignal) => Promise<readonly ExportedVolume[] | undefined>;
  readonly remote: RemoteConnect;
  readonly agent: (local: LocalSpace) => AgentOperations;
  readonly setupLogs: (spaceId: string, options: LogOptions) => AsyncIterable<LogLine>;
  readonly editor: (local: LocalSpace) => Promise<EditorStatus>;
}

/** Connects to spaces on this server directly, and to others through their host. */
export class SpaceConnector implements Connector {
  readonly #deps: ConnectorDeps;
  readonly #commands = new Set<LaunchedProcess>();

  constructor(deps: ConnectorDeps) {
    this.#deps = deps;
  }

  async connect(
    principal: Principal | undefined,
    space: Space,
    action: ConnectAction,
    options: ConnectOptions = {},
  ): Promise<SpaceConnection> {
    const { guard, nodeId, remote } = this.#deps;
    guard.admit(principal, space, action, options);
    const caller = principal && { userId: principal.userId, credential: principal.credential };
    const request = { ...options, spaceId: space.space_id, action, caller };
    if (space.node_id === nodeId) return this.#connectLocally(request);
    const connection = await remote(space.node_id, request);
    connection.closed.throwIfAborted();
    const lifetime = this.#watch(request);
    lifetime.signal.addEventListener("abort", () => connection.close());
    connection.closed.addEventListener("abort", () => lifetime.abort(ConnectError.from(connection.closed.reason)));
    // An older host would ignore the name of a service, and use the space's own container.
    return new GuardedConnection(connection, action, lifetime, (service) => requireService(space, service));
  }

  accept(request: ConnectRequest): Promise<SpaceConnection> {
    return Promise.try(() => {
      const { guard, nodeId } = this.#deps;
      const space = guard.check(request);
      if (space.node_id !== nodeId) throw runsElsewhere(space);
      return this.#connectLocally(request);
    });
  }

  /** Hangs up the commands that run in this server's spaces, because their connections cannot resume. */
  async close(): Promise<void> {
    const hangingUp = Promise.all(this.#commands.values().map((command) => command.hangUp()));
    await withTimeout(this.#deps.clock, CLOSE_TIMEOUT_MS, hangingUp);
  }

  #connectLocally(request: ConnectRequest): SpaceConnection {
    const lifetime = this.#watch(request);
    const { clock, idle } = this.#deps;
    const activity = { action: request.action, clock, touch: () => idle.touch(request.spaceId) };
    const operations = withActivity(this.#localOperations(request, lifetime.signal), activity);
    return new GuardedConnection(operations, request.action, lifetime);
  }

  /** Returns a controller that aborts when the request's authorization ends. */
  #watch(request: ConnectRequest): AbortController {
    const lifetime = new AbortController();
    lifetime.signal.addEventListener("abort", this.#deps.guard.watch(request, (error) => lifetime.abort(error)));
    return lifetime;
  }

  /** Each operation looks the instance up again, so a connection outlives a restart of its space. */
  #localOperations(request: ConnectRequest, signal: AbortSignal): SpaceOperations {
    const { localSpaces, sessions, pullProgress, agent, editor, setupLogs } = this.#deps;
    const { spaceId } = request;
    const inside = <T>(use: (local: LocalSpace) => T) => use(localSpaces.get(spaceId));
    const running = () => localSpaces.running(spaceId);
    const track = (command: LaunchedProcess) => {
      this.#commands.add(command);
      void command.ended.then(() => this.#commands.delete(command));
      return command;
    };
    // The guard has checked every other connection. The file API runs commands, of which a host cannot tell the purpose.
    const rejectUnannouncedWrite = () => {
      const isUnannounced = request.action === "files" && request.isWrite === undefined;
      if (isUnannounced) this.#deps.guard.rejectConflict(localSpaces.hosted(spaceId), "write_files");
    };
    return {
      exec(command) {
        rejectUnannouncedWrite();
        if (command.service !== undefined) return execInService(running(), command.service, command).then(track);
        // scp, rsync and git resolve remote paths against the home directory.
        const isSshCommand = request.action === "ssh" && command.command.length > 0;
        const launched = isSshCommand ? { workdir: "~", ...command } : command;
        return inside((local) => localSpaces.launch(local, launched).then(track));
      },
      terminal: (terminal) => sessions.attachTerminal(request, terminal, signal),
      terminals: () => sessions.listTerminals(request, signal),
      session: (session) => sessions.attachSession(request, session, signal),
      dial: (address) => agent(running()).dial(address),
      listen: (address) => agent(running()).listen(address),
      sftp: () => agent(running()).sftp(),
      ports: () => agent(running()).ports(),
      editor: () => editor(running()),
      logs: ({ source, service, ...options }) =>
        source === "setup"
          ? Promise.resolve(setupLogs(spaceId, { ...options, signal }))
          : inside((local) => Promise.resolve(local.driver.logs(containerOf(local, service), { ...options, signal }))),
      usage: () => inside(({ driver, instance }) => driver.usage(instance)),
      denials: () => localSpaces.denials(spaceId, signal),
      pullProgress: () => Promise.resolve(pullProgress(spaceId)),
      readFiles: (path) => inside(({ driver, instance }) => driver.files.read(instance, path)),
      writeFiles(target, archive) {
        rejectUnannouncedWrite();
        return inside((local) => writeFiles(local, target, archive));
      },
      isDirectory: (path) => inside(({ driver, instance }) => driver.files.isDirectory(instance, path)),
      exportVolumes: async () => {
        const stored = await this.#deps.storedVolumes(localSpaces.hosted(spaceId), signal);
        return stored === undefined ? await inside(exportVolumes) : archiveVolumes(stored);
      },
    };
  }
}

function runsElsewhere({ name }: Space): ConnectError {
  return new ConnectError("misdirected", `Space "${name}" runs on another server`);
}
