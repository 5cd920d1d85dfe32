import { closeStream, type OpenedChannel, StreamError, streamPair } from "../../channels/mod.ts";
import type { LinkChannel } from "../../cluster/links/mod.ts";
import type { RepositoryAccess } from "./backend.ts";
import { AccessGrant, type SnapshotLinks, STORE_SERVICE, type StoreRequest } from "./protocol.ts";

/** Dependencies of {@link StoreClient}. */
export interface StoreClientDeps {
  readonly nodeId: string;
  readonly links: SnapshotLinks;
  /** Present if this server stores snapshots. */
  readonly local?: { handle(incoming: LinkChannel<StoreRequest>): Promise<void> };
}

/** Sends requests to snapshot servers, including this one. Failures are `StreamError`s. */
export class StoreClient {
  readonly #deps: StoreClientDeps;

  constructor(deps: StoreClientDeps) {
    this.#deps = deps;
  }

  open(serverId: string, request: StoreRequest, signal?: AbortSignal): Promise<OpenedChannel> {
    const { nodeId, links, local } = this.#deps;
    if (serverId !== nodeId || local === undefined) return links.open(serverId, STORE_SERVICE, request, { signal });
    const { promise, resolve, reject } = Promise.withResolvers<OpenedChannel>(), [stream, peer] = streamPair();
    const accept = (response: unknown) => {
      resolve({ stream, response });
      return peer;
    };
    const fail = (error: unknown) => {
      peer.reset(error);
      reject(StreamError.from(error));
    };
    // As on a link, the signal cancels only the opening.
    const cancel = () => fail(signal!.reason);
    signal?.addEventListener("abort", cancel);
    if (signal?.aborted) cancel();
    else local.handle({ request, closed: peer.closed, accept }).catch(fail);
    return promise.finally(() => signal?.removeEventListener("abort", cancel));
  }

  async call(serverId: string, request: StoreRequest, signal?: AbortSignal): Promise<unknown> {
    const { stream, response } = await this.open(serverId, request, signal);
    await closeStream(stream);
    return response;
  }

  /** Has an upload admitted. `signal` asks the server to stop, but only `lifetime` ends the wait for its verdict. */
  async admit(
    serverId: string,
    request: StoreRequest<"admit">,
    { signal, lifetime }: { signal: AbortSignal; lifetime: AbortSignal },
  ): Promise<void> {
    const { repositoryId, uploadId } = request;
    // If this request fails, as it does on a 0.4 server, the admission runs to its end.
    const cancel = () => void this.call(serverId, { op: "cancel", repositoryId, uploadId }).catch(() => {});
    signal.addEventListener("abort", cancel);
    await this.call(serverId, request, lifetime).finally(() => signal.removeEventListener("abort", cancel));
  }

  /** Opens a worker's channel for the duration of `use`, and reports any damage that it finds to the server. */
  async withChannel<T>(
    serverId: string,
    { request, signal }: { request: StoreRequest<"upload" | "read">; signal: AbortSignal },
    use: (channel: AccessGrant & Pick<RepositoryAccess, "stream">) => Promise<T>,
  ): Promise<T> {
    const { stream, response } = await this.open(serverId, request, signal);
    const grant = AccessGrant.parse(response), release = () => stream.reset(signal.reason);
    signal.addEventListener("abort", release);
    try {
      signal.throwIfAborted();
      return await use({ ...grant, stream });
    } catch (error) {
      if (StreamError.from(error).code === "damaged") {
        // The report is best effort, because the weekly check also finds the damage.
        this.call(serverId, { op: "suspect", repositoryId: grant.repositoryId }).catch(() => {});
      }
      throw error;
    } finally {
      signal.removeEventListener("abort", release);
      release();
    }
  }
}
