import { posix } from "node:path";
import type { LocalSpace } from "../connect/mod.ts";
import type { PersistentDirectories } from "../reconciler/mod.ts";
import { repositoryName, splitRepositoryUrl } from "../../model/resources/mod.ts";
import { devContainerOf, shortHash, type Space, startId } from "../../model/spaces/mod.ts";
import { type GitFiles, type GitFilesDeps, gitFilesOf } from "./git_files.ts";
import type { SecretDelivery } from "./secret_delivery.ts";
import { chooseDirectory, hasClone, installGitFiles, outerShell, removeFormerOwners } from "./shell.ts";

/** The environment that every shell and command of a space starts with. */
export interface SpaceEnvironment {
  /** `KEY=value` entries. */
  readonly variables: readonly string[];
  /** The repository's directory. Undefined without a repository or a writable volume. */
  readonly directory?: string;
  /** Why the Git files could not be written. That fails a setup, but no shell: the user may need one to free the disk. */
  readonly error?: string;
}

/** Dependencies of {@link Environments}. */
export interface EnvironmentsDeps extends GitFilesDeps {
  readonly secrets: SecretDelivery;
  readonly portVariablesOf: (space: Space) => readonly string[];
  readonly directoriesOf: (space: Space) => Promise<PersistentDirectories>;
}

/** Installs the owner's Git identity and credentials before a space's first process, and again when they change. */
export class Environments {
  readonly #deps: EnvironmentsDeps;
  readonly #prepared = new Map<string, { readonly inputs: string; readonly result: Promise<SpaceEnvironment> }>();

  constructor(deps: EnvironmentsDeps) {
    this.#deps = deps;
  }

  /** Prepares a space if necessary. @throws {DriverError} */
  async of(local: LocalSpace): Promise<SpaceEnvironment> {
    const { space } = local;
    const git = gitFilesOf(this.#deps, space);
    const inputs = shortHash([startId(space), space.setup_request, space.repo, space.branch, git]);
    let entry = this.#prepared.get(space.space_id);
    if (entry?.inputs !== inputs) {
      this.#prepared.set(space.space_id, entry = { inputs, result: this.#prepare(local, git) });
    }
    try {
      const { directory, variables, error } = await entry.result;
      if (error !== undefined) this.forget(space.space_id);
      return { directory, error, variables: [...this.#deps.portVariablesOf(space), ...variables] };
    } catch (error) {
      this.forget(space.space_id);
      throw error;
    }
  }

  /** Returns the variables of the user's shells and commands. Later entries override earlier ones. */
  async variablesOf(local: LocalSpace): Promise<readonly string[]> {
    const [environment, { script, error }] = await Promise.all([this.of(local), this.#deps.secrets.of(local)]);
    const variables = [
      ...environment.variables,
      ...script ? [`KNOT_SECRETS=${script}`] : [],
      ...error ? [`KNOT_SECRETS_ERROR=${error}`] : [],
    ];
    const devcontainer = devContainerOf(local.space);
    if (devcontainer === undefined) return variables;
    const { directory, extensions } = devcontainer;
    return [
      ...variables,
      `KNOT_REPO_DIR=${directory}`,
      `KNOT_WORKDIR=${directory}`,
      `KNOT_EDITOR_EXTENSIONS=${extensions.join(" ")}`,
    ];
  }

  /** Lists the IDs of the spaces that have been prepared since they started. */
  preparedSpaces(): string[] {
    return [...this.#prepared.keys()];
  }

  forget(spaceId: string): void {
    this.#prepared.delete(spaceId);
  }

  async #prepare(local: LocalSpace, git: GitFiles): Promise<SpaceEnvironment> {
    const { space_id, repo, branch } = local.space, shell = outerShell(local);
    await removeFormerOwners(shell, local.space);
    const { directory: runtimeDirectory, error } = await installGitFiles(shell, space_id, git);
    const directory = repo === "" ? undefined : await this.#repositoryDirectory(local);
    const variables = Object.entries({
      KNOT_SPACE_ID: space_id,
      KNOT_RUNTIME_DIR: runtimeDirectory,
      GIT_CONFIG_SYSTEM: runtimeDirectory && `${runtimeDirectory}/gitconfig`,
      KNOT_REPO: splitRepositoryUrl(repo).url,
      KNOT_BRANCH: branch,
      KNOT_PREBUILD: local.space.prebuild && "1",
      KNOT_REPO_DIR: directory,
      KNOT_WORKDIR: directory,
    });
    return { directory, error, variables: variables.filter(([, value]) => value).map((entry) => entry.join("=")) };
  }

  async #repositoryDirectory(local: LocalSpace): Promise<string | undefined> {
    const { repo, setup: { directory } } = local.space, name = repositoryName(repo), shell = outerShell(local);
    const mounts = await this.#deps.directoriesOf(local.space);
    const isPersistent = [...mounts.private, ...mounts.shared].some((mount) => directory.startsWith(`${mount}/`));
    if (isPersistent && posix.basename(directory) === name && await hasClone(shell, directory)) return directory;
    return await chooseDirectory(shell, name, mounts.private) ?? await chooseDirectory(shell, name, mounts.shared);
  }
}
