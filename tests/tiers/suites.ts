/** Assigns every test file to a suite and a tier. A new file belongs to the suite of its directory. */
import { globSync } from "node:fs";
import { join } from "node:path";

export const ROOT = join(import.meta.dirname!, "..", "..");

/**
 * When tests run. `default` needs only Deno and runs before every commit. `system` needs root and runs in CI. `nightly`
 * holds what is too slow for CI or downloads third-party software, and runs every night and before a release.
 */
export const TIERS = ["default", "system", "nightly"] as const;
export type Tier = typeof TIERS[number];

/** Test files that need the same tools. `deno task test:NAME` runs all of them, whatever their tier. */
export interface Suite {
  readonly name: string;
  readonly tier: Tier;
  /** Files and directories. The default is `tests/NAME`. */
  readonly paths?: readonly string[];
  /** The files that run in the nightly tier instead, without their directory and `_test.ts`. */
  readonly nightly?: readonly string[];
  /** Programs on the PATH, `root` or `chromium`. The suite fails if one is missing. */
  readonly needs?: readonly string[];
  /** The files of the default tier run in the shards of `tests/unit`, which load the module graph only once. */
  readonly isSharded?: true;
  /** The tests wait for failure detection, which a busy machine distorts, so they run before the others. */
  readonly isTimingSensitive?: true;
}

const DOCKER = ["root", "dockerd", "docker", "busybox"];
const ENGINES = [...DOCKER, "podman"];
const NAMESPACES = ["root", "ip", "nft"];
const DEV_CONTAINERS = [...ENGINES, "mmdebstrap", "docker-registry", "nginx", "psql", "npm"];

/** The suites in the order in which they start. Those with the longest files come first, so that all end together. */
export const SUITES: readonly Suite[] = [
  { name: "e2e", tier: "default" },
  { name: "simulation", tier: "default", isSharded: true, nightly: ["many_seeds"] },
  { name: "conformance", tier: "default" },
  { name: "compatibility", tier: "default" },
  { name: "docs", tier: "default" },
  { name: "unit", tier: "default", paths: ["src"], isSharded: true },
  { name: "tooling", tier: "default", paths: ["tests/architecture_test.ts", "tests/tiers", "tests/support", "tools"] },
  {
    name: "faults",
    tier: "system",
    nightly: ["chaos", "flood", "hanging_disk", "joining", "old_server", "stolen_server"],
    needs: [...NAMESPACES, "chromium"],
    isTimingSensitive: true,
  },
  {
    name: "net",
    tier: "system",
    nightly: ["hostile"],
    needs: [...NAMESPACES, ...DOCKER, "nginx", "caddy", "pebble"],
    isTimingSensitive: true,
  },
  { name: "outage", tier: "nightly", needs: [...NAMESPACES, ...ENGINES, "ssh"], isTimingSensitive: true },
  { name: "vm", tier: "nightly", needs: [...DEV_CONTAINERS, "qemu-system-x86_64"] },
  {
    name: "schedulers",
    tier: "system",
    nightly: ["held_up", "outage", "strict_cluster"],
    needs: [...DOCKER, "nomad", "kubelet", "etcd", "containerd", "restic", "jq"],
  },
  {
    name: "devcontainers",
    tier: "system",
    nightly: [
      "configurations",
      "lifecycle",
      "operations",
      "prebuilds_upgrade",
      "prebuilt_container",
      "secrets",
      "upgrade",
      "workspace",
    ],
    needs: [...DEV_CONTAINERS, "chromium", "code-server", "restic"],
  },
  {
    name: "engines",
    tier: "system",
    nightly: ["first_ssh", "operations", "snapshot_disk", "snapshot_upgrade", "podman5_volumes"],
    needs: [...ENGINES, ...NAMESPACES, "chromium", "code-server", "restic", "ssh", "rsync", "git", "vite"],
  },
  {
    name: "egress",
    tier: "system",
    nightly: ["dev_container", "operations", "prebuilds", "restarts", "tools"],
    needs: [...DEV_CONTAINERS, ...NAMESPACES, "dnsmasq", "curl", "restic", "ssh", "sshd", "git", "apt-get", "python3"],
  },
  { name: "spaces", tier: "system", nightly: ["podman5_behavior"], needs: ENGINES },
  { name: "s3", tier: "system", nightly: ["purge"], needs: [...DOCKER, "chromium", "restic", "weed"] },
  { name: "browser", tier: "system", needs: ["chromium"] },
  { name: "operations", tier: "system" },
  {
    name: "package",
    tier: "system",
    nightly: ["release", "tutorial"],
    needs: [...DOCKER, ...NAMESPACES, "mmdebstrap", "systemd-nspawn", "promtool", "restic"],
  },
  {
    name: "dev-servers",
    tier: "nightly",
    paths: ["tests/dev_servers"],
    needs: [...DOCKER, "chromium", "npm", "python3"],
  },
  { name: "mesh", tier: "nightly", needs: [...DOCKER, ...NAMESPACES, "go"] },
];

/** A test file. Its path is relative to the repository. */
export interface TestFile {
  readonly path: string;
  readonly suite: Suite;
  readonly tier: Tier;
}

/** Lists the files that `deno test` would find in the repository. */
export function findTestPaths(): string[] {
  const exclude = ["dist", "coverage", "node_modules", "vendor"];
  return globSync("**/{*_,*.,}test.{ts,tsx,mts,js,jsx,mjs}", { cwd: ROOT, exclude })
    .filter((path) => !path.startsWith("tests/unit/")) // The shards only import other test files.
    .sort();
}

/** Lists the files that the shards of `tests/unit` run between them. */
export function shardedPaths(): string[] {
  return assignTiers(findTestPaths()).filter(({ suite, tier }) => suite.isSharded && tier === "default").map((
    { path },
  ) => path);
}

/** Assigns paths to their suites and tiers, in the order of the suites. @throws {Error} if a path is in no suite */
export function assignTiers(paths: readonly string[]): TestFile[] {
  const files = SUITES.flatMap((suite) =>
    paths.filter((path) => (suite.paths ?? [`tests/${suite.name}`]).some((own) => `${path}/`.startsWith(`${own}/`)))
      .map((path) => {
        const isNightly = suite.nightly?.some((name) => path.endsWith(`/${name}_test.ts`));
        return { path, suite, tier: isNightly ? "nightly" as const : suite.tier };
      })
  );
  const strays = paths.filter((path) => !files.some((file) => file.path === path));
  if (strays.length === 0) return files;
  throw new Error(`No test tier runs ${strays.join(", ")}. Add its directory to tests/tiers/suites.ts`);
}
