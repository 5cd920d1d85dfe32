import type { FC } from "hono/jsx";
import { authorize, detailsOf, devContainerOf } from "../../../model/spaces/mod.ts";
import { asSentence } from "../form_errors.ts";
import { isConnectable, type SpaceProps, type SpaceView } from "../space_view.ts";
import { Card, CommandLine } from "./card.tsx";
import { Icon } from "./icon.tsx";

const ACTIONS = ["terminal", "editor", "ssh"] as const;

/** The ways to connect to a space, and the reason for each that is unavailable. */
export const ConnectCard: FC<SpaceProps> = (props) => (
  <Card id="connect" title="Connect" live>
    <div class="body stack tight">
      {isConnectable(props.view) ? <Launchers {...props} /> : <p class="quiet">{whyNotConnectable(props.view)}</p>}
      {props.view.can("ssh") && <SshCommands {...props} />}
      {props.view.can("ssh") && <JetBrainsSteps {...props} />}
      <Unavailable {...props} />
    </div>
  </Card>
);

function whyNotConnectable({ derived, status, server, conflictWith }: SpaceView): string {
  if (server.reach !== "reached") return `You can connect when ${server.name} is reachable again.`;
  if (derived.code === "moving") return "You can connect when the move has ended.";
  if (conflictWith("shell")) return "You can connect when the restore has ended.";
  return status === "starting" ? "You can connect when the space has started." : "Start the space to connect to it.";
}

const Launchers: FC<SpaceProps> = ({ site: { webProxy }, view }) => {
  const { space, path, can } = view;
  return (
    <div class="row">
      {can("terminal") && (
        <a class="button primary" href={`${path}/terminal`}>
          <Icon name="square-terminal" />Terminal
        </a>
      )}
      {can("editor") && webProxy && (
        <a class="button" href={webProxy.urlOf(space, "editor")} target="_blank" rel="noopener">
          <Icon name="braces" />Browser editor
        </a>
      )}
      {can("ssh") && <a class="button" href={vsCodeLink(view)}>VS Code</a>}
    </div>
  );
};

function projectDirectory({ space }: SpaceView): string {
  return (devContainerOf(space) ?? space.setup).directory || (detailsOf(space)?.directories[0] ?? "/");
}

/** Builds a link that opens VS Code on the host alias that `knot ssh-config update` writes. */
export function vsCodeLink(view: SpaceView): string {
  const { handle } = view;
  const path = projectDirectory(view).split("/").map(encodeURIComponent).join("/");
  // VS Code lowercases the authority, unless it is hex-encoded JSON.
  const authority = /^[a-z\d.-]+$/.test(handle)
    ? `knot.${handle}`
    : new TextEncoder().encode(JSON.stringify({ hostName: `knot.${handle}` })).toHex();
  return `vscode://vscode-remote/ssh-remote+${authority}${path}`;
}

/** A Gateway link must name an IDE's build number or installation path, and knot knows neither. */
const JetBrainsSteps: FC<SpaceProps> = ({ view }) => (
  <details>
    <summary class="button">Connect a JetBrains IDE</summary>
    <p>
      In Gateway or Toolbox, add an SSH connection to host <code>{`knot.${view.handle}`}</code> as user{" "}
      <code>{view.handle}</code>, with your OpenSSH configuration for authentication. Then choose an IDE and open{" "}
      <code>{projectDirectory(view)}</code>.
    </p>
  </details>
);

const SshCommands: FC<SpaceProps> = ({ site, view: { handle } }) => {
  const address = site.node.status().members.find(({ self }) => self)?.metadata?.services?.sshAddress;
  const [, host, port] = /^\[?(.+?)\]?:(\d+)$/.exec(address ?? "") ?? [];
  return (
    <>
      <CommandLine command={`ssh knot.${handle}`} />
      <small>
        To set up SSH and desktop editors on a computer, <a href="/cli">install the CLI</a> and run{" "}
        <code>knot ssh-config update</code>.
      </small>
      {host !== undefined && (
        <>
          <CommandLine command={`ssh ${handle}@${host}${port === "22" ? "" : ` -p ${port}`}`} />
          <small>
            Works without the knot CLI, with a public key in <a href="/account/ssh-keys">your account</a>.
          </small>
        </>
      )}
    </>
  );
};

const Unavailable: FC<SpaceProps> = ({ site, principal, view: { space, can } }) => {
  const reasons = ACTIONS.map((action) => authorize(site.node, principal, space, action))
    .flatMap((access) => "reason" in access ? [asSentence(access.reason)] : []);
  if (can("editor") && site.webProxy === undefined) {
    reasons.push("The browser editor requires an administrator to set server.wildcard_domain.");
  }
  return reasons.length === 0 ? null : <div>{[...new Set(reasons)].map((reason) => <small>{reason}</small>)}</div>;
};
