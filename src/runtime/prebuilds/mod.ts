/**
 * Builds and uses the prebuilds of this server. A prebuild is a stopped space with a repository that is already set up.
 * At its first start, a matching space gets a copy of the prebuild's volumes, and then runs the ordinary setup on top.
 *
 * A prebuild is only a cache: after any mismatch or failure, the space runs its setup from the beginning.
 */
export { PrebuildBuilder } from "./builder.ts";
export { PrebuildCache } from "./cache.ts";
