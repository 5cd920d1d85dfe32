import { cpSync } from "node:fs";
import { join } from "node:path";
import { generateNotices } from "../build/notices.ts";
import { ROOT, runProgram } from "../build/subprocess.ts";

/** Debian architectures by build target. */
export const DEBIAN_ARCHITECTURES: Readonly<Record<string, string | undefined>> = {
  "x86_64-unknown-linux-gnu": "amd64",
  "aarch64-unknown-linux-gnu": "arm64",
};

/** Files and directories of the checkout, by their path in the package. */
const CONTENTS: Readonly<Record<string, string>> = {
  "DEBIAN": "deploy/debian",
  "lib/systemd/system/knot.service": "deploy/knot.service",
  "usr/share/doc/knot/README.md": "README.md",
  "usr/share/doc/knot/docs": "docs",
  "usr/share/knot/runner": "deploy/runner",
  "usr/share/knot/gateway": "deploy/gateway",
  "usr/share/knot/podman": "deploy/podman",
  "usr/share/knot/prometheus-alerts.yml": "deploy/prometheus-alerts.yml",
};

/** Options of {@link buildDeb}. */
export interface DebOptions {
  readonly executable: string;
  readonly version: string;
  readonly architecture: string;
  readonly outputDir: string;
  /** Compressor of `dpkg-deb`. Default: gzip. */
  readonly compression?: "gzip" | "none";
}

/** Builds a Debian package with `dpkg-deb`, and returns its path. */
export async function buildDeb(
  { executable, version, architecture, outputDir, compression = "gzip" }: DebOptions,
): Promise<string> {
  const root = await Deno.makeTempDir({ prefix: "knot-deb-" });
  try {
    for (const [target, source] of Object.entries(CONTENTS)) {
      cpSync(join(ROOT, source), join(root, target), { recursive: true });
    }
    cpSync(executable, join(root, "usr/bin/knot"));
    await Deno.writeTextFile(join(root, "usr/share/doc/knot/copyright"), await generateNotices());
    await Deno.writeTextFile(
      join(root, "usr/share/knot/knot.toml"),
      `# "knot init" and "knot cluster join" add to this file. "knot scaffold --server" describes every key.\n\n` +
        `[server]\ndata_dir = "/var/lib/knot"\n`,
    );
    const control = {
      Package: "knot-server", // In Debian, "knot" is the Knot DNS server.
      Version: version,
      Architecture: architecture,
      Maintainer: "knot maintainers",
      "Installed-Size": Math.ceil((await Deno.stat(executable)).size / 1024),
      Depends: "libc6 (>= 2.27), libgcc-s1, passwd, init-system-helpers",
      Conflicts: "knot", // Both use the user knot, knot.service, /etc/knot and /var/lib/knot.
      Suggests: "docker.io | docker-ce | podman",
      Section: "devel",
      Priority: "optional",
      Description: "self-hosted server for container-based development environments",
    };
    await Deno.writeTextFile(
      join(root, "DEBIAN/control"),
      Object.entries(control).map((field) => `${field.join(": ")}\n`).join(""),
    );
    await runProgram("chmod", ["-R", "u=rwX,go=rX", root]);
    const path = join(outputDir, `${control.Package}_${version}_${architecture}.deb`);
    await runProgram("dpkg-deb", ["--root-owner-group", `-Z${compression}`, "--build", root, path]);
    return path;
  } finally {
    await Deno.remove(root, { recursive: true });
  }
}
