import { type Clock, pause } from "../../../base/mod.ts";
import { DriverError } from "../driver.ts";
import { type ApiClient, ApiError, type ApiRequest } from "../scheduler/api_client.ts";

/** Keeps each response small enough to parse without blocking the server. */
const PAGE_SIZE = 500;
/** With a doubling delay, the attempts span three seconds. */
const CREATE_ATTEMPTS = 6, CREATE_RETRY_MS = 50;

/** Keys of the labels and annotations on knot's objects. */
export const KEYS = {
  cluster: "knot/cluster",
  space: "knot/space",
  user: "knot/user",
  request: "knot/request",
  specHash: "knot/spec-hash",
  template: "knot/template",
  /** On a pod: its persistent mounts, as JSON. */
  mounts: "knot/mounts",
  /** On a pod: the definitions of its services, as JSON. */
  services: "knot/services",
  /** On a pod: the claims that it prepares, separated by commas. */
  prepares: "knot/prepares",
  /** Identifies the server settings that a pod or persistent volume claim was created with. */
  settings: "knot/settings",
  /** On a persistent volume claim: the volume's name in knot. */
  volume: "knot/volume",
} as const;

/** The API of one namespace, and the knot cluster whose objects in it are managed. */
export interface Namespace {
  readonly api: ApiClient;
  readonly clusterId: () => string;
  readonly clock: Clock;
}

/** The parts of a Kubernetes object that all kinds share. */
export interface KubernetesObject {
  readonly metadata: {
    readonly name: string;
    readonly uid: string;
    readonly resourceVersion: string;
    readonly creationTimestamp?: string;
    readonly deletionTimestamp?: string;
    readonly labels?: Readonly<Record<string, string>>;
    readonly annotations?: Readonly<Record<string, string>>;
  };
}

/** Returns the labels that every object of a knot cluster carries. */
export function ownerLabels(clusterId: string): Record<string, string> {
  return { "app.kubernetes.io/managed-by": "knot", [KEYS.cluster]: clusterId };
}

/** Lists the cluster's objects of one resource, page by page. */
export async function* listObjects<T extends KubernetesObject>(
  { api, clusterId }: Namespace,
  resource: string,
): AsyncGenerator<T> {
  let next: string | undefined;
  do {
    const page = await api.json<{ items: T[]; metadata: { continue?: string } }>({
      operation: `list ${resource}`,
      path: `/${resource}`,
      query: { labelSelector: `${KEYS.cluster}=${clusterId()}`, limit: String(PAGE_SIZE), continue: next },
    });
    yield* page.items;
    next = page.metadata.continue;
  } while (next);
}

/**
 * Creates an object. Returns undefined if its name is taken.
 *
 * Quota accounting is retried briefly: concurrent creations conflict on the quota (409 `Conflict`), and the share of a
 * deleted object is released with a delay.
 */
export async function createObject<T>({ api, clock }: Namespace, request: ApiRequest): Promise<T | undefined> {
  for (let attempt = 1;; attempt++) {
    try {
      return await api.json<T>({ ...request, method: "POST" });
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      if (error.reason === "AlreadyExists") return undefined;
      if (error.status !== 409 && !isQuotaError(error)) throw error;
      if (attempt === CREATE_ATTEMPTS) throw new DriverError("transient", error.message, { cause: error });
      await pause(clock, CREATE_RETRY_MS * 2 ** attempt);
    }
  }
}

/** Checks whether a quota is currently exhausted. Only the message distinguishes this from other admission errors. */
export function isQuotaError(error: unknown): boolean {
  return error instanceof ApiError && /exceeded quota|status unknown for quota/.test(error.message);
}
