import assert from "node:assert/strict";
import { type ApiClient, type Finished, knotCommandLine, until } from "../mod.ts";

/** Generous, because the first connection installs the agent. */
export const DEADLINE_MS = 120_000;

/** A script that runs in the background. Disposing of it kills it. */
export interface Background extends AsyncDisposable {
  readonly finished: Promise<Finished>;
  type(text: string): Promise<void>;
  /** Waits until stdout or stderr matches. */
  waitForOutput(pattern: RegExp): Promise<RegExpExecArray>;
}

/**
 * A developer's machine: a home directory with a key, and `ssh`, `scp`, `sftp` and `knot` on the PATH. OpenSSH ignores
 * HOME, so wrappers keep it away from the real user's files.
 */
export class Workstation implements AsyncDisposable {
  readonly home: string;
  readonly env: Record<string, string>;

  private constructor(home: string, env: Record<string, string>) {
    this.home = home;
    this.env = { HOME: home, PATH: `${home}/bin:${Deno.env.get("PATH")}`, ...env };
  }

  /** Creates a machine whose `knot` is signed in like `api`. */
  static async create(api: ApiClient, caFile = ""): Promise<Workstation> {
    const home = await Deno.makeTempDir({ prefix: "knot-ssh-" });
    const { stdout } = await new Deno.Command(Deno.execPath(), { args: ["info", "--json"] }).output();
    const machine = new Workstation(home, {
      DENO_DIR: JSON.parse(new TextDecoder().decode(stdout)).denoDir,
      XDG_CACHE_HOME: `${import.meta.dirname}/../../../dist/cache`, // Where the servers have extracted the executable.
      KNOT_SERVER: api.url,
      KNOT_TOKEN: api.token!,
      KNOT_CA_FILE: caFile,
    });
    const flags = `-F ${home}/.ssh/config -i ${home}/.ssh/id_ed25519 -o BatchMode=yes -o IdentitiesOnly=yes`;
    await machine.run(`mkdir bin .ssh; : >.ssh/config; ssh-keygen -q -t ed25519 -N '' -f .ssh/id_ed25519
      for name in ssh scp sftp; do
        real=$(command -v $name); printf '#!/bin/sh\\nexec %s ${flags} "$@"\\n' $real >bin/$name; chmod +x bin/$name
      done`);
    await Deno.writeTextFile(`${home}/bin/knot`, `#!/bin/sh\nexec ${knotCommandLine()} "$@"\n`, { mode: 0o755 });
    return machine;
  }

  /** Runs a shell script that must succeed, and returns its trimmed output. */
  async run(script: string): Promise<string> {
    const { code, stdout, stderr } = await this.attempt(`set -e\n${script}`);
    assert.equal(code, 0, `${script}\n${stdout}${stderr}`);
    return stdout.trim();
  }

  /** Runs a shell script that may fail. */
  async attempt(script: string): Promise<Finished> {
    await using running = this.start(`exec </dev/null\n${script}`);
    return await running.finished;
  }

  /** Spawns a shell script with piped streams. Killing the result ends all of the script's processes. */
  spawn(script: string, timeoutMs = DEADLINE_MS): Deno.ChildProcess {
    return new Deno.Command("timeout", {
      args: [String(timeoutMs / 1000), "sh", "-c", script],
      cwd: this.home,
      env: this.env,
      clearEnv: true,
      stdin: "piped",
      stdout: "piped",
      stderr: "piped",
    }).spawn();
  }

  /** Starts a shell script and collects its output. */
  start(script: string, timeoutMs?: number): Background {
    const child = this.spawn(script, timeoutMs);
    const output = { stdout: "", stderr: "" };
    const collect = async (name: keyof typeof output) => {
      for await (const text of child[name].pipeThrough(new TextDecoderStream())) output[name] += text;
    };
    const input = child.stdin.getWriter();
    const finished = Promise.all([child.status, collect("stdout"), collect("stderr")]).then(([{ code }]) => ({
      code,
      ...output,
    }));
    let hasEnded = false;
    void finished.then(() => hasEnded = true);
    return {
      finished,
      type: (text) => input.write(new TextEncoder().encode(text)),
      async waitForOutput(pattern) {
        const match = () => pattern.exec(output.stdout + output.stderr);
        await until(`${script} ends`, 2 * DEADLINE_MS, () => hasEnded || match() !== null);
        return match() ?? assert.fail(`${script} did not print ${pattern}:\n${output.stdout}${output.stderr}`);
      },
      async [Symbol.asyncDispose]() {
        await child[Symbol.asyncDispose]();
        await Promise.allSettled([input.close(), finished]);
      },
    };
  }

  /** Adds a host for a server's SSH listener. It trusts the key that `knot ssh-config update` pinned. */
  async addHost(
    alias: string,
    { user, port, address = "127.0.0.1" }: { user: string; port: number; address?: string },
  ): Promise<void> {
    const options = [
      `Host ${alias}`,
      `HostName ${address}`,
      `Port ${port}`,
      `User ${user}`,
      "HostKeyAlias knot",
      `UserKnownHostsFile ${this.home}/.ssh/.knot_known_hosts`,
    ];
    await Deno.writeTextFile(`${this.home}/.ssh/config`, `${options.join("\n  ")}\n`, { append: true });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Deno.remove(this.home, { recursive: true });
  }
}
