import assert from "node:assert/strict";
import { fleetFixture } from "../../../tests/support/in_process/fleet_fixture.ts";
import { apiFixture } from "../../../tests/support/in_process/api_fixture.ts";
import { ERROR_CODES } from "../../base/mod.ts";
import { StreamError } from "../../channels/mod.ts";
import { ADMIN_ROLE_ID } from "../../cluster/records/mod.ts";
import { OPERATOR } from "../../model/accounts/mod.ts";
import { fromLinkError } from "../../runtime/connect/remote/protocol.ts";
import { rejectionError } from "./response/rejection_error.ts";
import { connectionError } from "./spaces/connection.ts";

Deno.test("errors that share a status have different codes", async () => {
  await using fleet = await fleetFixture({ require_update: true, max_port_visibility: "private" });
  await fleet.addSpaces("ann", { up: "running", down: "stopped", old: "stopped" });
  await fleet.rotateSecret("old");
  await fleet.resources.users.update(OPERATOR, "ann", { max_spaces: 3 });
  const create = { name: "more", template_id: fleet.templateId };
  const cases: [string, string, unknown?][] = [
    ["ann POST /api/spaces/up/start", "423 space_running"],
    ["ann DELETE /api/spaces/up", "423 space_running"],
    ["ann POST /api/spaces/down/stop", "423 space_not_running"],
    ["ann POST /api/spaces/old/start", "423 update_required"],
    ["ann POST /api/spaces/up/rebuild", "423 no_dev_container", {}],
    ["root DELETE /api/templates/box", "423 in_use"],
    ["ann GET /api/spaces/missing", "404 not_found"],
    ["ann GET /api/spaces/up/missing", "404 route_not_found"],
    ["ann GET /api/spaces/up/move", "404 operation_not_found"],
    ["ann DELETE /api/spaces/up/operations/missing", "404 operation_not_found"],
    ["ann GET /api/spaces/up/custom-field/missing", "404 custom_field_not_found"],
    ["ann POST /api/spaces", "400 quota_exceeded", create],
    ["ben POST /api/spaces", "400 no_host_available", { ...create, zone: "nowhere" }],
    ["ben POST /api/spaces", "400 invalid_request", { ...create, name: "?" }],
    ["root POST /api/groups", "400 name_taken", { name: "team" }],
    ["ann GET /api/audit-logs", "403 permission_denied"],
    ["ann PUT /api/spaces/up/ports/80", "403 feature_disabled", { visibility: "public" }],
    [`root DELETE /api/roles/${ADMIN_ROLE_ID}`, "403 built_in"],
    ["ann PUT /api/spaces", "405 method_not_allowed"],
  ];
  const actual = [];
  for (const [request, , body] of cases) {
    const [user, method, path] = request.split(" "), response = await fleet.send(user, method, path, body);
    actual.push([request, `${response.status} ${response.body.code}`]);
  }
  assert.deepEqual(actual, cases.map(([request, expected]) => [request, expected]));

  const bulk = await fleet.send("ann", "POST", "/api/spaces/bulk", { action: "stop", space_ids: ["down", "missing"] });
  assert.deepEqual(bulk.body.results.map(({ code }: { code?: string }) => code), [undefined, "not_found"]);
});

Deno.test("a failure that a host of release 0.4 reports over a link gets a specific code", () => {
  for (
    const [sent, message, code] of [
      ["not_running", 'Space "shop" is not running. Start it first', "space_not_running"],
      ["rejected", 'Space "shop" is being moved. Wait for the move to finish, or cancel it', "operation_conflict"],
      ["rejected", "Could not find the file /missing in container shop", "file_not_found"],
      ["rejected", "cat: /root/notes: Permission denied", "rejected_by_space"],
      ["outdated", "The host is too old", "wrong_server"],
      ["disconnected", "The link was lost", "space_unreachable"],
    ]
  ) assert.equal(connectionError(fromLinkError(new StreamError(sent, message))).code, code, message);
});

Deno.test("the OpenAPI document lists every error code with its meaning", async () => {
  await using fixture = await apiFixture();
  const { required, properties: { code } } =
    (await fixture.send("GET", "/api/openapi.json")).body.components.schemas.Error;
  assert.deepEqual([required, code["x-extensible-enum"]], [["error", "code"], Object.keys(ERROR_CODES)]);
  assert.ok(code.description.includes(`\`space_running\`: ${ERROR_CODES.space_running}`));
});

Deno.test("a wrong encryption key has no Retry-After, because waiting does not help", () => {
  const retryAfter = (code?: "wrong_encryption_key") =>
    rejectionError({ kind: "unavailable", code, reason: "" }, "space").retryAfterSeconds;
  assert.deepEqual([retryAfter("wrong_encryption_key"), retryAfter()], [undefined, 1]);
});
