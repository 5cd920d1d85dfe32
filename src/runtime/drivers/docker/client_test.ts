import assert from "node:assert/strict";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { z } from "zod";
import { containerSpec } from "../../../../tests/fakes/container_spec.ts";
import { EngineClient } from "./client.ts";
import { DriverError, openEngine } from "../mod.ts";

/** Runs a mock engine that serves `/version` and passes other requests to `handler`. */
async function withEngine(
  handler: (request: Request) => Response | Promise<Response>,
  use: (host: string) => Promise<void>,
) {
  const directory = await Deno.makeTempDir();
  const path = `${directory}/engine.sock`;
  const server = Deno.serve(
    { path, onListen() {} },
    (request) =>
      new URL(request.url).pathname === "/version" ? Response.json({ ApiVersion: "1.41" }) : handler(request),
  );
  try {
    await use(`unix://${path}`);
  } finally {
    await server.shutdown();
    await Deno.remove(directory, { recursive: true });
  }
}

/** Runs a mock engine that sends raw bytes for every request but `/version`. */
async function withRawEngine(
  { reply, isOpen }: { reply: string; isOpen: boolean },
  use: (host: string) => Promise<void>,
) {
  const version = 'HTTP/1.1 200 OK\r\nContent-Length: 21\r\n\r\n{"ApiVersion":"1.41"}';
  const path = await Deno.makeTempFile();
  await Deno.remove(path);
  const listener = Deno.listen({ transport: "unix", path });
  const connections: Deno.Conn[] = [];
  const serving = (async () => {
    for await (const connection of listener) {
      const request = new Uint8Array(4096);
      const length = await connection.read(request) ?? 0;
      const isVersion = new TextDecoder().decode(request.subarray(0, length)).includes("/version ");
      await connection.write(new TextEncoder().encode(isVersion ? version : reply));
      if (isOpen) connections.push(connection);
      else connection.close();
    }
  })();
  try {
    await use(`unix://${path}`);
  } finally {
    listener.close();
    for (const connection of connections) connection.close();
    await serving;
  }
}

async function fails(task: Promise<unknown>, kind: DriverError["kind"], message: RegExp): Promise<void> {
  await assert.rejects(task, (error) => {
    assert.ok(error instanceof DriverError, String(error));
    assert.match(error.message, message);
    assert.equal(error.kind, kind, error.message);
    return true;
  });
}

Deno.test("the error for an unreachable engine names its address", async () => {
  using engine = openEngine({ name: "podman", host: "unix:///nowhere/podman.sock" });
  const message = /^Podman at unix:\/\/\/nowhere\/podman\.sock is unreachable: .*no such file/i;
  await fails(engine.info(), "unavailable", message);
  await fails(engine.run("a", { command: ["sh"] }), "unavailable", message);
  await fails(Array.fromAsync(engine.logs("a")), "unavailable", message);
  const listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  listener.close();
  const host = `tcp://127.0.0.1:${listener.addr.port}`;
  using elsewhere = openEngine({ name: "docker", host });
  await fails(elsewhere.info(), "unavailable", new RegExp(`^Docker at ${host} is unreachable: .*refused`, "i"));
});

