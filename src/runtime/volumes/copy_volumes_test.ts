import assert from "node:assert/strict";
import { runShell } from "../../../tests/support/run_shell.ts";
import { COPY_VOLUMES } from "./local_copies.ts";

/** The script needs GNU cp. */
const options = { ignore: Deno.build.os !== "linux" };

/** Runs `prepare`, the script and `inspect` in a directory with the volume `a`. Programs in its `bin` come first. */
function copy(prepare: string, inspect = "ls to/a"): Promise<string> {
  const script = `cd "$(mktemp -d)"; trap 'rm -rf "$PWD"' EXIT; mkdir -p bin from/a to/a; echo text >from/a/file
    ${prepare}
    PATH=$PWD/bin:$PATH sh -c "$1" knot "$PWD" bob 2>&1 || echo failed
    ${inspect}`;
  return runShell(script, COPY_VOLUMES);
}

/** Returns a command that installs a `cp` whose first run only executes `body`. */
function failingOnce(body: string): string {
  return `printf '#!/bin/sh\\nrm "$0"\\n%s\\n' '${body}' >bin/cp; chmod +x bin/cp`;
}

Deno.test("a copy keeps modes, times, links and hidden files", options, async () => {
  const prepare = "(cd from/a; ln file hard; ln -s /nowhere .soft; chmod 4750 file; touch -d @86400 file; chmod 700 .)";
  const inspect = "stat -c %a to/a; stat -c '%a %h %Y' to/a/file; readlink to/a/.soft";
  assert.equal(await copy(prepare, inspect), "700\n4750 2 86400\n/nowhere");
});

Deno.test("the copy of a cache volume names its new owner, and a link is not followed", options, async () => {
  const prepare = `mkdir {from,to}/{b,c}.knot-cache; echo ana | tee from/{a,b.knot-cache}/owner >outside
    ln -s "$PWD/outside" from/c.knot-cache/owner`;
  assert.equal(await copy(prepare, "cat {from,to}/b.knot-cache/owner to/a/owner outside"), "ana\nbob\nana\nana");
});

Deno.test("files that vanish are tolerated, and those that are replaced are copied again", options, async () => {
  assert.equal(await copy(failingOnce("echo cp: cannot stat x: No such file or directory >&2; exit 1")), "");
  const replaced = "echo cp: skipping file x, as it was replaced while being copied >&2; exit 1";
  assert.equal(await copy(failingOnce(replaced)), "file");
});

Deno.test("any other failure of cp fails the copy, with its cause", options, async () => {
  const full = "echo cp: x: No such file or directory; echo cp: y: No space left on device; exit 1";
  assert.equal(await copy(failingOnce(full)), "cp: y: No space left on device\nfailed");
  assert.equal(await copy(failingOnce("exit 137")), "cp ended with exit code 137\nfailed");
  assert.equal(await copy(failingOnce("exit 1")), "cp ended with exit code 1\nfailed");
});
