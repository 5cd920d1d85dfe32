import assert from "node:assert/strict";
import { setTimeout as delay } from "node:timers/promises";
import { type ApiClient, FatalCheckError, until } from "../mod.ts";
import { TIMEOUT_MS } from "./web_cluster.ts";

/** Frequent requests would compete with a build. */
const POLL_INTERVAL_MS = 100;

/** Returns the setup output of a space as JSON text. */
export async function setupLog(api: ApiClient, name: string): Promise<string> {
  return JSON.stringify(await api.get(`/api/spaces/${name}/logs?source=setup&tail=all`));
}

/** Waits for the end of a setup, checks its status, and returns its error. */
export async function expectSetup(api: ApiClient, name: string, expected: string): Promise<string> {
  const { status, error } = await until("the setup ends", TIMEOUT_MS, async () => {
    await delay(POLL_INTERVAL_MS);
    const { setup, state, reason } = await api.get(`/api/spaces/${name}`);
    if (state === "failed") throw new FatalCheckError(reason);
    return state === "running" && !["pending", "running"].includes(setup.status) && setup;
  });
  if (status !== expected) assert.equal(status, expected, `${error}\n${await setupLog(api, name)}`);
  return error;
}

/** Retries a setup, and continues like {@link expectSetup}. */
export async function retrySetup(api: ApiClient, name: string, expected: string): Promise<string> {
  assert.equal((await api.request("POST", `/api/spaces/${name}/setup`)).status, 200);
  return await expectSetup(api, name, expected);
}

/** Waits until a space has a derived status, and returns its reason. */
export async function expectStatus(api: ApiClient, name: string, code: string): Promise<string> {
  const { reason } = await until(`space "${name}" is ${code}`, TIMEOUT_MS, async () => {
    await delay(POLL_INTERVAL_MS);
    const { status } = await api.get(`/api/spaces/${name}`);
    assert.equal(status.code, code, status.reason);
    return status;
  });
  return reason;
}
