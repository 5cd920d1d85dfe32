/** Makes a started space ready to code, on its host: Git identity and key, repository, dotfiles and setup scripts. */
export { Environments } from "./environments.ts";
export { type GitFilesDeps, gitFilesOf } from "./git_files.ts";
export { Provisioner } from "./provisioner.ts";
export { SecretDelivery } from "./secret_delivery.ts";
export { INSTALL_GIT_FILES } from "./scripts.ts";
export { outerShell } from "./shell.ts";
