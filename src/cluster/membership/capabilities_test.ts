import assert from "node:assert/strict";
import { memberWithSettings } from "../../../tests/support/in_process/member_settings.ts";
import { memberStatus } from "../../../tests/support/in_process/ui_fixture.ts";
import { hasCapability } from "./capabilities.ts";
import { hasStaleServices, isIncomplete, mergeMetadata } from "./member.ts";

Deno.test("an announced list decides a member's capabilities, and its protocol version otherwise", () => {
  assert.equal(hasCapability({ protocolMax: 4, capabilities: ["sessions"] }, "sessions"), true);
  assert.equal(hasCapability({ protocolMax: 4, capabilities: [] }, "sessions"), false);
  assert.equal(hasCapability({ protocolMax: 4, capabilities: [] }, "links"), true);
  assert.deepEqual([2, 3, 4].map((protocolMax) => hasCapability({ protocolMax }, "links")), [false, true, true]);
  assert.deepEqual([3, 4].map((protocolMax) => hasCapability({ protocolMax }, "sessions")), [false, true]);
  assert.equal(hasCapability(undefined, "links"), false);
});

Deno.test("capabilities that a 0.3 server stripped are restored by a complete copy, and dropped by a downgrade", () => {
  const stripped = { ...memberStatus("au").metadata!, protocolMax: 4, saidAt: 5, servicesAt: 5, services: {} };
  const complete = { ...stripped, capabilities: ["sessions"] };
  assert.equal(hasStaleServices(stripped), true);
  assert.deepEqual(mergeMetadata(stripped, complete), complete);
  assert.equal(mergeMetadata(complete, stripped), complete);
  const downgraded = { ...stripped, protocolMax: 3, saidAt: 6, servicesAt: 6 };
  assert.equal(hasCapability(mergeMetadata(complete, downgraded), "sessions"), false);
});

Deno.test("settings that a 0.4 server stripped keep their last known value until a complete copy arrives", () => {
  const announced = (saidAt: number, totp: boolean) => {
    return { ...memberWithSettings("au", { totp }).metadata!, saidAt, servicesAt: saidAt, settingsAt: saidAt };
  };
  const [known, latest] = [announced(5, true), announced(6, false)];
  const { settings: _settings, settingsAt: _settingsAt, ...stripped } = latest;
  const merged = mergeMetadata(known, stripped)!;
  assert.deepEqual([merged.saidAt, merged.settings?.totp, isIncomplete(merged)], [6, true, true]);
  assert.equal(mergeMetadata(merged, known), merged);
  assert.deepEqual(mergeMetadata(merged, latest), latest);
  assert.equal(mergeMetadata(latest, stripped), latest);
  const restarting = { ...announced(7, false), settings: undefined };
  assert.equal(mergeMetadata(known, restarting)!.settings?.totp, true);
});
