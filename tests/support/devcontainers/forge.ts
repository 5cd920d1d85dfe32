import { dirname } from "node:path";
import type { EngineName } from "../../../src/runtime/drivers/mod.ts";
import { type RealEngine, startEngine } from "../engines/real_engine.ts";
import { runShell } from "../run_shell.ts";

/** An address that exists only in the network namespace of each test engine, which has no route out. */
export const FORGE_HOST = "10.99.0.1";
/** Serves the same images as a mirror of Docker Hub, but only to the user "git" with {@link GIT_TOKEN}. */
export const HUB_MIRROR = `https://${FORGE_HOST}:8443`;
/** The access token for the repositories. */
export const GIT_TOKEN = "t0ken with $pecial\\characters";

/** File contents by relative path. Objects are written as JSON. */
export type Files = Readonly<Record<string, string | object>>;

/** Private Git repositories, and a registry with token authentication, served over HTTPS beside each engine. */
export class Forge implements AsyncDisposable {
  private constructor(readonly directory: string, readonly certificate: string) {}

  static async create(): Promise<Forge> {
    const directory = await Deno.makeTempDir({ prefix: "knot-forge-" });
    await writeFiles(directory, {
      "resolv.conf": `nameserver ${FORGE_HOST}\n`,
      "htpasswd": `git:{PLAIN}${GIT_TOKEN}\n`,
      "nginx.conf": nginxConfig(directory),
      "registry.yml": {
        version: "0.1",
        storage: { filesystem: { rootdirectory: `${directory}/registry` } },
        http: { net: "unix", addr: "/run/registry.sock", relativeurls: true },
      },
      // The tun device is private to the engine, and has the mode that udev gives it on a real host.
      "serve.sh": `ip address add ${FORGE_HOST}/32 dev lo
        mount --bind ${directory}/resolv.conf /etc/resolv.conf
        mount -t tmpfs tmpfs /dev/net && mknod -m 666 /dev/net/tun c 10 200
        export SSL_CERT_FILE=${directory}/tls.pem
        docker-registry serve ${directory}/registry.yml >/dev/null 2>&1 &
        nginx -e ${directory}/nginx.log -c ${directory}/nginx.conf`,
    });
    const certificate = await runShell(
      `cd "$1"; openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=forge \\
        -addext subjectAltName=IP:${FORGE_HOST} -keyout tls.key | tee tls.pem`,
      directory,
    );
    return new Forge(directory, certificate);
  }

  /** Starts an engine whose containers reach this forge. */
  startEngine(name: EngineName): Promise<RealEngine> {
    return startEngine(name, { prelude: `. ${this.directory}/serve.sh` });
  }

  /** Publishes a repository with one commit, and returns its URL. Its working copy is in `work/NAME`. */
  async publish(name: string, files: Files): Promise<string> {
    await writeFiles(`${this.directory}/work/${name}`, files);
    await runShell(
      `cd "$1/work/$2"; git init -qb main; git add .; git -c user.name=Test -c user.email=test@example.com commit -qm first
      git clone -q --bare . "$1/git/$2.git"; git -C "$1/git/$2.git" update-server-info`,
      this.directory,
      name,
    );
    return `https://${FORGE_HOST}/git/${name}.git`;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Deno.remove(this.directory, { recursive: true });
  }
}

/** Writes executable files below a directory. */
export async function writeFiles(directory: string, files: Files): Promise<void> {
  for (const [name, content] of Object.entries(files)) {
    const path = `${directory}/${name}`;
    await Deno.mkdir(dirname(path), { recursive: true });
    await Deno.writeTextFile(path, typeof content === "string" ? content : JSON.stringify(content, null, 2), {
      mode: 0o755,
    });
  }
}

function nginxConfig(directory: string): string {
  return `user root; pid /run/nginx.pid; events {}
    http { server {
      listen ${FORGE_HOST}:443 ssl; ssl_certificate tls.pem; ssl_certificate_key tls.key;
      access_log off; client_max_body_size 0; proxy_request_buffering off; proxy_buffering off; proxy_http_version 1.1;
      client_body_temp_path /run/body; proxy_temp_path /run/proxy;
      location /git/ { root ${directory}; auth_basic git; auth_basic_user_file htpasswd; }
      location /token { default_type application/json; return 200 '{"token": "granted"}'; }
      location /v2/ {
        if ($http_authorization != "Bearer granted") {
          add_header WWW-Authenticate 'Bearer realm="https://${FORGE_HOST}/token",service="forge",scope="all"' always;
          return 401;
        }
        proxy_pass http://unix:/run/registry.sock;
      }
    } server {
      listen ${FORGE_HOST}:8443 ssl; ssl_certificate tls.pem; ssl_certificate_key tls.key;
      access_log off; proxy_buffering off; auth_basic hub; auth_basic_user_file htpasswd;
      location /v2/ { proxy_pass http://unix:/run/registry.sock; }
    } }`;
}
