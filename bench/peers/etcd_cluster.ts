import { join } from "node:path";
import { freePorts, KnotProcess, until } from "../../tests/support/mod.ts";
import { inNamespace, type LabHost } from "../../tests/support/netns/mod.ts";

const ETCD = Deno.env.get("ETCD_BINARY") ?? "etcd";
const START_TIMEOUT_MS = 30_000;

/** An etcd cluster on loopback or in network namespaces. */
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

  /** Starts a server on each host, or a number of them on loopback, and waits until each accepts requests. */
  static async start(hosts: number | readonly LabHost[], flags: readonly string[] = []): Promise<EtcdCluster> {
    const places: ReadonlyArray<Partial<LabHost>> = typeof hosts === "number" ? Array(hosts).fill({}) : hosts;
    const directory = await Deno.makeTempDir({ prefix: "knot-etcd-" });
    const ports = freePorts(2 * places.length);
    const [urls, peerUrls] = [0, 1].map((offset) =>
      places.map(({ address = "127.0.0.1" }, index) => `http://${address}:${ports[2 * index + offset]}`)
    );
    const cluster = peerUrls.map((url, index) => `server-${index + 1}=${url}`).join(",");
    const processes = places.map(({ namespace }, index) => {
      const command = [
        ETCD,
        `--name=server-${index + 1}`,
        `--data-dir=${join(directory, String(index + 1))}`,
        `--listen-client-urls=${urls[index]}`,
        `--advertise-client-urls=${urls[index]}`,
        `--listen-peer-urls=${peerUrls[index]}`,
        `--initial-advertise-peer-urls=${peerUrls[index]}`,
        `--initial-cluster=${cluster}`,
        ...flags,
      ];
      // Servers start with an empty environment, and `env` looks the program up.
      const args = [
        `PATH=${Deno.env.get("PATH")}`,
        ...namespace === undefined ? command : inNamespace(namespace, command),
      ];
      return new KnotProcess(args, { binary: "/usr/bin/env" });
    });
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
