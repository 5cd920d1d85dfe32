/** Stand-ins for the hosts outside a server, all in one network namespace that has no route out of its lab. */
import { writeFiles } from "../devcontainers/forge.ts";
import type { NetworkLab } from "../netns/mod.ts";
import { runShell } from "../run_shell.ts";

/** The stand-ins' addresses. Those that count as public are reserved for documentation (RFC 5737). */
export const ADDRESSES = {
  /** Has the name `shop.test` with all subdomains, and the name `neighbor.test`. */
  shared: "198.51.100.10",
  /** Has the name `elsewhere.test` with all subdomains. */
  elsewhere: "198.51.100.20",
  resolver: "198.51.100.53",
  /** The servers list it in `private_ranges`. */
  balancer: "198.51.100.80",
  /** Has the name `intranet.shop.test`. */
  lan: "10.77.0.5",
  mesh: "100.64.7.7",
  linkLocal: "169.254.77.7",
} as const;

const NAMES = {
  "shop.test": ADDRESSES.shared,
  "neighbor.test": ADDRESSES.shared,
  "elsewhere.test": ADDRESSES.elsewhere,
  "intranet.shop.test": ADDRESSES.lan,
};

/**
 * A resolver that logs its queries, and a web server on ports 80, 443 and 8080 of every address. It serves the directory
 * `www`, and passes `/v2/` to a registry on `registry.sock`. Its processes end with the lab.
 */
export class Outside {
  private constructor(readonly directory: string, readonly namespace: string, readonly certificate: string) {}

  static async start(lab: NetworkLab, directory: string): Promise<Outside> {
    const { namespace, address } = await lab.addClient();
    await writeFiles(directory, {
      "www/index.html": "reached\n",
      "resolv.conf": `nameserver ${ADDRESSES.resolver}\n`,
      "dnsmasq.conf": `no-resolv\nno-hosts\nbind-interfaces\nlisten-address=${ADDRESSES.resolver}\nlocal=/#/
        user=root\npid-file=\nlog-queries\nlog-facility=${directory}/queries.log
        ${Object.entries(NAMES).map(([name, address]) => `address=/${name}/${address}`).join("\n")}\n`,
      "nginx.conf": `user root; pid ${directory}/nginx.pid; events {}
        http { server {
          listen 80; listen 8080; listen 443 ssl; ssl_certificate tls.pem; ssl_certificate_key tls.key;
          root ${directory}/www; access_log off; sendfile on; types { text/html html; }
          client_max_body_size 0; proxy_request_buffering off; proxy_buffering off; proxy_http_version 1.1;
          client_body_temp_path ${directory}/body; proxy_temp_path ${directory}/proxy;
          location /v2/ { proxy_pass http://unix:${directory}/registry.sock; }
        } }`,
    });
    const names = ["shop.test", "*.shop.test", "neighbor.test", "elsewhere.test"].map((name) => `DNS:${name}`);
    const certificate = await runShell(
      `cd "$1"; openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=outside \\
        -addext "subjectAltName=$2" -keyout tls.key | tee tls.pem
      ip -n "$3" route add default via "$4" dev "server\${4##*.}" onlink`,
      directory,
      names.join(),
      lab.router,
      address,
    );
    const outside = new Outside(directory, namespace, certificate);
    await outside.run(`for address in ${Object.values(ADDRESSES).join(" ")}; do ip address add $address/32 dev lo; done
      dnsmasq --conf-file=dnsmasq.conf
      nginx -e "$PWD/nginx.log" -c "$PWD/nginx.conf"`);
    return outside;
  }

  /** Runs a Bash script in the namespace and the directory. */
  run(script: string): Promise<string> {
    return runShell('cd "$1"; ip netns exec "$2" bash -ec "$3"', this.directory, this.namespace, script);
  }

  /** Lists the names that the resolver was asked for. */
  async queries(): Promise<string[]> {
    const log = await Deno.readTextFile(`${this.directory}/queries.log`);
    return [...new Set(log.match(/(?<= query\[[^\]]+\] )\S+/g))].sort();
  }
}
