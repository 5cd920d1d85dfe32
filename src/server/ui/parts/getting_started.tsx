import type { Context } from "hono";
import type { FC } from "hono/jsx";
import { Permission, type Principal, updated } from "../../../model/accounts/mod.ts";
import { setFlash } from "../flash.ts";
import { rejectionText } from "../form_errors.ts";
import { beginsWithSpaces } from "../menu.ts";
import type { SignedIn, Site } from "../site.ts";
import { Card } from "./card.tsx";

/** Older accounts get no checklist, so that neither an upgrade nor the deletion of a last space brings one up. */
const NEW_ACCOUNT_MS = 30 * 86_400_000;

/** A step of the checklist. Whether it is done is derived from the records, so work in the CLI counts too. */
interface Step {
  readonly title: string;
  readonly detail: string;
  readonly isDone: boolean;
  readonly action: { readonly label: string; readonly path: string };
}

/** Returns the steps that the user has the permissions for, in order. */
function stepsOf({ node, spaces, resources, accounts }: Site, principal: Principal): Step[] {
  const hasRuntime = spaces.drivers.available.length > 0 ||
    node.status().members.some(({ metadata }) => (metadata?.services?.drivers ?? metadata?.runtimes ?? []).length > 0);
  const steps: Array<Step | false> = [
    principal.can(Permission.ManageTemplates) && {
      title: "Add a template",
      detail: "A template describes the image, volumes and ports of a space. Begin with a ready-made one.",
      isDone: node.count("template") > 0,
      action: { label: "Add template", path: "/templates" },
    },
    principal.can(Permission.UseSpaces) && {
      title: "Create a space",
      detail: hasRuntime
        ? "A space is your own development environment, with a terminal, editors and web ports."
        : "No server can reach Docker or Podman yet. An administrator can find the cause with “knot doctor”.",
      isDone: spaces.service.countOf(principal.userId) > 0,
      action: { label: "Create space", path: "/spaces/create" },
    },
    principal.can(Permission.UseSpaces) && {
      title: "Connect the CLI",
      detail: "Download it from this server, and sign in from your computer.",
      isDone: resources.tokens.owned(principal).length > 0,
      action: { label: "Install CLI", path: "/cli" },
    },
    principal.can(Permission.UseSSH) && beginsWithSpaces(principal) && {
      title: "Set up SSH",
      detail: "One command uploads your public key and adds your spaces to ssh and desktop editors.",
      isDone: accounts.sshKeys.list(principal.userId).length > 0,
      action: { label: "Show commands", path: "/cli#ssh" },
    },
    principal.can(Permission.ManageUsers) && {
      title: "Add your team",
      detail: accounts.signIn.ssoOnly
        ? "Users appear here after their first single sign-on."
        : "Each new user gets a sign-in link, and chooses their own password.",
      isDone: node.count("user") > 1,
      action: { label: "Add user", path: "/users/create" },
    },
  ];
  return steps.filter((step) => step !== false);
}

/** The checklist of a new account. Renders nothing once every step is done, or the user has dismissed it. */
export const GettingStarted: FC<{ site: Site; principal: Principal }> = ({ site, principal }) => {
  const user = site.node.get("user", principal.userId);
  if (user === undefined || user.fields.checklist_dismissed === true) return null;
  if (site.clock.wallMs() - user.createdAtMs > NEW_ACCOUNT_MS) return null;
  const steps = stepsOf(site, principal), next = steps.find(({ isDone }) => !isDone);
  if (next === undefined) return null;
  const progress = (
    <form class="row" method="post" action="/account/checklist/dismiss">
      {`${steps.filter(({ isDone }) => isDone).length} of ${steps.length} done`}
      <button class="button plain" type="submit">Dismiss</button>
    </form>
  );
  return (
    <Card id="getting-started" title="Getting started" more={progress}>
      <ul class="list">
        {steps.map((step) => (
          <li>
            <span class={step.isDone ? "state good" : "state off"}></span>
            <div class="grow">
              <strong>{step.title}</strong>
              {!step.isDone && <small>{step.detail}</small>}
            </div>
            {step.isDone
              ? <span class="quiet">Done</span>
              : <a class={step === next ? "button primary" : "button"} href={step.action.path}>{step.action.label}</a>}
          </li>
        ))}
      </ul>
    </Card>
  );
};

/** Hides the user's checklist permanently, on all servers. */
export async function dismissChecklist(c: Context<SignedIn>, { node }: Site): Promise<Response> {
  const fields = { checklist_dismissed: true };
  const outcome = updated(await node.write([{ op: "update", kind: "user", id: c.var.principal.userId, fields }]));
  if (outcome.kind !== "updated") setFlash(c, rejectionText(outcome, "user"), { problem: true });
  return c.redirect("/", 303);
}
