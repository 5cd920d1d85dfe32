import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { packTar, type TarHeader } from "modern-tar";
import { runShell } from "../run_shell.ts";
import type { RealEngine } from "./real_engine.ts";

const FILES = {
  "etc/passwd": "root:x:0:0::/root:/bin/sh\ndev:x:1000:1001::/home/dev:/bin/sh\n",
  "etc/group": "root:x:0:\ndev:x:1001:\n",
  // Debian and Alpine overwrite PATH in the same way.
  "etc/profile": "export PATH=/bin FROM_PROFILE=yes\n",
};

/**
 * Loads a busybox image with the user `dev` (1000:1001) and an OCI image configuration. Returns its name.
 *
 * @param programs paths of this machine's programs, which the image gets with their libraries
 */
export async function loadImage(
  { host }: RealEngine,
  name: string,
  config: object,
  programs: readonly string[] = [],
): Promise<string> {
  const libraries = programs.length > 0 ? (await runShell('ldd "$@"', ...programs)).match(/\/\S+(?= \()/g)! : [];
  const copied = [...new Set([...programs, ...libraries])];
  const applets = new TextDecoder().decode(
    (await new Deno.Command("/bin/busybox", { args: ["--list"] }).output()).stdout,
  );
  const layer = await packTar([
    ...["bin/", "etc/", "root/", "home/", "app/"].map((name) => entry({ name, type: "directory" })),
    entry({ name: "tmp/", type: "directory", mode: 0o1777 }),
    entry({ name: "home/dev/", type: "directory", uid: 1000, gid: 1001 }),
    entry({ name: "bin/busybox" }, await Deno.readFile("/bin/busybox")),
    ...applets.trim().split("\n").filter((applet) => applet !== "busybox" && !programs.includes(`/bin/${applet}`))
      .map((applet) => entry({ name: `bin/${applet}`, type: "symlink", linkname: "busybox" })),
    ...Object.entries(FILES).map(([name, text]) => entry({ name }, text)),
    ...copied.map((path) => entry({ name: path.slice(1) }, Deno.readFileSync(path))),
  ]);
  const tag = `localhost/${name}:latest`;
  const rootfs = { type: "layers", diff_ids: [`sha256:${createHash("sha256").update(layer).digest("hex")}`] };
  const architecture = Deno.build.arch === "x86_64" ? "amd64" : "arm64";
  const archive = await packTar([
    entry({ name: "layer.tar" }, layer),
    entry({ name: "config.json" }, JSON.stringify({ architecture, os: "linux", config, rootfs })),
    entry(
      { name: "manifest.json" },
      JSON.stringify([{ Config: "config.json", RepoTags: [tag], Layers: ["layer.tar"] }]),
    ),
  ]);
  using client = Deno.createHttpClient({ proxy: { transport: "unix", path: host.replace("unix://", "") } });
  const response = await fetch("http://localhost/images/load", { client, method: "POST", body: archive.slice() });
  assert.match(await response.text(), /Loaded image/);
  return tag;
}

function entry(header: Omit<TarHeader, "size">, body?: string | Uint8Array) {
  return { header: { mode: 0o755, mtime: new Date(0), ...header, size: body?.length ?? 0 }, body };
}
