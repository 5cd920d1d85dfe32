import assert from "node:assert/strict";
import { shortenError } from "./storage_monitor.ts";

Deno.test("an announced error that is too long loses its operation before its cause, and keeps its remedy", () => {
  const operation = `Cannot read the S3 bucket https://s3.example.com/${"a".repeat(150)}: `;
  assert.equal(shortenError("Cannot read the bucket: HTTP status 403"), "Cannot read the bucket: HTTP status 403");
  assert.equal(shortenError(`${operation}HTTP status 403: AccessDenied`), "HTTP status 403: AccessDenied");
  const shortened = shortenError(`${operation}HTTP status 301: ${"é".repeat(300)}. The bucket is in eu-west-1`);
  assert.match(shortened, /^HTTP status 301: é+ … é+\. The bucket is in eu-west-1$/);
  assert(new TextEncoder().encode(shortened).length <= 200);
});
