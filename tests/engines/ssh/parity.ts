/** Cases whose results must be the same through knot and through sshd, which runs in the same container. */
import assert from "node:assert/strict";
import { once } from "node:events";
import ssh2 from "ssh2";
import { fromWebStreams, toDuplex } from "../../../src/channels/mod.ts";
import type { Workstation } from "../../support/engines/ssh_client.ts";

/**
 * Scripts, and the output that shows that they tested something. `on` runs ssh on a shared connection, `$H` is the host,
 * and `$P` a port that is free in the space and on this machine.
 */
const CASES: Readonly<Record<string, readonly [script: string, output: RegExp]>> = {
  "a command outlives its client": [
    `mkfifo started; ssh $H "echo; until [ -e go$P ]; do sleep 0.1; done; touch done$P" >started &
    read line <started; kill $!; wait; on "touch go$P; until ls done$P; do sleep 0.1; done" | tr -d 0-9`,
    /^done$/,
  ],
  "output of background children arrives": [
    `on '(sleep 0.3; echo late) & echo early; exit 4'; echo $?`,
    /^early\nlate\n4$/,
  ],
  "a detached child does not hold the session": [
    `on 'sleep 600 >/dev/null 2>&1 &'; on -tt 'trap "" HUP; sleep 600 &'; echo $?`,
    /^0$/,
  ],
  "a command ends when its local reader exits": ["on yes | head -1", /^y$/],
  "a client that is interrupted during a transfer in both directions exits": [
    `mkfifo echoed; ssh $H cat </dev/zero >echoed & client=$!
    { head -c 3000000; kill $client; cat; } <echoed >/dev/null; wait $client; echo exited`,
    /^exited$/,
  ],
  "a command need not read its input": ["yes | on head -1; echo $?", /^y\n0$/],
  "a fatal signal is not an exit code": [`on 'kill -TERM $$'; echo $?; on 'exit 143'; echo $?`, /^255\n143$/],
  "commands inherit no ignored signals and no descriptors": [
    `on 'grep SigIgn /proc/self/status | tail -c 8; ls /proc/self/fd | xargs'`,
    /^0000000\n0 1 2 3$/,
  ],
  "a login has the account's and the system's variables": [
    `on 'echo $USER $LOGNAME $HOME $PWD $SHELL $SHLVL $(umask) $LANG $FROM_ETC $SSH_TTY'`,
    /^root root \/root \/root \/bin\/bash 1 0022 C.UTF-8 a b$/,
  ],
  "chsh changes the shell": [
    `on 'sed -i s,/bin/bash,/bin/ash, /etc/passwd'; ssh $H 'echo $SHELL; sed -i s,/bin/ash,/bin/bash, /etc/passwd'`,
    /^\/bin\/ash$/,
  ],
  "~/.ssh/rc runs": [`on 'echo "echo rc; rm .ssh/rc" >.ssh/rc'; on echo command`, /^rc\ncommand$/],
  "/etc/ssh/sshrc runs if the user has no rc": [
    `on 'echo "echo system; rm /etc/ssh/sshrc" >/etc/ssh/sshrc'; on echo command`,
    /^system\ncommand$/,
  ],
  "a shell shows the message of the day unless the login is hushed": [
    `on 'echo Welcome >/etc/motd'; count() { echo exit | on -tt "$@" | grep -c Welcome; }
    count; count true; on touch .hushlogin; count; on rm .hushlogin /etc/motd`,
    /^1\n0\n0$/,
  ],
  "a shell is a login shell, and keeps the functions of its profile": [
    `on 'echo "greet() { echo =hello; }" >.profile'
    echo 'greet; shopt -q login_shell && echo =login; echo =$HISTFILE; logout' | on -tt | grep -o '=[a-z/._]*.$' | tr -d '\\r'
    on rm .profile`,
    /^=hello\n=login\n=\/root\/.bash_history$/,
  ],
  "the shell reports an unknown command": [`on nope 2>&1; echo $?`, /^bash: .*nope: command not found\n127$/],
  "commands get the container's limits and an empty signal mask": [
    `on 'ulimit -Hn; ulimit -s; ulimit -c; grep SigBlk /proc/self/status'`,
    /^5000\n[^]*\s0{16}$/,
  ],
  "a disconnect hangs up a terminal's shell, and a job that ignores that continues": [
    `mkfifo started
    ssh -tt $H "trap '' HUP; (until [ -e hup$P ]; do sleep 0.1; done; touch kept$P) &
      trap 'touch hup$P; exit' HUP; echo; wait" >started &
    read line <started; kill $!; wait; on "until ls kept$P; do sleep 0.1; done" | tr -d 0-9`,
    /^kept$/,
  ],
  "a command that closes its streams still reports its exit code": [
    `on 'exec <&- >&- 2>&-; sleep 0.2; exit 5'; echo $?`,
    /^5$/,
  ],
  "a terminal delivers all output of a command that exits immediately": [
    `on -tt 'seq 30000' | tail -1 | tr -d '\\r'`,
    /^30000$/,
  ],
  "/dev/stdin, /dev/stdout and /dev/stderr can be opened": [
    `echo a | on 'cat /dev/stdin >/dev/stdout; echo b >/dev/stderr' 2>err; cat err`,
    /^a\nb$/,
  ],
  "an unknown subsystem fails alone": [`on -s nope; echo $?; on echo open`, /^255\nopen$/],
  "clients can insist on AES-GCM and the curve P-384": [
    `x=$(printf %070000d 0)
    ssh -c aes128-gcm@openssh.com -o KexAlgorithms=ecdh-sha2-nistp384 $H "echo $x | wc -c"
    head -c 3000000 /dev/zero | ssh -c aes256-gcm@openssh.com -o RekeyLimit=1M $H cat | wc -c`,
    /^70001\n3000000$/,
  ],
  "a terminal gets the client's modes": [
    `mkfifo keys
    script -qec "stty erase ^H intr ^B -ixon iutf8 rows 9 cols 500; ssh -qt -S ../$H $H 'stty -a; env | grep -c SSH_TTY'" /dev/null <>keys`,
    /intr = \^B.*erase = \^H[^]*-ixon[^]*\n1$/,
  ],
  "a command starts after its remote forward": [
    `ssh -R $P:localhost:$P $H "netstat -ltn | grep -c 127.0.0.1:$P"`,
    /^1$/,
  ],
  "a live connection keeps its remote forward": [
    `on -O forward -R 7100:localhost:$P; ssh -o ExitOnForwardFailure=yes -R 7100:localhost:$P $H true; echo $?
    on -O cancel -R 7100:localhost:$P; on 'while netstat -ltn | grep -q :7100; do sleep 0.1; done'`,
    /^255$/,
  ],
  "a long command runs, and one that is too long fails alone": [
    `x=$(printf %070000d 0); on "echo $x | wc -c"; on echo $x $x || echo failed; on -O check && echo open
    for mac in hmac-sha2-256 hmac-sha2-256-etm@openssh.com; do ssh -c aes128-ctr -m $mac $H "echo $x | wc -c"; done`,
    /^70001\nfailed\nopen\n70001\n70001$/,
  ],
  "commands and variables are bytes": [
    String.raw`e=$(printf '\351'); ssh -o SetEnv=V=$e $H "printf %s $e\$V" | od -An -tx1`,
    /^e9 e9$/,
  ],
  "file names are bytes": [
    String.raw`e=$(printf '\351'); mkdir -p up/d$e; echo a >up/d$e/f$e; chmod 440 up/d$e/f$e; o="-o ControlPath=../$H"
    scp $o -rp up $H:; scp $o -rp $H:up down; diff -r up down && stat -c %a down/*/*
    printf '%s\n' "cd up/d$e" "rename f$e g$e" "ln -s g$e l$e" "get l$e got" "rm *" "cd .." "rmdir d$e" | sftp $o -b - $H >&2
    cat got; on rmdir up && echo removed`,
    /^440\na\nremoved$/,
  ],
};