Deno.test("an error response names the operation and is classified", async () => {
  const replies: Record<string, Response> = {};
  await withEngine((request) => replies[new URL(request.url).pathname].clone(), async (host) => {
    using engine = openEngine({ name: "docker", host });
    replies["/v1.41/containers/a/json"] = new Response(null, { status: 404 });
    replies["/v1.41/containers/a/start"] = Response.json({ message: "no space\u001b[2J left" }, { status: 500 });
    await fails(engine.start("a"), "transient", /^Docker cannot start the container: no space\\u001b\[2J left$/);
    replies["/v1.41/containers/a/start"] = new Response("<h1>Not here</h1>", { status: 404 });
    await fails(engine.start("a"), "rejected", /: <h1>Not here<\/h1>$/);
    replies["/v1.41/containers/a/start"] = new Response(null, { status: 502 });
    await fails(engine.start("a"), "transient", /: status 502$/);
    const taken = "driver failed on endpoint ann-web (0d5f): listen tcp4 0.0.0.0:80: bind: address already in use";
    replies["/v1.41/containers/a/start"] = Response.json({ message: taken }, { status: 500 });
    await fails(
      engine.start("a"),
      "rejected",
      /: driver failed: listen tcp4 0\.0\.0\.0:80: bind: address already in use$/,
    );
    // Messages for template errors, which a retry cannot fix.
    for (
      const message of [
        "write /proc/sys/net/core/somaxconn: invalid argument: unknown",
        "error setting rlimit type 7: operation not permitted",
        'invalid tmpfs option ["bogus"]',
        "container create: requested CPUs are not available",
        "fill out specgen: unrecognized namespace mode bogus passed",
        "normalizing name for compat API: repository name must be lowercase",
        'container create: "CAP_FOO": unknown capability',
        "runc create failed: unable to set memory limit to 1024 (current usage: 2420736)",
        "invalid volume specification: 'a:/': destination can't be '/'",
        'conflict in specified volumes - multiple volumes at "/x": duplicate mount destination',
        "container create: no command or entrypoint provided, and no CMD or ENTRYPOINT from image",
        "cannot listen on the TCP port: listen tcp4 :3000: bind: address already in use",
      ]
    ) {
      replies["/v1.41/containers/a/start"] = Response.json({ message }, { status: 500 });
      await fails(engine.start("a"), "rejected", /cannot start the container/);
    }
  });
});

Deno.test("a container that Podman lists as created after a power loss is reported as stopped", async () => {
  const startedAt: Record<string, string> = { new: "0001-01-01T00:00:00Z", ran: "2026-12-24T19:58:03.693265011Z" };
  const reply = ({ url }: Request) => {
    const [, , , id] = new URL(url).pathname.split("/");
    if (id === "json") {
      return Response.json(
        Object.keys(startedAt).map((Id) => ({ Id, Labels: {}, State: "created", Status: "Created" })),
      );
    }
    const State = { Status: "created", ExitCode: 0, StartedAt: startedAt[id] };
    return Response.json({ Id: id, Name: id, State, Config: { Labels: {} } });
  };
  await withEngine(reply, async (host) => {
    using engine = openEngine({ name: "podman", host });
    const states = (await engine.containers({})).map(({ id, state }) => [id, state]);
    assert.deepEqual(states, [["new", "created"], ["ran", "stopped"]]);
  });
});

Deno.test("a paused container can be stopped", async () => {
  let isPaused = true;
  const reply = ({ url }: Request) => {
    if (url.includes("/unpause")) isPaused = false;
    return isPaused ? Response.json({ message: "container state improper" }, { status: 500 }) : new Response();
  };
  await withEngine(reply, async (host) => {
    using engine = openEngine({ name: "podman", host });
    await engine.stop("a", { graceSeconds: 1 });
  });
});

Deno.test("only Docker's json-file log gets a size limit", async () => {
  const configs: unknown[] = [];
  for (const LoggingDriver of ["json-file", "journald"]) {
    const reply = async (request: Request) => {
      const { pathname } = new URL(request.url);
      if (pathname.endsWith("/create")) configs.push((await request.json()).HostConfig.LogConfig);
      return Response.json({ LoggingDriver, Id: "a" });
    };
    await withEngine(reply, async (host) => {
      using engine = openEngine({ name: "docker", host });
      await engine.create(containerSpec("web"));
    });
  }
  assert.deepEqual(configs, [{ Type: "json-file", Config: { "max-size": "50m", "max-file": "2" } }, undefined]);
});

Deno.test("a malformed response is an error", async () => {
  const malformed = ["", "<html>", "[]", "null", '{"ServerVersion":1}', '{"ServerVersion":"1","NCPU":"x"}'];
  for (const text of malformed) {
    await withEngine(() => new Response(text), async (host) => {
      using engine = openEngine({ name: "docker", host });
      await fails(
        engine.info(),
        "unavailable",
        /^Docker at .* sent an invalid response to the request to report its status: /,
      );
    });
  }
  const frames = [[9, 0, 0, 0, 0, 0, 0, 1, 65], [1, 0, 0, 0, 255, 255, 255, 255], [1, 0, 0, 0, 0, 0, 0, 9, 65], [1, 0]];
  for (const frame of frames) {
    await withEngine(() => new Response(Uint8Array.from(frame)), async (host) => {
      using engine = openEngine({ name: "docker", host });
      await fails(Array.fromAsync(engine.logs("a")), "unavailable", /invalid response/);
    });
  }
});

Deno.test("a truncated response is an error", async () => {
  const half = 'HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\n{"status":"Pulling"}\n{"sta';
  await withRawEngine({ reply: half, isOpen: false }, async (host) => {
    using engine = openEngine({ name: "docker", host });
    await fails(engine.pull("a", {}), "unavailable", /is unreachable: /);
    await fails(engine.info(), "unavailable", /is unreachable: /);
  });
  await withRawEngine({ reply: "HTTP/1.1 101 Upg", isOpen: false }, async (host) => {
    using client = new EngineClient("docker", () => [{ host }]);
    await fails(
      client.upgrade({ operation: "ping", path: "/ping" }),
      "unavailable",
      /is unreachable: it closed the connection/,
    );
  });
});

Deno.test("a request to a hanging engine times out", async () => {
  await withRawEngine({ reply: "HTTP/1.1 ", isOpen: true }, async (host) => {
    using client = new EngineClient("docker", () => [{ host }]);
    const call = { operation: "ping", path: "/ping", timeoutMs: 50 };
    await fails(
      client.json(z.unknown(), call),
      "unavailable",
      /did not respond to the request to ping: timed out after 0\.05 s/,
    );
    await fails(client.upgrade(call), "unavailable", /did not respond to the request to ping: timed out after 0\.05 s/);
  });
  await withRawEngine({ reply: "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n{", isOpen: true }, async (host) => {
    using client = new EngineClient("docker", () => [{ host }]);
    const body = await client.open({ operation: "ping", path: "/ping", bodyTimeoutMs: 50 });
    await fails(
      Array.fromAsync(body),
      "unavailable",
      /did not respond to the request to ping: timed out after 0\.05 s/,
    );
  });
});

Deno.test("a stream can be aborted after garbage collection", async () => {
  setFlagsFromString("--expose-gc");
  const collectGarbage: () => void = runInNewContext("gc");
  const reply = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n";
  await withRawEngine({ reply, isOpen: true }, async (host) => {
    using client = new EngineClient("docker", () => [{ host }]);
    const abort = new AbortController();
    const chunks = await client.open({ operation: "stream events", path: "/events", signal: abort.signal });
    const next = chunks.getReader().read();
    await new Promise((resolve) => setTimeout(resolve)); // Objects of the current task are not collectable yet.
    collectGarbage();
    abort.abort();
    await assert.rejects(next, DriverError);
  });
});

Deno.test("pull() requests one tag, authenticates, sums the layers and detects an error in the body", async () => {
  const requests: Array<{ search: string; auth: string | null }> = [];
  const lines = [
    { status: "Pulling from a", id: "1" },
    { status: "Downloading", id: "l1", progressDetail: { current: 5, total: 10 } },
    { status: "Downloading", id: "l2", progressDetail: { current: 1, total: 30 } },
    { status: "Download complete", id: "l1", progressDetail: {} },
    { status: "Extracting", id: "l1", progressDetail: { current: 1, total: 10 } },
    { error: "manifest unknown" },
  ];
  const reply = (request: Request) => {
    requests.push({ search: new URL(request.url).search, auth: request.headers.get("x-registry-auth") });
    return new Response(lines.map((line) => `${JSON.stringify(line)}\r\n`).join(""));
  };
  await withEngine(reply, async (host) => {
    using engine = openEngine({ name: "docker", host });
    const seen: string[] = [];
    const login = { username: "ana", password: "pä>?" };
    const onProgress = (progress: { doneBytes: number; totalBytes: number }) =>
      seen.push(`${progress.doneBytes}/${progress.totalBytes}`);
    await fails(
      engine.pull("reg:5000/a", { login, onProgress }),
      "rejected",
      /^Docker cannot pull image "reg:5000\/a": manifest/,
    );
    assert.deepEqual(seen, ["5/10", "6/40", "11/40"]);
    const auth = requests[0].auth ?? "";
    assert.match(auth, /^[\w=-]+$/);
    const json = new TextDecoder().decode(
      Uint8Array.from(atob(auth.replace(/-/g, "+").replace(/_/g, "/")), (c) => c.charCodeAt(0)),
    );
    assert.deepEqual(JSON.parse(json), login);
    for (const image of ["reg:5000/a:2", "a:3@sha256:12"]) await assert.rejects(engine.pull(image, {}));
    assert.deepEqual(requests.map(({ search }) => search), [
      "?fromImage=reg%3A5000%2Fa&tag=latest",
      "?fromImage=reg%3A5000%2Fa&tag=2",
      "?fromImage=a&tag=sha256%3A12",
    ]);
  });
});

Deno.test("the client negotiates the API version, and again after a rejection", async () => {
  const directory = await Deno.makeTempDir();
  const path = `${directory}/engine.sock`;
  let version = { ApiVersion: "1.30", MinAPIVersion: "1.12" };
  const requested: string[] = [];
  const server = Deno.serve({ path, onListen() {} }, (request) => {
    const { pathname } = new URL(request.url);
    if (pathname === "/version") return Response.json(version);
    requested.push(pathname.split("/")[1]);
    return Response.json({ message: "client version is too old" }, { status: 400 });
  });
  try {
    using engine = openEngine({ name: "docker", host: `unix://${path}` });
    await assert.rejects(engine.info());
    version = { ApiVersion: "1.52", MinAPIVersion: "1.24" };
    await assert.rejects(engine.info());
    version = { ApiVersion: "1.60", MinAPIVersion: "1.50" };
    await assert.rejects(engine.info());
    assert.deepEqual(requested, ["v1.30", "v1.44", "v1.50"]);
  } finally {
    await server.shutdown();
    await Deno.remove(directory, { recursive: true });
  }
});

Deno.test("repeated probes only ping the engine, and read its status again after a failure", async () => {
  const requested: string[] = [];
  let version: string | undefined = "4.3.1";
  await withEngine((request) => {
    requested.push(request.url.split("/").at(-1)!);
    return Response.json({ ServerVersion: version, NCPU: 2, MemTotal: 1 }, { status: version ? 200 : 500 });
  }, async (host) => {
    using engine = openEngine({ name: "podman", host });
    assert.deepEqual(await engine.info(), await engine.info());
    version = undefined;
    await assert.rejects(engine.info());
    version = "5.4.2";
    assert.equal((await engine.info()).version, "5.4.2");
    assert.deepEqual(requested, ["info", "_ping", "_ping", "info"]);
  });
});
