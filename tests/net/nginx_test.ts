import assert from "node:assert/strict";
import { join } from "node:path";
import { ADMIN, freePorts, type Server, until, withServer } from "../support/mod.ts";

const ATTACKER = "127.0.0.2";
const PERSON = "127.0.0.3";
/** Number of concurrent sign-in attempts by the attacker. */
const ATTACKER_CONCURRENCY = 20;

/** A real nginx in front of a server, as a distribution's package configures it; `body` gets its address. */
async function withNginx(server: Server, body: (url: string) => Promise<void>): Promise<void> {
  const directory = await Deno.makeTempDir({ prefix: "knot-nginx-" });
  const [port] = freePorts(1);
  const temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"];
  await Deno.writeTextFile(
    join(directory, "nginx.conf"),
    `
daemon off;
user ${Deno.uid() === 0 ? "root" : "nobody"};
pid ${directory}/nginx.pid;
error_log stderr warn;
events {}
http {
  access_log off;
  ${temporary.map((name) => `${name}_temp_path ${directory}/${name};`).join("\n  ")}
  server {
    listen 127.0.0.1:${port};
    location / {
      proxy_pass ${server.url};
      proxy_set_header Host $http_host;
      proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for;
    }
  }
}`,
  );
  const nginx = new Deno.Command("nginx", { args: ["-c", join(directory, "nginx.conf")], stdin: "null" }).spawn();
  try {
    const url = `http://127.0.0.1:${port}`;
    await until("nginx responds", 10_000, async () => {
      const response = await fetch(`${url}/healthz`);
      return await response.text() === "OK";
    });
    await body(url);
  } finally {
    nginx.kill("SIGTERM");
    await nginx.status;
    await Deno.remove(directory, { recursive: true });
  }
}

/** Creates a function that signs in from `address` and returns the status and cookies. */
function signInFrom(url: string, address: string) {
  const client = Deno.createHttpClient({ localAddress: address });
  return {
    async try(password: string, { path = "/api/auth/web", cookie = "" } = {}) {
      const response = await fetch(url + path, {
        method: "POST",
        client,
        headers: { "content-type": "application/json", cookie },
        body: JSON.stringify({ email: ADMIN.email, password }),
      });
      await response.body?.cancel();
      const cookies = response.headers.getSetCookie().map((line) => line.split(";")[0]);
      return { status: response.status, cookies };
    },
    [Symbol.dispose]: () => client.close(),
  };
}

Deno.test("behind nginx, password guessing does not lock out a known browser", () =>
  withServer(attackerAndUser, { args: ["--trusted-proxy", "127.0.0.1"] }));

async function attackerAndUser(server: Server): Promise<void> {
  await withNginx(server, async (url) => {
    using person = signInFrom(url, PERSON);
    using attacker = signInFrom(url, ATTACKER);
    const before = await person.try(ADMIN.password);
    assert.equal(before.status, 200);
    const admin = await server.api.signIn(ADMIN.email, ADMIN.password);
    for (const { session_id, ip } of await admin.get("/api/sessions")) {
      if (ip === PERSON) await admin.remove(`/api/sessions/${session_id}`); // Only the browser is known now.
    }

    const seen = new Set<number>();
    let attacking = true;
    const attack = Promise.all(Array.from({ length: ATTACKER_CONCURRENCY }, async () => {
      while (attacking) seen.add((await attacker.try("wrong password")).status);
    }));
    try {
      await until("the attacker is rate-limited", 30_000, () => seen.has(429));
      const cookie = before.cookies.find((one) => one.startsWith("__KNOT_BROWSER="))!;
      assert.equal((await person.try(ADMIN.password, { cookie })).status, 200, "at the first try");
    } finally {
      attacking = false;
      await attack;
    }

    const { items } = await admin.get("/api/audit-logs?max-items=1000");
    const addresses = new Set(items.map((item: { properties: { ip?: string } }) => item.properties.ip));
    assert.ok(addresses.has(ATTACKER) && addresses.has(PERSON), [...addresses].join());
  });
}

Deno.test("a request with an invalid Host is rejected and cannot reach another path", async () => {
  await withServer(async (server) => {
    const send = async (target: string, host: string) => {
      const connection = await Deno.connect({ hostname: "127.0.0.1", port: server.settings.port });
      await connection.write(new TextEncoder().encode(`GET ${target} HTTP/1.1\r\n${host}Connection: close\r\n\r\n`));
      return await new Response(connection.readable).text();
    };
    assert.match(await send("/healthz", "Host: knot\r\n"), /^HTTP\/1.1 200 [\s\S]*OK$/);
    const hosts = ["x/api/auth/using-totp?", "x?", "x#", "a@b", "", "x y", "x\r\nHost: y"];
    for (const host of hosts) assert.match(await send("/healthz", `Host: ${host}\r\n`), /^HTTP\/1.1 400 /, host);
  });
});