/** Runs every case on each host, and compares the output with that of the host `sshd`. */
export async function compareWithSshd(
  t: Deno.TestContext,
  machine: Workstation,
  hosts: readonly string[],
  ports: readonly number[],
): Promise<void> {
  await using masters = new AsyncDisposableStack();
  const all = ["sshd", ...hosts];
  for (const host of all) {
    await masters.use(machine.start(`ssh -M -S ${host} ${host} 'echo in; cat'`, 600_000)).waitForOutput(/^in$/m);
  }
  for (const [title, [script, expected]] of Object.entries(CASES)) {
    await t.step(title, async () => {
      let baseline: string | undefined;
      for (const [index, host] of all.entries()) {
        const { stdout, stderr } = await machine.attempt(
          `H=${host} P=${ports[index]}; cd $(mktemp -dp .); on() { ssh -S ../$H $H "$@"; }\n${script}`,
        );
        assert.match(stdout.trim(), expected, `${host}: ${stdout}${stderr.slice(0, 1000)}`);
        assert.equal(stdout, baseline ??= stdout);
      }
    });
  }
}

/** Sends a signal request, which OpenSSH's client cannot do, after the end of the input. Returns the exit signal. */
export async function signalCommand(machine: Workstation, proxyCommand: string): Promise<string> {
  await using proxy = machine.spawn(proxyCommand);
  const sock = toDuplex(fromWebStreams({ readable: proxy.stdout, writable: proxy.stdin }));
  const privateKey = await Deno.readTextFile(`${machine.home}/.ssh/id_ed25519`);
  const client = new ssh2.Client().on("error", () => {}).connect({
    sock,
    username: "root",
    privateKey,
    readyTimeout: 0,
  });
  await once(client, "ready");
  const channel = await new Promise<ssh2.ClientChannel>((resolve, reject) =>
    client.exec("cat; echo; exec sleep 600", (error, channel) => error ? reject(error) : resolve(channel))
  );
  await once(channel.end(), "data");
  // ssh2's own method sends nothing after the end of the input.
  Object(client)._protocol.signal(Object(channel).outgoing.id, "USR1");
  const [, signal] = await once(channel, "exit");
  client.end();
  return signal;
}
