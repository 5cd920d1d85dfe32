import type { Context } from "hono";
import type { FC } from "hono/jsx";
import { Permission } from "../../../model/accounts/mod.ts";
import { findCli, PLATFORMS } from "../cli_downloads.ts";
import { Card, CommandLine } from "../parts/card.tsx";
import { page, PageTitle } from "../parts/layout.tsx";
import type { SignedIn, Site } from "../site.ts";
import { spaceViewer } from "../space_view.ts";

/** The page of each space shows its own command. */
const SPACES_SHOWN_MAX = 3;

/** Renders `/cli`: the steps from downloading the CLI to an SSH session in one of the user's spaces. */
export async function installCliPage(c: Context<SignedIn>, site: Site): Promise<Response> {
  const { principal } = c.var, chosen = c.req.query("platform") ?? "";
  const target = Object.hasOwn(PLATFORMS, chosen) ? chosen : guessPlatform(c.req.header("User-Agent") ?? "");
  const spaces = site.spaces.service.list(principal, principal.userId).map(spaceViewer(site, principal));
  const reachable = spaces.filter((view) => view.can("ssh")).slice(0, SPACES_SHOWN_MAX);
  const content = (
    <>
      <PageTitle title="Install the CLI" lead="Reach your spaces with ssh, VS Code and JetBrains IDEs." />
      <div class="stack narrow">
        <Card id="download" title="1. Download">
          <div class="body stack tight">
            <nav class="row" aria-label="Platform">
              {Object.entries(PLATFORMS).map(([key, label]) => (
                <a
                  class="button plain"
                  href={`/cli?platform=${key}`}
                  aria-current={key === target ? "true" : undefined}
                >
                  {label}
                </a>
              ))}
            </nav>
            {await downloadSteps(site, target)}
          </div>
        </Card>
        <Card id="connect" title="2. Sign in">
          <div class="body stack tight">
            <CommandLine command={`knot connect ${site.url}`} />
            <small>
              If the server's certificate is from a private CA, add <code>--ca-file FILE</code> here, and{" "}
              <code>--cacert FILE</code> to curl.
            </small>
          </div>
        </Card>
        <Card id="ssh" title="3. Set up SSH">
          <div class="body stack tight">
            <CommandLine command="knot ssh-config update" />
            <small>
              This adds your spaces to{" "}
              <code>~/.ssh/config</code>, and offers to upload your public key. If you have no key yet, run{" "}
              <code>ssh-keygen -t ed25519</code> first.
            </small>
          </div>
        </Card>
        <Card id="space" title="4. Connect to a space">
          <div class="body stack tight">
            {reachable.map(({ handle }) => <CommandLine command={`ssh knot.${handle}`} />)}
            {reachable.length === 0 && <NoSpace hasSpaces={spaces.length > 0} may={principal.can(Permission.UseSSH)} />}
          </div>
        </Card>
      </div>
    </>
  );
  const head = { title: "Install the CLI", active: "/cli", styles: ["account.css"], scripts: ["copy.js"] };
  return await page(c, site, head, content);
}

/** Browsers on every Mac report an Intel CPU, so assume the common one. */
function guessPlatform(userAgent: string): string {
  if (userAgent.includes("Windows")) return "x86_64-pc-windows-msvc";
  if (userAgent.includes("Mac OS")) return "aarch64-apple-darwin";
  return `${userAgent.includes("aarch64") ? "aarch64" : "x86_64"}-unknown-linux-gnu`;
}

async function downloadSteps(site: Site, target: string) {
  const file = await findCli(site, target).catch((error: Error) => error);
  if (file instanceof Error) {
    site.log.warn("Cannot read the CLI for download", { target, error: file.message });
    return (
      <p class="notice bad">
        This server cannot read its CLI files. Ask an administrator to check <code>server.cli_dir</code> and the log.
      </p>
    );
  }
  if (file === undefined) {
    return (
      <p class="notice warn">
        This server has no CLI for {PLATFORMS[target]}. Ask an administrator to put the release file{" "}
        <code>{`knot-${site.version}-${target}${target.includes("windows") ? ".exe" : ""}`}</code> into{" "}
        <code>server.cli_dir</code>. The terminal in your browser works without the CLI.
      </p>
    );
  }
  const path = `/cli/download/${target}`, isWindows = target.includes("windows");
  const command = isWindows
    ? `curl.exe -fo knot.exe ${site.url}${path}`
    : `curl -fo knot ${site.url}${path} && sudo mkdir -p /usr/local/bin && sudo install knot /usr/local/bin/`;
  return (
    <>
      <CommandLine command={command} />
      <small>
        Or <a href={path} download>download knot {file.version}</a> ({Math.ceil(file.bytes / 1e6)} MB).{" "}
        {isWindows ? "Move" : "Make it executable, and move"} it to a directory in your <code>PATH</code>.
      </small>
    </>
  );
}

const NoSpace: FC<{ hasSpaces: boolean; may: boolean }> = ({ hasSpaces, may }) =>
  !may ? <p>Your roles lack the Use SSH permission. Ask an administrator to add it.</p> : (
    <p>
      {hasSpaces ? "The templates of your spaces do not allow SSH." : "You have no spaces yet."}{" "}
      <a href="/spaces/create">Create a space</a>, then run <code>ssh knot.NAME</code> with its name.
    </p>
  );
