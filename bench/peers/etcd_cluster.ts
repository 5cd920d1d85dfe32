import { join } from "node:path";
import { freePorts, KnotProcess, until } from "../../tests/support/mod.ts";

const ETCD = Deno.env.get("ETCD_BINARY") ?? "/usr/bin/etcd";
const START_TIMEOUT_MS = 30_000;

/** An etcd cluster with its defaults, on loopback. */
export class EtcdCluster implements AsyncDisposable {
  /** The URLs of the servers' HTTP API. */
  readonly urls: readonly string[];
  readonly processes: readonly KnotProcess[];
  readonly #directory: string;

  private constructor(parts: { urls: readonly string[]; processes: readonly KnotProcess[]; directory: string }) {
    this.urls = parts.urls;
    this.processes = parts.processes;
    this.#directory = parts.directory;
  }

  /** Starts `count` servers and waits until each accepts requests. */
  static async start(count: number): Promise<EtcdCluster> {
    const directory = await Deno.makeTempDir({ prefix: "knot-etcd-" });
    const ports = freePorts(2 * count);
    const urls = ports.slice(0, count).map((port) => `http://127.0.0.1:${port}`);
    const peerUrls = ports.slice(count).map((port) => `http://127.0.0.1:${port}`);
    const cluster = peerUrls.map((url, index) => `server-${index + 1}=${url}`).join(",");
    const processes = urls.map((url, index) =>
      new KnotProcess([
        `--name=server-${index + 1}`,
        `--data-dir=${join(directory, String(index + 1))}`,
        `--listen-client-urls=${url}`,
        `--advertise-client-urls=${url}`,
        `--listen-peer-urls=${peerUrls[index]}`,
        `--initial-advertise-peer-urls=${peerUrls[index]}`,
        `--initial-cluster=${cluster}`,
      ], { binary: ETCD })
    );
    const etcd = new EtcdCluster({ urls, processes, directory });
    try {
      await Promise.all(urls.map((url) => until(`${url} is healthy`, START_TIMEOUT_MS, () => isHealthy(url))));
      return etcd;
    } catch (error) {
      await etcd[Symbol.asyncDispose]();
      throw error;
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const process of this.processes) process.signal("SIGKILL");
    await Promise.all(this.processes.map((process) => process.finished));
    await Deno.remove(this.#directory, { recursive: true });
  }
}

async function isHealthy(url: string): Promise<boolean> {
  const response = await fetch(`${url}/health`);
  return (await response.json()).health === "true";
}
