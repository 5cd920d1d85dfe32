/**
 * Spaces: developers' environments, made from templates. Records say what should run, on any server; the keeper of the space's server brings
 * what runs close to it.
 */
export { minutesOf } from "./schedule.ts";
export { archiveOfOwner, volumeArchive } from "./archives.ts";
export type { Place } from "./inside.ts";
export { KEPT_MS, type KeptVolumes } from "./kept_volumes.ts";
export { limitsOf } from "./quota.ts";
export { type Host, type OtherServer, otherServers } from "./placement.ts";
export type { Part } from "./output_tail.ts";
export { runProgram } from "./program.ts";
export { wayToHost } from "./admission.ts";
export type { Shell, ShellEnd, Viewer } from "./shell.ts";
export { SHELLS } from "./shell_command.ts";
export { hasNewTemplate, reasonOf, type Space, spaceOf, type SpaceStatus, statusOf } from "./space.ts";
export { NewSpace, SpaceChange } from "./space_input.ts";
export { type LifecycleAction } from "./space_service.ts";
export { type TemplateUsage, templateUsage } from "./template_usage.ts";
export type { UnusedVolume } from "./unused_volumes.ts";
export { createSpaces, type Spaces, type SpacesParts } from "./spaces.ts";
export {
  type Authorization,
  authorize,
  type ConnectAction,
  isRunCommandEnforced,
  portVisibility,
  type SpaceAction,
} from "./authorize.ts";
export { isSharedWith, PORT_VISIBILITIES, type PortVisibility, type Share, shareElement } from "./shares.ts";
