import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { pack, unpack } from "msgpackr";
import { type ApiClient, until } from "../../support/mod.ts";
import { DEADLINE_MS } from "../../support/engines/ssh_client.ts";

type Message = string | Buffer<ArrayBuffer>;

const END = "\0";
const BINARY = Buffer.from([0, 255, 254, 10]);

/** The requests of upstream's client, by test title. They need a running space named `box`. */
export const UPSTREAM_REQUESTS: Readonly<Record<string, (api: ApiClient) => Promise<void>>> = {
  async "the log stream sends past lines, END, then each new line once"(api) {
    using logs = openSocket(api, "/logs/box/stream");
    await logs.received(2);
    await api.request("POST", "/api/spaces/box/run-command", { command: "echo later >/proc/1/fd/1" });
    assert.match((await logs.received(3)).join("|"), /^\S+ hello\r\n\|\0\|\S+ later\r\n$/);
  },

  async "the run stream joins its words into a shell line and reports failures"(api) {
    const run = async (request: object) =>
      (await openSocket(api, "/space-io/box/run", JSON.stringify(request)).closed).join("");
    assert.equal(await run({ command: "pwd", args: ["|", "tr t T"], timeout: 0, workdir: "/tmp" }), `/Tmp\n${END}`);
    assert.equal(await run({ command: "exit 3", args: null, workdir: "" }), `Error: exit status 3\r\n${END}`);
    assert.equal(await run({ command: "sleep 100", timeout: 0.1 }), `Error: Command timed out\r\n${END}`);
    assert.match(await run({}), /^Error: Invalid request: command/);
  },

  async "the run stream keeps output that is not UTF-8"(api) {
    const request = JSON.stringify({ command: String.raw`printf '\0\377\376\n'` });
    assert.deepEqual(await openSocket(api, "/space-io/box/run", request).closed, [BINARY, END]);
  },

  async "the copy stream transfers binary files and creates directories"(api) {
    const copy = async (request: object) =>
      JSON.parse(String(await openSocket(api, "/space-io/box/copy", JSON.stringify(request)).closed));
    const content = Buffer.alloc(3_000_000, BINARY).toString("base64");
    assert.equal(
      (await copy({ direction: "to_space", dest_path: "-a $(b)/c", content, workdir: "/tmp" })).success,
      true,
    );
    assert.ok((await copy({ direction: "from_space", source_path: "/tmp/-a $(b)/c" })).content === content);
    assert.match((await copy({ direction: "from_space", source_path: "missing" })).error, /No such file/);
  },

  async "the port and SSH streams carry raw bytes"(api) {
    using echo = openSocket(api, "/proxy/spaces/box/port/7000", BINARY);
    assert.deepEqual(await echo.received(1), [BINARY]);
    assert.deepEqual(await openSocket(api, "/proxy/spaces/box/port/7999").closed, []);
    using ssh = openSocket(api, "/proxy/spaces/box/ssh/");
    assert.match(String(await ssh.received(1)), /^SSH-2\.0-OpenSSH_compatible knot\r\n/);
  },

  async "the file routes write, read ranges of, and delete files"(api) {
    const post = async (route: string, body: object) =>
      (await api.request("POST", `/api/spaces/box/${route}`, body)).body;
    const path = "dir/a b";
    assert.deepEqual(await post("files/write", { path, content: "2\n", file_perm: 0o700 }), {
      success: true,
      bytes_written: 2,
    });
    await post("files/write", { path, content: "3\n4\n", mode: "append" });
    await post("files/write", { path, content: "1\n", mode: "prepend", mtime_ns: 1e18 });
    assert.equal((await post("run-command", { command: "stat -c '%a %Y' dir/*" })).output, "700 1000000000\n");
    await post("files/write", { path: "link", symlink_target: "dir" });
    assert.deepEqual(await post("files/read", { path: "~/link/a b", offset: 2, limit: 2 }), {
      success: true,
      content: "2\n3",
      size: 3,
      total_lines: 4,
      offset: 2,
      limit: 2,
    });
    assert.equal((await post("files/delete", { path: "link/", recursive: true })).removed, 1);
    assert.match((await post("files/delete", { path: "dir" })).error, /not empty/);
    assert.deepEqual(await post("files/delete", { path: "dir", recursive: true }), { success: true, removed: 2 });
    const { success, code } = await post("files/read", { path });
    assert.deepEqual([success, code], [false, "file_not_found"]);
    const failed = await post("run-command", { command: "exit 3" });
    assert.deepEqual([failed.code, failed.exit_code], ["command_failed", 3]);
    assert.equal((await api.request("GET", "/api/spaces/box/files?path=/missing")).body.code, "file_not_found");
  },

  async "MessagePack file contents need not be UTF-8"(api) {
    const post = async (route: string, body: Uint8Array) => {
      const headers = {
        Authorization: `Bearer ${api.token}`,
        "Content-Type": "application/msgpack",
        Accept: "application/msgpack",
      };
      const response = await fetch(`${api.url}/api/spaces/box/files/${route}`, {
        method: "POST",
        headers,
        body: new Uint8Array(body),
      });
      return unpack(Buffer.from(await response.bytes()));
    };
    const request = pack({ content: "????", path: "binary" });
    BINARY.copy(request, request.indexOf("????"));
    await post("write", request);
    assert.deepEqual((await post("read", pack({ Path: "binary" }))).content, BINARY);
  },
};

function openSocket({ url, token }: ApiClient, path: string, request?: Message) {
  const socket = new WebSocket(url + path, { headers: { Authorization: `Bearer ${token}` } });
  const messages: Message[] = [];
  socket.binaryType = "arraybuffer";
  socket.onopen = () => request && socket.send(request);
  socket.onmessage = ({ data }) => messages.push(typeof data === "string" ? data : Buffer.from(data));
  return {
    closed: new Promise<Message[]>((resolve) => socket.onclose = () => resolve(messages)),
    received: (count: number) =>
      until(`${path} sends ${count} messages`, DEADLINE_MS, () => messages.length >= count && messages),
    [Symbol.dispose]: () => socket.close(),
  };
}
