/** Assembles the agent as a tool: a Deno runtime, the C libraries it needs, and the agent's code. */
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { buildInfo } from "../../../base/mod.ts";
import { LOADER, readInterpreter, withOwnLoader } from "./elf.ts";
import { downloadRuntime, RUNTIME_RELEASES, RUNTIME_VERSION } from "./runtime_download.ts";
import { createTool, hostFile, memoryFile, type Tool, type ToolEntry } from "./tools.ts";

/** The runtime's name in the space, as `ps` shows it. */
const EXECUTABLE = "knot-agent";
const REQUIRED_LIBRARIES = ["libc.so.6", "libm.so.6", "libdl.so.2", "librt.so.1", "libpthread.so.0", "libgcc_s.so.1"];
/** glibc before 2.34 loads these to resolve host names. */
const RESOLVER_LIBRARIES = ["libnss_files.so.2", "libnss_dns.so.2", "libresolv.so.2"];
const DENO_RUN = "run --quiet --allow-all --no-config --no-lock --no-npm --no-remote --no-code-cache " +
  "--v8-flags=--max-semi-space-size=1,--single-threaded,--expose-gc";
/** Buffers are reused instead of being mapped for each chunk. The agent trims its heap after a bulk stream. */
const MALLOC_SETTINGS = "MALLOC_ARENA_MAX=1 MALLOC_MMAP_THRESHOLD_=524288 MALLOC_TRIM_THRESHOLD_=8388608";
/** A compiled executable does not raise this limit itself. `AGENT_LOGIN_SCRIPT` restores the image's for each command. */
const RAISE_FILE_LIMIT = 'ulimit -Sn "$(ulimit -Hn)" 2>/dev/null';
/** The directories under src/ that the agent imports. */
const SOURCE_DIRECTORIES = [
  "runtime",
  "runtime/agent",
  ...["linux", "sessions", "sftp", "terminal"].map((name) => `runtime/agent/${name}`),
  "channels",
];

/** Sources of a runtime for spaces in which the server's own cannot run. An empty string disables a source. */
export interface AgentRuntimeConfig {
  /** Holds `ARCHITECTURE/deno`, optionally with `ld.so` and the C libraries beside it. */
  readonly runtimeDir: string;
  /** Base URL of Deno's releases. */
  readonly runtimeMirror: string;
  /** Holds the downloaded runtimes. */
  readonly cacheDir: string;
}

/** The agent for one CPU architecture. */
export interface AgentPackage {
  readonly tool: Tool;
  /** A shell script that becomes the agent. Its arguments are the tool's directory and the agent's name. */
  readonly startScript: string;
  /** False if the image has to provide glibc. */
  readonly hasLibraries: boolean;
}

interface Runtime {
  readonly executable: string;
  /** A loader with the C libraries in its directory. */
  readonly loader?: string;
  /** The executable is knot itself, and contains the agent. */
  readonly isCompiled?: boolean;
}

/** The agent's code as it was first read. An upgrade can replace or remove its files while the server runs. */
let loadedCode: Awaited<ReturnType<typeof agentCode>> | undefined;

/** Builds the agent for an architecture, downloading a runtime if necessary. @throws {Error} if there is none. */
export async function buildAgentPackage(architecture: string, config: AgentRuntimeConfig): Promise<AgentPackage> {
  const runtime = await findRuntime(architecture, config);
  const libraries = runtime.loader === undefined ? [] : await libraryFiles(runtime.loader);
  const interpreter = await readInterpreter(runtime.executable);
  const executable = interpreter && libraries.length > 0
    ? await withOwnLoader(EXECUTABLE, runtime.executable, interpreter)
    : await hostFile(EXECUTABLE, runtime.executable);
  const code = runtime.isCompiled ? { entries: [], args: "internal-agent" } : loadedCode ??= await agentCode();
  // The image's environment may configure its own Deno or preload libraries for another libc.
  const environment =
    `LD_LIBRARY_PATH="$1" DENO_DIR=/dev/null/deno DENO_NO_UPDATE_CHECK=1 DENO_NO_PACKAGE_JSON=1 NO_COLOR=1 ${MALLOC_SETTINGS}`;
  return {
    tool: createTool(`agent-${architecture}`, [executable, ...libraries, ...code.entries]),
    startScript: `umask 022; ${RAISE_FILE_LIMIT}; exec env -i ${environment} "$1/${EXECUTABLE}" ${code.args} "$2" $$`,
    hasLibraries: libraries.length > 0,
  };
}

async function findRuntime(architecture: string, config: AgentRuntimeConfig): Promise<Runtime> {
  const configured = join(config.runtimeDir, architecture);
  if (config.runtimeDir !== "" && existsSync(join(configured, "deno"))) {
    return { executable: join(configured, "deno"), loader: join(configured, LOADER) };
  }
  if (Deno.build.os === "linux" && Deno.build.arch === architecture) {
    // An upgrade replaces the executable's file while the server runs.
    const executable = "/proc/self/exe";
    const interpreter = await readInterpreter(executable);
    const loader = interpreter && await Deno.realPath(interpreter.path);
    return { executable, loader, isCompiled: buildInfo().form === "compiled" };
  }
  const executable = join(config.cacheDir, `deno-${RUNTIME_VERSION}-${architecture}`);
  if (existsSync(executable)) return { executable };
  const release = RUNTIME_RELEASES.get(architecture);
  if (!release || config.runtimeMirror === "") {
    throw new Error(
      `the server has no runtime for Linux on ${architecture}. Add ${architecture}/deno to server.agent_runtime_dir`,
    );
  }
  await downloadRuntime(release, { mirror: config.runtimeMirror, target: executable });
  return { executable };
}

/** Returns the loader and its libraries, or nothing if any is missing: a partial set would conflict with the image's. */
async function libraryFiles(loader: string): Promise<ToolEntry[]> {
  const pathOf = (name: string) => join(dirname(loader), name);
  if (![loader, ...REQUIRED_LIBRARIES.map(pathOf)].every(existsSync)) return [];
  const names = [...REQUIRED_LIBRARIES, ...RESOLVER_LIBRARIES.filter((name) => existsSync(pathOf(name)))];
  return await Promise.all([hostFile(LOADER, loader), ...names.map((name) => hostFile(name, pathOf(name)))]);
}

async function agentCode(): Promise<{ entries: ToolEntry[]; args: string }> {
  const { bundleDir } = buildInfo();
  if (bundleDir !== undefined) {
    const bundle = memoryFile("agent.js", await Deno.readFile(join(bundleDir, "agent.js")));
    return { entries: [bundle], args: `${DENO_RUN} "$1/agent.js"` };
  }
  const entries: ToolEntry[] = [];
  for (const directory of SOURCE_DIRECTORIES) {
    entries.push({ type: "directory", name: directory });
    const path = join(import.meta.dirname!, "../../..", directory);
    const names = await Array.fromAsync(Deno.readDir(path), ({ name }) => name);
    for (const name of names.filter((name) => /(?<!_test)\.ts$/.test(name)).sort()) {
      entries.push(memoryFile(`${directory}/${name}`, await Deno.readFile(join(path, name))));
    }
  }
  return { entries, args: `${DENO_RUN} "$1/runtime/agent/main.ts"` };
}
