/** Floods a server with hostile requests from a worker thread, so that it does not delay the measuring thread. */
/// <reference lib="deno.worker" />
import { type HostileRequest, hostileRequests } from "./hostile_requests.ts";

/** The target, credentials and duration of a flood. */
export interface FloodPlan {
  readonly url: string;
  /** A session token, sent as a bearer token to the API and as a cookie to the web UI. */
  readonly token: string;
  readonly connections: number;
  readonly seconds: number;
  /** Selects the requests whose name contains this string. */
  readonly only?: string;
}

/** The status counts and maximum latency of one request type. */
export interface FloodResponses {
  readonly statuses: Readonly<Record<string, number>>;
  readonly longestMs: number;
}

/** By the requests' names. */
export type FloodReport = Readonly<Record<string, FloodResponses>>;

const SESSION_COOKIE = "__KNOT_WEBUI_SESSION";

/** Runs a flood in a worker and returns the response statistics. */
export async function flood(plan: FloodPlan): Promise<FloodReport> {
  const thread = new Worker(import.meta.url, { type: "module" });
  try {
    return await new Promise((resolve, reject) => {
      thread.onmessage = ({ data }: MessageEvent<FloodReport>) => resolve(data);
      thread.onerror = (event) => {
        event.preventDefault();
        reject(new Error(event.message));
      };
      thread.postMessage(plan);
    });
  } finally {
    thread.terminate();
  }
}

async function runFlood({ url, token, connections, seconds, only = "" }: FloodPlan): Promise<FloodReport> {
  const requests = hostileRequests().filter(({ name }) => new RegExp(only).test(name));
  const report: Record<string, { statuses: Record<string, number>; longestMs: number }> = {};
  const endMs = performance.now() + seconds * 1_000;
  let next = 0;
  const send = async () => {
    while (performance.now() < endMs || next < requests.length) { // Each request is sent at least once.
      const at = next++;
      const request = requests[at % requests.length];
      const startedMs = performance.now();
      const status = await statusOf(request, { url, token, at });
      const responses = report[request.name] ??= { statuses: {}, longestMs: 0 };
      responses.statuses[status] = (responses.statuses[status] ?? 0) + 1;
      responses.longestMs = Math.max(responses.longestMs, performance.now() - startedMs);
    }
  };
  await Promise.all(Array.from({ length: connections }, send));
  return report;
}

async function statusOf(
  { method, path, type, body }: HostileRequest,
  { url, token, at }: { url: string; token: string; at: number },
): Promise<string> {
  const isApi = path.startsWith("/api/");
  const headers: Record<string, string> = isApi
    ? { authorization: `Bearer ${token}` }
    : { cookie: `${SESSION_COOKIE}=${token}`, "sec-fetch-site": "same-origin" };
  try {
    const response = await fetch(new URL(path, url), {
      method,
      headers: { ...headers, "content-type": type },
      body: body(at),
      redirect: "manual",
    });
    await response.body?.cancel();
    return String(response.status);
  } catch (error) {
    return (error as Error).message.slice(0, 60); // Rejected while the body was being sent.
  }
}

if (typeof WorkerGlobalScope !== "undefined" && self instanceof WorkerGlobalScope) {
  self.onmessage = async ({ data }: MessageEvent<FloodPlan>) => self.postMessage(await runFlood(data));
}
