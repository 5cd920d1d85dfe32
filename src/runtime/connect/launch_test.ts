import assert from "node:assert/strict";
import { EchoShell } from "../../../tests/fakes/echo_shell.ts";
import type { Command, TerminalSize } from "../drivers/mod.ts";
import { launch } from "./launch.ts";

async function launchRecorded(script: string | string[]) {
  const commands: Array<readonly string[]> = [];
  const exec = ({ command }: Command) => {
    commands.push(command);
    return Promise.resolve(new EchoShell(command));
  };
  return { commands, process: await launch(exec, { command: script }, { spaceId: "s", shell: "sh", environment: [] }) };
}

Deno.test("closing a process hangs it up even if its output was never read", async () => {
  const { process, commands } = await launchRecorded("sleep 100");
  await process.hangUp();
  assert.match(commands[1].join(" "), /kill -HUP .* 42$/s);
});

Deno.test("a process that has exited is not signaled, and its output has no banner", async () => {
  const { process, commands } = await launchRecorded("echo done");
  const output = await Array.fromAsync(process.output, ({ bytes }) => new TextDecoder().decode(bytes));
  await process.hangUp();
  assert.deepEqual([output, commands.length], [["done\n"], 1]);
});

Deno.test("resizes during a pending one are merged, and the last size wins", async () => {
  const applied: number[] = [];
  const engine = Promise.withResolvers<void>();
  const resize = ({ columns }: TerminalSize) => {
    applied.push(columns);
    return engine.promise;
  };
  const exec = ({ command }: Command) => Promise.resolve(Object.assign(new EchoShell(command), { resize }));
  const process = await launch(exec, { command: [] }, { spaceId: "s", shell: "sh", environment: [] });
  const resizes = [];
  for await (const columns of [81, 82, 83, 84]) resizes.push(process.resize({ columns, rows: 24 }));
  assert.deepEqual(applied, [81]);
  engine.resolve();
  await Promise.all(resizes);
  assert.deepEqual(applied, [81, 84]);
});

Deno.test("a program that cannot run is reported by name, with the shell's exit code", async () => {
  const cases = [["no-such-program", 127, "command not found"], ["./no/such", 127, "command not found"], [
    "/",
    126,
    "permission denied",
  ]] as const;
  for (const [program, exitCode, cause] of cases) {
    const { commands: [[shell, ...args]] } = await launchRecorded([program]);
    const { code, stderr } = await new Deno.Command(shell, { args }).output();
    assert.deepEqual([code, new TextDecoder().decode(stderr).split("\x07")[1]], [
      exitCode,
      `knot: cannot run "${program}": ${cause}\n`,
    ]);
  }
});

Deno.test("the values of exec --env reach the program without being in any arguments", async () => {
  let launched: Command | undefined;
  const exec = (command: Command) => Promise.resolve(new EchoShell((launched = command).command));
  const command = [
    "env",
    "--",
    "KEY=old",
    "KEY=s3cret $x\n'",
    "a.b=dotted",
    "EMPTY=",
    "printenv",
    "KEY",
    "a.b",
    "EMPTY",
  ];
  await launch(exec, { command }, { spaceId: "s", shell: "sh", environment: [] });
  const { command: [shell, ...args], environment = [] } = launched!;
  assert.doesNotMatch(args.join(), /s3cret/);
  const env = Object.fromEntries(environment.map((entry) => entry.split(/=(.*)/s)));
  const { stdout } = await new Deno.Command(shell, { args, env }).output();
  assert.equal(new TextDecoder().decode(stdout), "s3cret $x\n'\ndotted\n\n");
});
