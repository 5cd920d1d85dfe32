/**
 * The POSIX shell scripts that run inside a space. User input reaches them only as arguments, environment variables or
 * standard input, never as script text.
 */
import checkOutPrebuild from "./scripts/check_out_prebuild.sh" with { type: "text" };
import cloneLibrary from "./scripts/clone_library.sh" with { type: "text" };
import cloneRepository from "./scripts/clone_repository.sh" with { type: "text" };
import fetchLfsFiles from "./scripts/fetch_lfs_files.sh" with { type: "text" };
import installDotfiles from "./scripts/install_dotfiles.sh" with { type: "text" };
import installGit from "./scripts/install_git.sh" with { type: "text" };
import installPackages from "./scripts/install_packages.sh" with { type: "text" };

export { default as CHOOSE_DIRECTORY } from "./scripts/choose_directory.sh" with { type: "text" };
export { default as INSTALL_GIT_FILES } from "./scripts/install_git_files.sh" with { type: "text" };
export { default as KILL_STEP } from "./scripts/kill_step.sh" with { type: "text" };
export { default as REMOVE_FORMER_OWNERS } from "./scripts/remove_former_owners.sh" with { type: "text" };
export { default as RUN_STEP } from "./scripts/run_step.sh" with { type: "text" };

/** Installs Git in a container that lacks it. */
export const INSTALL_GIT: string = installPackages + installGit;

/** Clones the space's repository. */
export const CLONE_REPOSITORY: string = cloneLibrary + checkOutPrebuild + installPackages + fetchLfsFiles +
  cloneRepository;

/** Clones and installs the owner's dotfiles. */
export const INSTALL_DOTFILES: string = cloneLibrary + installDotfiles;
