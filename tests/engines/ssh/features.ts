import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { chunksOf, fromConn } from "../../../src/channels/mod.ts";
import { freePorts, until } from "../../support/mod.ts";
import { DEADLINE_MS, type Workstation } from "../../support/engines/ssh_client.ts";

type Feature = (machine: Workstation, host: string) => Promise<void>;

/** What OpenSSH can do with a space, by test title. `host` must have the glibc image. */
export const SSH_FEATURES: Readonly<Record<string, Feature>> = {
  async "a command gets stdin and variables, and returns stdout, stderr and its exit code"(machine, host) {
    const result = await machine.attempt(
      `echo in | ssh -C -o SetEnv='A="b c"' ${host} 'cat; echo $A; pwd >&2; exit 3'`,
    );
    assert.deepEqual(result, { code: 3, stdout: "in\nb c\n", stderr: "/root\n" });
  },

  async "large stdout and stderr stay intact across window stalls and key exchanges"(machine, host) {
    await machine.run(`head -c 6000000 /dev/urandom >data
      ssh -o RekeyLimit=2M ${host} 'cat >data; cat data; cat data >&2' <data >out 2>err; cmp data out; cmp data err`);
  },

  async "a shell gets a terminal that follows resizes and delivers Ctrl-C"(machine, host) {
    await using shell = machine.start(`TERM=vt100 script -qec 'stty cols 91 rows 31; tty; ssh ${host}' /dev/null`);
    const [tty] = await shell.waitForOutput(/\/dev\/pts\/\d+/);
    await shell.waitForOutput(/# /);
    await shell.type("echo $TERM; while sleep 0.1; do stty size; done\n");
    await shell.waitForOutput(/vt100[^]*31 91/);
    await machine.run(`stty -F ${tty} cols 120 rows 40`);
    await shell.waitForOutput(/40 120/);
    await shell.type("\x03");
    await shell.waitForOutput(/\^C[^]*# /);
    await shell.type("exit 7\n");
    assert.equal((await shell.finished).code, 7);
  },

  async "a command with a terminal starts with its size, UTF-8 and the variables of an SSH session"(machine, host) {
    const output = await machine.run(`ssh -tt ${host} 'stty size; stty -a; echo $LANG $SSH_CONNECTION'`);
    assert.match(output, /^24 80[^]*\siutf8[^]*C\.UTF-8 [\d.]+ \d+ [\d.]+ 22$/);
  },

  async "a failed forward reports its cause"(machine, host) {
    assert.match((await machine.attempt(`ssh -W localhost:7999 ${host}`)).stderr, /localhost:7999.*refused/);
  },

  async "scp, sftp and rsync copy trees with modes and times"(machine, host) {
    const output = await machine.run(
      `rm -rf tree back synced; mkdir -p 'tree/ü b'; head -c 3000000 /dev/urandom >'tree/ü b/f'
      : >tree/empty; chmod 750 tree/empty; touch -d @1000000000 tree/empty
      scp -rp tree ${host}:'~/'; echo 'get -rp tree back' | sftp -b - ${host} >&2
      rsync -a back/ ${host}:synced; rsync -a ${host}:synced .; diff -r tree synced; stat -c '%a %Y' synced/empty`,
    );
    assert.equal(output, "750 1000000000");
  },

  async "sftp supports OpenSSH's extensions"(machine, host) {
    const batch = [
      "mkdir d",
      "cd d",
      "put -f a",
      "reput ab a",
      "cp a b",
      "ln b c",
      "rename c a",
      "ln -s a l",
      "chown -h 5 l",
      "chmod 600 a",
      "ls -l",
      "df",
      "get l got",
      "rm *",
      "cd ..",
      "rmdir d",
    ];
    const output = await machine.run(
      `printf a >a; printf ab >ab; echo '${batch.join("\n")}' | sftp -b - ${host}; cmp ab got`,
    );
    assert.match(output, /^-rw------- .* root .* 2 .*a$/m);
    assert.match(output, /^lrwxrwxrwx +\S+ 5 /m);
    assert.match(output, /Capacity\s+[1-9]/);
  },

  async "git clones a repository"(machine, host) {
    const commit = "git -c user.name=a -c user.email=a@example.com commit -q --allow-empty -m first";
    const subject = await machine.run(`ssh ${host} 'git init -q repo && cd repo && ${commit}'
      rm -rf repo; git clone -q ${host}:repo; git -C repo log -1 --format=%s`);
    assert.equal(subject, "first");
  },

  async "-L and -R forward ports and Unix sockets, with half-close"(machine, host) {
    // Each hop leads to the next: local port, port in the space, local port, socket in the space, local port, echo.
    const [first, second, third] = freePorts(3);
    const socket = `/tmp/${first}.sock`;
    await using session = machine.start(
      `ssh -o ExitOnForwardFailure=yes -L ${first}:localhost:7001 -R 7001:127.0.0.1:${second} -L ${second}:${socket} ` +
        `-R ${socket}:127.0.0.1:${third} -L ${third}:localhost:7000 -R 0:127.0.0.1:${third} -N ${host}`,
    );
    await session.waitForOutput(/Allocated port [1-9]/);
    // Concurrent transfers make channels close while their last data is still on its way.
    await Promise.all(Array.from({ length: 5 }, () => Deno.connect({ port: first }).then(assertEchoes)));
  },

  async "the ssh -T -D sequence of VS Code reaches a server that it started on 127.0.0.1"(machine, host) {
    const [port] = freePorts(1);
    await using session = machine.start(`ssh -T -D ${port} ${host} bash`);
    await session.type("mkdir -p www; echo editor >www/index.html; httpd -f -h www -p 127.0.0.1:7002 & echo started\n");
    await session.waitForOutput(/started/);
    using client = Deno.createHttpClient({ proxy: { transport: "socks5", url: `socks5://127.0.0.1:${port}` } });
    const response = await until("the server responds", DEADLINE_MS, () => fetch("http://127.0.0.1:7002/", { client }));
    assert.equal(await response.text(), "editor\n");
  },

  async "-A makes the client's agent available"(machine, host) {
    const listed = await machine.run(`ssh-agent sh -c 'ssh-add -q .ssh/id_ed25519; ssh -A ${host} ssh-add -L'`);
    assert.equal(listed, await machine.run("cat .ssh/id_ed25519.pub"));
  },

  async "disconnecting ends a command that has a terminal"(machine, host) {
    await using session = machine.start(`ssh -tt ${host} 'echo pid $$; sleep 1000'`);
    const [, pid] = await session.waitForOutput(/pid (\d+)\s/);
    await session[Symbol.asyncDispose]();
    await machine.run(`ssh ${host} 'while grep -q sleep /proc/${pid}/cmdline; do sleep 0.1; done'`);
  },
};

/** Sends a megabyte, half-closes, and expects the same bytes back. */
export async function assertEchoes(conn: Deno.Conn): Promise<void> {
  const stream = fromConn(conn);
  const data = Buffer.alloc(1_000_000, crypto.randomUUID());
  const [, chunks] = await Promise.all([
    stream.write(data).then(() => stream.closeWrite()),
    Array.fromAsync(chunksOf(stream)),
  ]);
  assert.ok(data.equals(Buffer.concat(chunks)), `received ${Buffer.concat(chunks).length} bytes`);
}
