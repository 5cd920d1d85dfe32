import assert from "node:assert/strict";
import { VirtualClock } from "../../../tests/fakes/virtual_clock.ts";
import { JOB_BYTES_MAX, validateSpecification } from "./specification.ts";
import { YamlReader } from "./yaml_reader.ts";
import { recordTiming } from "../../../tests/support/timings.ts";

const numbered = (text: (at: number) => string) => {
  let all = "";
  for (let at = 0; all.length < JOB_BYTES_MAX; at++) all += text(at);
  return all.slice(0, JOB_BYTES_MAX);
};

/** Inputs on which parsers and patterns have taken quadratic time or overflowed the stack. */
const HOSTILE: Readonly<Record<string, string>> = {
  "open placeholders": numbered(() => "${{"),
  "open placeholders, closed at the end": `${numbered(() => "${{").slice(2)}}}`,
  "short keys": numbered((at) => `k${at.toString(36)}:\n`),
  "short keys on one line": `{${numbered((at) => `k${at.toString(36)},`).slice(2)}}`,
  "deep lists": numbered(() => "["),
  "deep objects": numbered(() => "{"),
  "deep blocks": numbered(() => "- "),
  "empty keys": numbered(() => "? ? ?\n"),
  "anchors": numbered((at) => `- &a${at} b\n`),
  "aliases": `- &a b\n${numbered(() => "- *a\n").slice(7)}`,
  "one long list": `[${numbered(() => "a,").slice(2)}]`,
  "unclosed texts": numbered(() => '- "a\n'),
  "documents": numbered(() => "---\n"),
  "placeholders on lines of their own": numbered((at) => `\${{${at}}}\n`),
  "conditions on one line": numbered(() => "${{if}}"),
  "conditions around fields": numbered((at) => `\${{if}}k${at}:\n`),
  "ends of placeholders": `\${{ ${numbered(() => "}} ").slice(4)}`,
  "broken entries": `ports:\n${numbered(() => "- \n").slice(7)}`,
  "colons in an entry": `ports:\n- a${numbered(() => ":").slice(10)}`,
  "names of volumes": `volumes:\n${numbered((at) => ` /${at.toString(36)}:\n`).slice(9)}`,
  "tabs": numbered(() => "\t"),
  "comments": numbered(() => "#\n"),
  "blank lines in a text": `a: |\n${numbered(() => "\n").slice(5)}`,
};

Deno.test("pathological jobs of the maximum length yield a bounded list of issues", async () => {
  const yaml = new YamlReader(new VirtualClock());
  for (const [name, job] of Object.entries(HOSTILE)) {
    const startedMs = performance.now();
    const { errors: issues } = await validateSpecification({ platform: "docker", job, volumes: job }, {
      yaml,
      userId: "ann",
    });
    assert.ok(issues.length <= 40, name);
    if (job.trim() !== "") assert.notEqual(issues.length, 0, name);
    const elapsedMs = Math.round(performance.now() - startedMs);
    recordTiming("check a worst-case template", elapsedMs);
  }
});

Deno.test("a Nomad template is validated as container YAML or as HCL with a volume list", async () => {
  const yaml = new YamlReader(new VirtualClock());
  const invalidFields = async (job: string, volumes = "") =>
    (await validateSpecification({ platform: "nomad", job, volumes }, { yaml, userId: "ann" })).errors.map((
      { field },
    ) => field);
  assert.deepEqual(await invalidFields('job "${{ .space.id }}" {}', "volumes:\n  - name: ${{ .space.id }}"), []);
  assert.deepEqual(await invalidFields('job "${{ .space.ip }}" {}', "volumes: ["), ["job", "volumes"]);
  assert.deepEqual(await invalidFields("image: a\nmemroy: 1G"), ["job"]);
});
